#include "jaco/sim/swarm_options.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/option_fields.h"

namespace jaco::sim {
namespace {

// With the spares: as many as a cluster is meant to have voters at most.
constexpr int kServersMax = 7;
// And with the voter policy, which leaves some of them without a vote.
constexpr int kMembersMax = 9;
// Election timeouts beyond this are of worlds in which nothing goes wrong.
constexpr Duration kTimeoutMax = Seconds(20);
constexpr Duration kSlowTimeout = Seconds(40);

// Keys a stream: those up to 2 are taken.
constexpr uint64_t kLaterFaults = 3;
constexpr uint64_t kFiles = 4;
constexpr uint64_t kLimits = 5;
constexpr uint64_t kWishes = 6;
constexpr uint64_t kPace = 7;
constexpr uint64_t kDurability = 40;
// The first golden seeds have no keys by this one.
constexpr uint64_t kHasKeys = 33;
// The first seeds, which examples and tests name, have no jobs by this one.
constexpr uint64_t kHasJobs = 7;
// By this one only the last of the golden seeds has variables.
constexpr uint64_t kHasVariables = 98;

// Between 1 and 2^`doublings` times `least`, small ones as likely as large.
Duration DrawScaled(Prng& prng, Duration least, uint64_t doublings) {
  return least * (int64_t{1} << prng.Below(doublings + 1));
}

LinkOptions DrawLink(Prng& prng) {
  LinkOptions link;
  link.delay_base = DrawScaled(prng, Microseconds(20), 8);
  link.delay_tail = DrawScaled(prng, Microseconds(10), 9);
  if (prng.Chance(1, 2)) link.loss = 1000u << prng.Below(8);
  if (prng.Chance(1, 2)) link.duplicate = 1000u << prng.Below(8);
  if (prng.Chance(1, 2)) link.reorder = 4000u << prng.Below(8);
  return link;
}

DiskOptions DrawDisk(Prng& prng) {
  return {.job_base = DrawScaled(prng, Microseconds(10), 9),
          .job_tail = DrawScaled(prng, Microseconds(10), 9),
          .done_tail = DrawScaled(prng, Microseconds(1), 9)};
}

FaultOptions DrawFaults(Prng& prng) {
  const bool on = prng.Chance(2, 5);
  const Duration interval = DrawScaled(prng, Milliseconds(500), 5);
  const Duration length = DrawScaled(prng, Milliseconds(50), 6);
  return on ? FaultOptions{interval, length} : FaultOptions{};
}

void DrawVoterPolicy(Prng& prng, SwarmOptions& options) {
  options.voter_policy = true;
  options.settle_time = DrawScaled(prng, Milliseconds(250), 3);
  options.remove_dead_after = DrawScaled(prng, Seconds(1), 4);
  options.FaultsOf(FaultKind::kReconfigure) = {
      DrawScaled(prng, Milliseconds(250), 4), Milliseconds(50)};
  const auto most = static_cast<uint64_t>(kMembersMax - options.servers);
  options.spares = static_cast<int>(prng.Between(1, most));
}

// From a stream of their own: they came later.
void DrawMediumFaults(uint64_t seed, SwarmOptions& options) {
  Prng prng = MakeStream(seed, Stream::kSwarm, 1);
  for (const FaultKind kind :
       {FaultKind::kBitRot, FaultKind::kLostWrite, FaultKind::kMisdirectedWrite,
        FaultKind::kNoRoom}) {
    options.FaultsOf(kind) = DrawFaults(prng);
  }
}

// From a stream of their own, too.
void DrawDepartures(uint64_t seed, SwarmOptions& options) {
  Prng prng = MakeStream(seed, Stream::kSwarm, 2);
  if (!options.voter_policy || prng.Chance(1, 3)) return;
  options.FaultsOf(FaultKind::kLeave) = {DrawScaled(prng, Milliseconds(250), 4),
                                         Milliseconds(50)};
}

// Each kind from a stream of its own: the next comes later.
void DrawLaterFaults(uint64_t seed, SwarmOptions& options) {
  for (const FaultKind kind :
       {FaultKind::kChain, FaultKind::kSwizzle, FaultKind::kReset,
        FaultKind::kNarrow, FaultKind::kUnreadable, FaultKind::kTightDisk}) {
    Prng prng = MakeStream(seed, Stream::kSwarm, kLaterFaults,
                           static_cast<uint64_t>(kind));
    options.FaultsOf(kind) = DrawFaults(prng);
  }
}

// Each is as in production in most seeds: a limit that is always met hides what
// comes behind it.
void DrawLimits(uint64_t seed, SwarmOptions& options) {
  Prng prng = MakeStream(seed, Stream::kSwarm, kLimits);
  if (prng.Chance(1, 3)) return;
  const auto draw = [&prng](uint64_t& limit, uint64_t least,
                            uint64_t doublings) {
    const uint64_t small = least << prng.Below(doublings + 1);
    if (prng.Chance(1, 3)) limit = small;
  };
  draw(options.append_entries, 1, 6);
  draw(options.append_bytes, 1, 12);
  draw(options.inflight_messages, 1, 5);
  draw(options.inflight_bytes, 1, 13);
  draw(options.uncommitted_entries, 8, 6);
  draw(options.reads_max, 4, 6);
  draw(options.read_rounds, 1, 1);
  draw(options.committed_entries, 1, 6);
  draw(options.write_bytes, 1, 12);
  draw(options.forwards, 4, 6);
  // With one entry a round trip a server that is far behind stays there.
  if (options.append_entries < 8 || options.append_bytes < 1024) {
    options.inflight_messages =
        std::max(options.inflight_messages, uint64_t{16});
    options.inflight_bytes = std::max(options.inflight_bytes, uint64_t{8192});
  }
  if (prng.Chance(1, 3)) {
    options.propose_timeout = DrawScaled(prng, Milliseconds(500), 3);
  }
}

// Simulated clients are slow: a leader is busy with them only if it lingers for
// longer than in production.
void DrawPace(uint64_t seed, SwarmOptions& options) {
  Prng prng = MakeStream(seed, Stream::kSwarm, kPace);
  options.asks_at_start = prng.Chance(1, 2);
  if (!prng.Chance(1, 4)) {
    options.linger = options.heartbeat_interval / (int64_t{1} << prng.Below(4));
  }
  // Worlds have few learners.
  options.relay_fanout = prng.Chance(3, 4) ? 1 : 2;
}

// Choices that are allowed and rare, and failures that follow each other.
void DrawRareFaults(uint64_t seed, SwarmOptions& options) {
  for (const FaultKind kind :
       {FaultKind::kKeepBack, FaultKind::kCrashAgain, FaultKind::kDamageAgain,
        FaultKind::kMisplacedRecord, FaultKind::kNeedlessSnapshot,
        FaultKind::kLaneStall}) {
    Prng prng = MakeStream(seed, Stream::kSwarm, kLaterFaults,
                           static_cast<uint64_t>(kind));
    FaultOptions faults = DrawFaults(prng);
    // A start is the dearest event of all.
    if (kind == FaultKind::kCrashAgain) faults.interval = faults.interval * 8;
    if (prng.Chance(2, 3)) options.FaultsOf(kind) = faults;
  }
  // Most of them wait in vain.
  Prng prng = MakeStream(seed, Stream::kSwarm, kLaterFaults,
                         static_cast<uint64_t>(FaultKind::kAmbush));
  if (prng.Chance(1, 3)) return;
  options.FaultsOf(FaultKind::kAmbush) = {
      DrawScaled(prng, Milliseconds(250), 4),
      DrawScaled(prng, Milliseconds(50), 6)};
}

// Of what kind the disks are, and how often a store writes to them.
void DrawFiles(uint64_t seed, SwarmOptions& options) {
  Prng prng = MakeStream(seed, Stream::kSwarm, kFiles);
  options.copy_on_write = prng.Chance(1, 3);
  if (options.rocksdb) {
    options.store_flush_entries = uint64_t{32} << prng.Below(9);
  }
}

// Keys came later, and leave the other worlds as they were.
void DrawKeys(uint64_t seed, SwarmOptions& options) {
  options.keys = MakeStream(seed, Stream::kKeys, kHasKeys).Chance(1, 4);
}

// Who takes over new addresses is the voter policy. Where members change, a
// server may know none of those that are left.
void DrawMoves(uint64_t seed, SwarmOptions& options) {
  if (options.MembersChange()) return;
  Prng prng = MakeStream(seed, Stream::kSwarm, kLaterFaults,
                         static_cast<uint64_t>(FaultKind::kReaddress));
  options.FaultsOf(FaultKind::kReaddress) = DrawFaults(prng);
  if (!options.HostsMove()) return;
  options.voter_policy = true;
  options.remove_dead_after = Seconds(100'000);
}

void DrawDurability(uint64_t seed, SwarmOptions& options) {
  if (!options.voter_policy) return;
  Prng prng = MakeStream(seed, Stream::kSwarm, kDurability);
  options.member_quorum = prng.Chance(1, 2);
  options.lose_keys = prng.Chance(2, 3) && options.keys && !options.integrity &&
                      options.MembersChange();
  if (prng.Chance(1, 2)) {
    options.transfer_log_bytes = uint64_t{1024} << prng.Below(6);
  }
}

SwarmOptions DrawWorld(uint64_t seed) {
  Prng prng = MakeStream(seed, Stream::kSwarm);
  SwarmOptions options;
  options.servers = prng.Chance(1, 2) ? 3 : 5;
  options.rocksdb = prng.Chance(1, 8);
  options.heartbeat_interval = DrawScaled(prng, Milliseconds(20), 2);
  options.election_timeout =
      options.heartbeat_interval * static_cast<int64_t>(prng.Between(4, 10));
  if (prng.Chance(1, 2)) {
    options.drift_ppm_max = int64_t{10} << (2 * prng.Below(5));
  }
  if (prng.Chance(1, 2)) {
    options.timer_lateness = DrawScaled(prng, Microseconds(10), 8);
  }
  options.link = DrawLink(prng);
  options.disk = DrawDisk(prng);
  options.clients = static_cast<int>(prng.Between(1, 5));
  options.client_pause = DrawScaled(prng, Milliseconds(20), 4);
  options.client_timeout = DrawScaled(prng, Milliseconds(500), 3);
  for (int i = 0; i < static_cast<int>(FaultKind::kBitRot); ++i) {
    options.faults[static_cast<size_t>(i)] = DrawFaults(prng);
  }
  options.segment_bytes = uint64_t{1024} << prng.Below(7);
  if (options.MembersChange()) {
    const auto most = static_cast<uint64_t>(kServersMax - options.servers);
    options.spares = static_cast<int>(prng.Between(0, most));
  }
  if (prng.Chance(1, 2)) {
    options.snapshot_entries = uint64_t{4} << prng.Below(6);
    options.snapshot_trailing = options.snapshot_entries * prng.Below(4) / 4;
    // Many chunks a snapshot, but not so many that one cannot arrive within the
    // time in which everybody must be up to date.
    options.snapshot_chunk_bytes = uint64_t{512} << prng.Below(6);
    options.snapshot_window = prng.Between(1, 4);
  }
  options.lease_reads = prng.Chance(1, 2);
  if (options.lease_reads) {
    // Else what a server counts on that is told nothing.
    options.drift_ppm_max = prng.Chance(1, 2)
                                ? int64_t{1000} << prng.Below(9)
                                : raft::Options().clock_drift_ppm_max;
  }
  options.priorities = prng.Chance(1, 4);
  if (prng.Chance(1, 3)) DrawVoterPolicy(prng, options);
  if (prng.Chance(1, 2)) {
    options.link.late = 1000u << prng.Below(5);
    options.link.late_by = options.election_timeout;
  }
  DrawMediumFaults(seed, options);
  DrawDepartures(seed, options);
  DrawLaterFaults(seed, options);
  DrawRareFaults(seed, options);
  DrawMoves(seed, options);
  DrawFiles(seed, options);
  DrawLimits(seed, options);
  DrawPace(seed, options);
  DrawKeys(seed, options);
  if (options.snapshot_entries < 1024 && prng.Chance(1, 2)) {
    options.snapshot_log_bytes = uint64_t{256} << prng.Below(6);
  }
  options.lease_mixed = options.lease_reads && prng.Chance(1, 2);
  return options;
}

// Elections take a minute, and nothing that happens after them may. With hours
// a run would be little but what servers say to each other every few seconds.
void MakeSlow(Prng& prng, SwarmOptions& options) {
  options.election_timeout = kSlowTimeout;
  // Whole microseconds, as files have them.
  options.heartbeat_interval =
      Microseconds(options.election_timeout.microseconds() /
                   static_cast<int64_t>(prng.Between(4, 10)));
  options.faults = {};
  options.spares = 0;
  options.voter_policy = false;
  options.priorities = false;
  options.rocksdb = false;
  options.drift_ppm_max = std::min<int64_t>(options.drift_ppm_max, 1000);
  options.clients = 1;
  options.client_pause = options.election_timeout;
  options.client_timeout = options.election_timeout;
  options.fault_time = Milliseconds(1);
  options.liveness_time = options.election_timeout * 100;
  options.lose_some = false;
  options.wishes = true;
}

}  // namespace

absl::string_view FaultKindName(FaultKind kind) {
  switch (kind) {
    case FaultKind::kCrash:
      return "crash";
    case FaultKind::kCrashInJob:
      return "crash-in-job";
    case FaultKind::kPause:
      return "pause";
    case FaultKind::kPartition:
      return "partition";
    case FaultKind::kOneWayCut:
      return "one-way-cut";
    case FaultKind::kIsolate:
      return "isolate";
    case FaultKind::kBridge:
      return "bridge";
    case FaultKind::kClog:
      return "clog";
    case FaultKind::kSlowLink:
      return "slow-link";
    case FaultKind::kDiskStall:
      return "disk-stall";
    case FaultKind::kDiskError:
      return "disk-error";
    case FaultKind::kDiskFull:
      return "disk-full";
    case FaultKind::kWallJump:
      return "wall-jump";
    case FaultKind::kReconfigure:
      return "reconfigure";
    case FaultKind::kTransfer:
      return "transfer";
    case FaultKind::kBitRot:
      return "bit-rot";
    case FaultKind::kLostWrite:
      return "lost-write";
    case FaultKind::kMisdirectedWrite:
      return "misdirected-write";
    case FaultKind::kNoRoom:
      return "no-room";
    case FaultKind::kLeave:
      return "leave";
    case FaultKind::kChain:
      return "chain";
    case FaultKind::kSwizzle:
      return "swizzle";
    case FaultKind::kReset:
      return "reset";
    case FaultKind::kNarrow:
      return "narrow";
    case FaultKind::kUnreadable:
      return "unreadable";
    case FaultKind::kWipe:
      return "wipe";
    case FaultKind::kReaddress:
      return "readdress";
    case FaultKind::kTightDisk:
      return "tight-disk";
    case FaultKind::kLongOff:
      return "long-off";
    case FaultKind::kKeepBack:
      return "keep-back";
    case FaultKind::kCrashAgain:
      return "crash-again";
    case FaultKind::kDamageAgain:
      return "damage-again";
    case FaultKind::kMisplacedRecord:
      return "misplaced-record";
    case FaultKind::kNeedlessSnapshot:
      return "needless-snapshot";
    case FaultKind::kAmbush:
      return "ambush";
    case FaultKind::kLaneStall:
      return "lane-stall";
  }
  JACO_CHECK_MSG(false, "fault kind ", static_cast<int>(kind));
}

std::optional<FaultKind> FaultKindOf(absl::string_view name) {
  for (int i = 0; i < kFaultKinds; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (FaultKindName(kind) == name) return kind;
  }
  return std::nullopt;
}

SwarmOptions DrawSwarmOptions(uint64_t seed) {
  SwarmOptions options = DrawWorld(seed);
  Prng prng = MakeStream(seed, Stream::kSwarm, kWishes);
  options.wishes = !options.priorities && prng.Chance(1, 4);
  if (!options.keys && prng.Chance(1, 24)) MakeSlow(prng, options);
  if (!options.keys && !IsSlow(options) &&
      MakeStream(seed, Stream::kJobs, 0, kHasJobs).Chance(1, 6)) {
    MakeJobs(seed, options);
  }
  options.variables =
      !IsSlow(options) &&
      MakeStream(seed, Stream::kVariables, 0, kHasVariables).Chance(1, 8);
  options.integrity = options.keys && options.rocksdb &&
                      MakeStream(seed, Stream::kIntegrity).Chance(2, 3);
  DrawDurability(seed, options);
  return options;
}

void MakeJobs(uint64_t seed, SwarmOptions& options) {
  if (IsSlow(options) || options.volumes || options.regions > 0)
    options = DrawWorld(seed);
  options.keys = false;
  options.integrity = false;
  options.hosts =
      static_cast<int>(MakeStream(seed, Stream::kJobs, 0, 1).Between(1, 5));
  Prng prng = MakeStream(seed, Stream::kJobs);
  options.job_sweep = prng.Chance(1, 2);
  if (prng.Chance(1, 2)) options.plan_changes = uint64_t{1} << prng.Below(4);
}

SwarmOptions DrawVolumeWorld(uint64_t seed) {
  Prng prng = MakeStream(seed, Stream::kVolumes);
  SwarmOptions options;
  options.volumes = true;
  options.servers = prng.Chance(1, 4) ? 3 : 1;
  options.heartbeat_interval = Milliseconds(75);
  options.lose_some = false;
  options.clients = 1;
  options.link = DrawLink(prng);
  options.disk = {.job_base = Microseconds(100),
                  .job_tail = DrawScaled(prng, Microseconds(100), 5)};
  for (const FaultKind kind :
       {FaultKind::kCrash, FaultKind::kPause, FaultKind::kIsolate}) {
    if (prng.Chance(1, 3))
      options.FaultsOf(kind) = {Seconds(10), Milliseconds(500)};
  }
  return options;
}

bool HasVolumes(const SwarmOptions& options) {
  return options.volumes && options.hosts == 0 && !options.keys &&
         !options.variables && !options.http_api && !options.client_streams &&
         !options.restore && options.upgrade_from == 0 &&
         !options.MembersChange();
}

SwarmOptions DrawRegionWorld(uint64_t seed) {
  Prng prng = MakeStream(seed, Stream::kServices);
  SwarmOptions options;
  options.regions = prng.Chance(1, 2) ? 3 : 2;
  options.servers = options.regions;
  for (int region = 0; region < options.regions; ++region)
    options.servers += prng.Chance(1, 3) ? 2 : 0;
  options.spares = options.servers < kNodesMax ? 1 : 0;
  options.upgrade_from = prng.Chance(1, 4) ? 9 : 0;
  options.clients = static_cast<int>(prng.Between(1, 2));
  options.client_pause = Milliseconds(500);
  options.link.delay_tail = DrawScaled(prng, Microseconds(20), 6);
  options.disk.job_tail = DrawScaled(prng, Microseconds(20), 6);
  for (const FaultKind kind :
       {FaultKind::kCrash, FaultKind::kCrashInJob, FaultKind::kPause,
        FaultKind::kPartition, FaultKind::kOneWayCut, FaultKind::kIsolate,
        FaultKind::kReset, FaultKind::kDiskStall}) {
    if (prng.Chance(1, 4))
      options.FaultsOf(kind) = {Seconds(8), Milliseconds(1500)};
  }
  return options;
}

bool HasRegions(const SwarmOptions& options) {
  return options.regions > 0 && options.hosts == 0 && !options.keys &&
         !options.variables && !options.http_api && !options.volumes &&
         !options.restore && options.idle_days == 0 && options.zones == 0 &&
         !options.MembersChange();
}

bool IsSlow(const SwarmOptions& options) {
  return options.election_timeout > kTimeoutMax;
}

void MakeWalk(uint64_t seed, SwarmOptions& options) {
  if (IsSlow(options) || options.volumes || options.regions > 0)
    options = DrawWorld(seed);
  options.wishes = false;
  options.hosts = 0;
  options.walk = true;
  options.voter_policy = true;
  options.FaultsOf(FaultKind::kReaddress) = {};
  options.servers = 1;
  options.spares = kMembersMax - 1;
  options.settle_time = Milliseconds(250);
  // Members are removed by the walk only.
  options.remove_dead_after = Seconds(100'000);
  options.FaultsOf(FaultKind::kReconfigure) = {Milliseconds(250),
                                               Milliseconds(50)};
  for (const FaultKind kind : {FaultKind::kWipe, FaultKind::kLongOff}) {
    Prng prng = MakeStream(seed, Stream::kSwarm, kLaterFaults,
                           static_cast<uint64_t>(kind));
    options.FaultsOf(kind) = DrawFaults(prng);
  }
  // Nobody is removed while that might leave too few sound ones.
  for (const FaultKind kind :
       {FaultKind::kBitRot, FaultKind::kLostWrite, FaultKind::kMisdirectedWrite,
        FaultKind::kUnreadable, FaultKind::kDamageAgain,
        FaultKind::kMisplacedRecord}) {
    Duration& interval = options.FaultsOf(kind).interval;
    interval = interval * 8;
  }
  // Until the walk is over, which it mostly is sooner.
  options.fault_time = Seconds(180);
  // Spares answer at once that they are none to ask, which makes clients fast.
  options.client_pause = options.client_pause * 2;
  // The state grows for longer, and has to arrive within the same time.
  options.snapshot_chunk_bytes *= 8;
  DrawDurability(seed, options);
}

namespace {

std::string DurationText(Duration time) {
  const int64_t micros = time.microseconds();
  return micros % 1000 == 0 ? absl::StrCat(micros / 1000, "ms")
                            : absl::StrCat(micros, "us");
}

}  // namespace

std::string Describe(const SwarmOptions& options) {
  const SwarmOptions first;
  std::string text = absl::StrCat("servers=", options.servers);
  for (const OptionField& field : OptionFields()) {
    const int64_t value = field.get(options);
    if (value == field.get(first) || field.name == "servers") continue;
    absl::StrAppend(&text, " ", field.name, "=", value);
  }
  for (const auto& [name, value] : options.custom) {
    absl::StrAppend(&text, " ", name, "=", value);
  }
  for (const std::string& check : options.ignored_checks) {
    absl::StrAppend(&text, " ignore=", check);
  }
  for (int i = 0; i < kFaultKinds; ++i) {
    const FaultOptions& faults = options.faults[static_cast<size_t>(i)];
    if (faults.interval == Duration()) continue;
    absl::StrAppend(&text, " ", FaultKindName(static_cast<FaultKind>(i)), "=",
                    DurationText(faults.interval), "/",
                    DurationText(faults.length));
  }
  return text;
}

}  // namespace jaco::sim
