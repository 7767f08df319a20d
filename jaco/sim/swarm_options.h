// What a seed stands for: the shape of a world and which faults, how hard.
//
// Swarm testing: each fault class is on or off by seed, because bugs hide from
// runs in which everything happens at once.

#ifndef JACO_SIM_SWARM_OPTIONS_H_
#define JACO_SIM_SWARM_OPTIONS_H_

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/sim_disk.h"
#include "jaco/sim/env/sim_network.h"

namespace jaco::sim {

// Appended to only: the numbers key random streams.
enum class FaultKind : uint8_t {
  kCrash,       // power loss or process death, then a restart
  kCrashInJob,  // the same, in the midst of a disk job
  kPause,
  kPartition,  // two halves
  kOneWayCut,  // one half does not hear the other
  kIsolate,    // one node
  kBridge,     // two halves that one node connects
  kClog,       // a link holds its frames, then lets them go
  kSlowLink,
  kDiskStall,
  kDiskError,  // one operation fails with EIO
  kDiskFull,   // one operation fails with ENOSPC
  kWallJump,
  kReconfigure,  // the leader is asked for other members, maybe without itself
  kTransfer,     // the leader is asked to hand over
  // A server goes down, its files are damaged, and it comes up again. Only
  // while no more than a minority is damaged and not repaired yet.
  kBitRot,
  kLostWrite,
  kMisdirectedWrite,
  kNoRoom,   // the disk stays full for a while
  kLeave,    // any server is asked to remove a node, or to take one in
  kChain,    // nodes reach only their neighbours in a row
  kSwizzle,  // links of some nodes clog one by one, and are released likewise
  kReset,    // connections break and take along what is in flight
  kNarrow,   // a link carries so many bytes a second, and queues so many
  // Parts of a file cannot be read until they are written again: EIO.
  kUnreadable,
  // A member's disk is lost, and it comes back with an empty one under the same
  // name. Of a walk.
  kWipe,
  // The address of a running server's host goes away, and another one comes, or
  // the same again; perhaps after a restart without any.
  kReaddress,
  // The disk has little more room than it uses: the server's own log, snapshots
  // and state store fill it.
  kTightDisk,
  // One server, or every one, is off for so long that its certificate ends. Of
  // a walk.
  kLongOff,
  // One kind of message waits at a link, for whole terms, while all others
  // pass.
  kKeepBack,
  // The power fails at a server, and again soon after each of its next starts.
  kCrashAgain,
  // A server's files are damaged once more before it is repaired.
  kDamageAgain,
  // A record of the log is written where another one begins.
  kMisplacedRecord,
  // The leader sends a snapshot to a server that may have no need of it.
  kNeedlessSnapshot,
  // Another fault, which waits for a moment at which it does most harm.
  kAmbush,
  // One kind of work of a disk waits, as that on the log, while the others go
  // on.
  kLaneStall,
};
inline constexpr int kFaultKinds = 36;
// As "one-way-cut".
absl::string_view FaultKindName(FaultKind kind);
std::optional<FaultKind> FaultKindOf(absl::string_view name);

struct FaultOptions {
  Duration interval;  // on average; 0: none of this kind
  Duration length;    // on average
};

struct SwarmOptions {
  int servers = 3;  // that found the cluster
  int spares = 0;   // that wait until somebody adds them
  bool rocksdb = false;
  // Of that: made durable after so many entries.
  uint64_t store_flush_entries = 8192;
  uint64_t segment_bytes = uint64_t{64} << 10;  // of the Raft log
  // Disks keep no preallocated room, and even writes over old ones take some.
  bool copy_on_write = false;
  // One sync in so many does nothing and says that it did; 0: none. A planted
  // bug, never drawn.
  uint64_t lying_disk_one_in = 0;

  // If false, the faults "crash" and "crash-in-job" only kill the process.
  bool power_loss = true;

  Duration election_timeout = Milliseconds(300);
  Duration heartbeat_interval = Milliseconds(30);
  int64_t drift_ppm_max = 0;
  Duration timer_lateness;
  LinkOptions link;
  DiskOptions disk;

  bool lease_reads = false;  // within the bound that drift_ppm_max is
  bool lease_mixed = false;  // by start of a server: some without the option
  // How far true drift goes beyond that bound, in ppm. A planted bug, never
  // drawn.
  int64_t drift_ppm_beyond = 0;
  // Every server has a lower priority than the one before.
  bool priorities = false;

  // Small numbers, so that logs are compacted and followers need snapshots. Not
  // drawn for all seeds.
  uint64_t snapshot_entries = 8192;
  uint64_t snapshot_trailing = 1024;
  uint64_t snapshot_log_bytes = uint64_t{16} << 20;
  uint64_t snapshot_chunk_bytes = uint64_t{128} << 10;
  uint64_t snapshot_window = 4;
  uint64_t transfer_log_bytes = uint64_t{256} << 20;

  // Limits of servers, with the values of production: see raft::Options and
  // server::ReplicaLimits. Drawn small, so that what is full, split or refused
  // is common.
  uint64_t append_entries = 1024;
  uint64_t append_bytes = uint64_t{1} << 20;
  uint64_t inflight_messages = 64;
  uint64_t inflight_bytes = uint64_t{8} << 20;
  uint64_t uncommitted_entries = 16384;
  uint64_t reads_max = 16384;
  uint64_t read_rounds = 4;
  uint64_t committed_entries = 4096;
  uint64_t write_bytes = uint64_t{4} << 20;
  uint64_t forwards = 4096;
  Duration propose_timeout = Seconds(10);
  Duration linger;
  uint64_t relay_fanout = 4;
  bool asks_at_start = false;

  // The servers choose their voters themselves; kReconfigure adds and removes
  // members. Otherwise it chooses the voters too.
  bool voter_policy = false;
  // Of ServerStabilizationTime and the like, and until a server that is silent
  // is removed for good.
  Duration settle_time = Milliseconds(500);
  Duration remove_dead_after = Seconds(5);
  // See raft::Options. Has no effect without `voter_policy`.
  bool member_quorum = false;
  // kBitRot deletes a server's whole key store, also while members change. Has
  // no effect without `voter_policy`.
  bool lose_keys = false;
  // If not 0, the servers are in this many zones, some are explicit nonvoters,
  // and whole zones fail. No disks are corrupted then. Has no effect without
  // `voter_policy`, or with `walk`.
  int zones = 0;

  // kReconfigure has one server after the other join the first by a token until
  // there are nine, and then removes any, until there is one. Never drawn:
  // MakeWalk.
  bool walk = false;

  // Clients use the key store, by etcd's API.
  bool keys = false;
  // The number of hosts that have agents, on which operators run jobs.
  int hosts = 0;
  // The leader looks at all jobs now and then, which heals what was missed.
  bool job_sweep = false;
  uint64_t plan_changes = 128;  // in one command of the scheduler
  // Clients use variables and their locks.
  bool variables = false;
  // Servers scrub their files and compare digests every few seconds, and bits
  // flip in their table files while they run. Needs `keys` and `rocksdb`.
  bool integrity = false;

  // Servers talk to each other through byte streams and the peer protocol.
  bool peer_streams = false;
  // Clients talk to servers through byte streams: HTTP, gRPC and the JSON
  // gateway.
  bool client_streams = false;
  // Clients use all of etcd's API rather than its basic calls. Needs `keys`.
  bool key_api = false;
  // The etcd API requires users, whose permissions change. Needs `keys`.
  bool key_auth = false;
  // Writes often reach a server together and share a log entry. Needs
  // `key_api`.
  bool write_bursts = false;
  // If not 0, the usual clients of `keys` are replaced by clients that write,
  // list and watch this many keys.
  int bulk_keys = 0;
  // The key store flushes early into small files on several levels. Needs
  // `rocksdb`.
  bool small_tables = false;
  // Operators submit job files over HTTP and use all job features. Needs
  // `hosts`.
  bool job_files = false;
  // Jobs use containers, volumes, lifecycle tasks and secrets. Needs `hosts`,
  // and has no effect with `job_files`.
  bool containers = false;
  // Jobs also use the mesh, routes, dependencies and uploads. Needs
  // `containers`.
  bool mesh = false;
  // Services write to volumes, which move, are copied and are restored. See
  // HasVolumes.
  bool volumes = false;
  // If not 0, the servers form this many federated regions. See HasRegions.
  int regions = 0;
  // Clients use the remaining routes of the HTTP API, under ACL policies.
  bool http_api = false;
  // The feature level of the servers before a rolling upgrade. 0 means no
  // upgrade.
  int upgrade_from = 0;
  // At the end, operators move the data to a new cluster.
  bool restore = false;
  // The days for which the recovered cluster is left idle.
  int idle_days = 0;

  int clients = 3;
  Duration client_pause = Milliseconds(100);  // between operations, on average
  Duration client_timeout = Seconds(2);

  Duration fault_time = Seconds(30);
  // In which the healed cluster has to be right again.
  Duration liveness_time = Seconds(20);
  // When the faults are over, servers that the rest can do without may stay
  // away for a while.
  bool lose_some = true;
  // In the end, operators ask for what a calm cluster does at once.
  bool wishes = false;
  std::array<FaultOptions, kFaultKinds> faults = {};
  // The options that a subject other than jaco's cluster has declared.
  std::map<std::string, int64_t> custom = {};
  // Checks whose violations do not end a run. Not for jaco's own clusters.
  std::set<std::string> ignored_checks = {};

  FaultOptions& FaultsOf(FaultKind kind) {
    return faults[static_cast<size_t>(kind)];
  }
  // Servers ask their hosts where they are.
  bool HostsMove() const {
    return faults[static_cast<size_t>(FaultKind::kReaddress)].interval >
           Duration();
  }
  bool MembersChange() const {
    return faults[static_cast<size_t>(FaultKind::kReconfigure)].interval >
           Duration();
  }
};

// In a few of the worlds nothing goes wrong, and timeouts are long: whatever
// only a timeout brings about is late there.
SwarmOptions DrawSwarmOptions(uint64_t seed);

// Whether the options are of such a world.
bool IsSlow(const SwarmOptions& options);

// The same world with hosts and jobs, and without keys.
void MakeJobs(uint64_t seed, SwarmOptions& options);

// Returns a small cluster with few faults, whose only workload is `volumes`.
SwarmOptions DrawVolumeWorld(uint64_t seed);

// Returns true if `volumes` is set and no other workload is. The others assume
// that the state of the servers is never rolled back.
bool HasVolumes(const SwarmOptions& options);

// Returns a world of two or three regions, each with one or three servers.
SwarmOptions DrawRegionWorld(uint64_t seed);

// Returns true if `regions` is set and no other workload is. The others assume
// a single cluster.
bool HasRegions(const SwarmOptions& options);

// The same with a cluster that grows from one member to nine and shrinks again.
void MakeWalk(uint64_t seed, SwarmOptions& options);

// One line, "servers=5 loss_ppm=4000 ... crash=500ms/1200ms ...": all that is
// not as SwarmOptions begins.
std::string Describe(const SwarmOptions& options);

}  // namespace jaco::sim

#endif  // JACO_SIM_SWARM_OPTIONS_H_
