#include "jaco/sim/cluster/world/sim_node.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/version.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/server/node/advertise_address.h"
#include "jaco/server/node/founding.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"
#include "jaco/sim/cluster/world/env/addressed_network.h"
#include "jaco/sim/cluster/world/env/sim_log_tail.h"
#include "jaco/sim/cluster/world/env/sim_pki.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/http/http_port.h"
#include "jaco/sim/cluster/world/initial_level.h"
#include "jaco/sim/cluster/world/job_times.h"
#include "jaco/sim/cluster/world/peer/peer_port.h"
#include "jaco/sim/cluster/world/profile.h"
#include "jaco/sim/cluster/world/sim_version.h"
#include "jaco/sim/cluster/world/small_tables.h"
#include "jaco/sim/cluster/world/zone_layout.h"
#include "jaco/sim/env/sim_host.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/replica/random_limits.h"

namespace jaco::sim {
namespace {

constexpr int kPriorityStep = 10;
constexpr absl::string_view kAddressHead = "10.0.0.";
constexpr absl::string_view kAddressTail = ":7001";

void SetAutopilot(const SwarmOptions& options,
                  server::AutopilotOptions& autopilot) {
  autopilot.enabled = options.voter_policy;
  autopilot.tick = options.heartbeat_interval * 2;
  autopilot.settle_min = options.settle_time;
  autopilot.remove_dead_after = options.remove_dead_after;
  autopilot.leave_timeout = options.settle_time * 4;
  autopilot.config.set_last_contact_threshold_ns(
      options.election_timeout.nanoseconds());
  autopilot.config.set_server_stabilization_time_ns(0);
}

server::IntegrityOptions IntegrityOptionsOf(const SwarmOptions& options) {
  if (!options.integrity) {
    return {.scrub_interval = Duration(), .digest_interval = Duration()};
  }
  return {.scrub_interval = Seconds(3),
          .scrub_bytes_per_second = uint64_t{1} << 30,
          .digest_interval = Seconds(1),
          .retry = Milliseconds(500)};
}

server::EtcdOptions EtcdOptionsOf(const SwarmOptions& options) {
  server::EtcdOptions etcd;
  if (options.keys && options.key_auth)
    etcd.auth_token_ttl = key_api::kTokenTtl;
  return etcd;
}

// Some options differ from start to start.
server::ServerOptions OptionsOf(const NodeContext& context, NodeNumber number,
                                uint32_t feature_level, uint64_t start) {
  Prng incarnation = MakeStream(context.seed, Stream::kOptions, number, start);
  const SwarmOptions& options = context.options;
  const server::InitialMember member = MemberOf(number);
  server::ServerOptions result;
  result.node_name = member.name;
  result.version = kSimulatedVersion;
  result.feature_level = feature_level;
  result.data_dir = SimNode::kDataDirectory;
  result.peer_address = options.HostsMove()
                            ? absl::StrCat("0.0.0.0", kAddressTail)
                            : member.address;
  result.use_rocksdb = options.rocksdb;
  result.log_segment_bytes = options.segment_bytes;
  result.raft.election_timeout = options.election_timeout;
  result.raft.heartbeat_interval = options.heartbeat_interval;
  result.raft.lease_reads =
      options.lease_reads && !(options.lease_mixed && incarnation.Chance(1, 3));
  result.raft.clock_drift_ppm_max = options.drift_ppm_max;
  if (options.priorities) {
    result.raft.priority = static_cast<uint8_t>(
        raft::kPriorityMax - kPriorityStep * static_cast<int>(number));
  }
  SetDrawnLimits(options, result.raft, result.limits);
  result.raft.member_quorum = options.member_quorum && options.voter_policy;
  if (options.small_tables) result.keys = DrawSmallTables(incarnation);
  if (key_api::IsEnabled(options) &&
      key_api::Profile(context.seed, options).has_little_memory())
    result.keys.memory.request_bytes = key_api::kLittleRequestBytes;
  result.snapshots.transfer_log_bytes = options.transfer_log_bytes;
  result.snapshots.entries = options.snapshot_entries;
  result.snapshots.trailing_entries = options.snapshot_trailing;
  result.snapshots.log_bytes = options.snapshot_log_bytes;
  result.snapshots.sending = {.chunk_bytes = options.snapshot_chunk_bytes,
                              .window_chunks = options.snapshot_window,
                              .resend_after = options.election_timeout,
                              .give_up_after = options.election_timeout * 8};
  result.store = {.flush_entries = options.store_flush_entries,
                  .retry = options.election_timeout,
                  .retry_max = options.election_timeout * 8};
  SetAutopilot(options, result.autopilot);
  const ZoneSettings place =
      ZoneSettingsOf(context.seed, options, number, start);
  result.zone = place.zone;
  result.non_voter = place.non_voter;
  result.jobs = JobOptionsOf(options);
  result.integrity = IntegrityOptionsOf(options);
  result.state = kStateLimits;
  result.password_cost = {.passes = 1, .memory_kib = 8};
  result.join_peer = context.join_peer;
  return result;
}

std::unique_ptr<env::Network> NetworkOf(const NodeContext& context,
                                        SimComputer& computer) {
  if (context.options.peer_streams) {
    return std::make_unique<PeerPort>(context, computer);
  }
  const NodeNumber number = computer.number();
  if (context.join_peer == nullptr && !context.options.HostsMove()) {
    return std::make_unique<SimNetwork>(context.fabric, number);
  }
  return std::make_unique<AddressedNetwork>(
      context.fabric, number, context.tls,
      [&context](env::PeerId node) {
        return context.id_of(static_cast<NodeNumber>(node)).value();
      },
      context.node_at,
      [&context](env::PeerId node) {
        return context.starts_of(static_cast<NodeNumber>(node));
      });
}

}  // namespace

server::InitialMember MemberOf(NodeNumber number) {
  return {raft::NodeId(number), absl::StrCat("n", int{number}),
          absl::StrCat(kAddressHead, int{number}, kAddressTail)};
}

// Members are destroyed from the last to the first: the server before what it
// runs on.
struct SimNode::Incarnation {
  Incarnation(const NodeContext& context, SimComputer& computer,
              uint32_t feature_level)
      : hardware(computer.hardware()),
        network(NetworkOf(context, computer)),
        pki(&hardware.entropy),
        app({.server = OptionsOf(context, computer.number(), feature_level,
                                 computer.starts()),
             .etcd = EtcdOptionsOf(context.options)},
            {.clock = &hardware.clock,
             .loop = &hardware.loop,
             .network = network.get(),
             .disk = &hardware.disk,
             .entropy = &hardware.entropy,
             .logger = &hardware.logger,
             .pki = context.join_peer == nullptr ? nullptr : &pki,
             .host = context.options.HostsMove() ? &host : nullptr},
            {.log = &log, .password_cost = {.passes = 1, .memory_kib = 8}}) {
    if (context.options.keys) etcd.emplace(&app);
    if (context.options.keys && context.options.client_streams) {
      etcd->UseByteStreams(&app,
                           {.clock = &hardware.clock,
                            .loop = &hardware.loop,
                            .disk = &hardware.disk},
                           context.queue, computer.number(), context.findings,
                           MakeStream(context.seed, Stream::kEtcdWire,
                                      computer.number(), computer.starts()));
    }
    if (context.options.peer_streams) {
      static_cast<PeerPort&>(*network).SetServer(&server);
      return;
    }
    if (context.join_peer == nullptr) return;
    side.emplace(
        context.tls, computer.number(), pki, hardware.clock,
        [this](env::PeerId peer) {
          return static_cast<AddressedNetwork&>(*network).IsMember(peer);
        });
    server.Get<server::Certificates>().Watch(
        [this](const server::Credentials& credentials) {
          side->Show(credentials);
        });
  }

  SimComputer::Hardware& hardware;
  std::unique_ptr<env::Network> network;
  SimPki pki;
  std::optional<SimTls::Side> side;  // where there are certificates
  SimHost host{""};
  api::SimLogTail log{&hardware.clock, &hardware.loop};
  app::ServerApp app;
  server::Server& server = app.server();
  std::optional<EtcdPort> etcd;  // where there are keys
  std::optional<HttpPort> http;  // created for the first client
  std::vector<std::shared_ptr<void>> parts;
};

SimNode::SimNode(const NodeContext& context, NodeNumber number)
    : context_(context),
      number_(number),
      computer_({.queue = context.queue,
                 .trace = context.trace,
                 .options = context.options,
                 .seed = context.seed},
                number),
      files_(computer_.files()),
      address_(MemberOf(number).address),
      feature_level_(InitialFeatureLevel(context.options)) {
  MakeDataDirectory();
  computer_.TraceFiles();
}

void SimNode::SetAddress(std::string address) {
  address_ = std::move(address);
  if (up()) incarnation_->host.SetAddress(server::HostOf(address_));
}

void SimNode::MakeDataDirectory() {
  JACO_CHECK(files_.CreateDirectory(kDataDirectory).ok());
  JACO_CHECK(files_.SyncDirectory("/").ok());
}

SimNode::~SimNode() {
  if (up()) Stop(StopKind::kKill);
}

server::Server* SimNode::server() const {
  return up() ? &incarnation_->server : nullptr;
}

app::ServerApp* SimNode::app() const {
  return up() ? &incarnation_->app : nullptr;
}

EtcdPort* SimNode::etcd() const {
  return up() && incarnation_->etcd.has_value() ? &*incarnation_->etcd
                                                : nullptr;
}

HttpPort* SimNode::http() const {
  if (!up()) return nullptr;
  std::optional<HttpPort>& port = incarnation_->http;
  if (!port.has_value()) {
    port.emplace(context_, incarnation_->hardware, incarnation_->app);
  }
  return &*port;
}

void SimNode::Attach(std::shared_ptr<void> part) {
  incarnation_->parts.push_back(std::move(part));
}

void SimNode::Start() {
  failed_ = false;
  last_seen_.reset();
  computer_.Start(context_.skipped);
  computer_.hardware().logger.SetErrorObserver(
      [this](const std::string& line) { context_.on_error(number_, line); });
  incarnation_ =
      std::make_unique<Incarnation>(context_, computer_, feature_level_);
  incarnation_->host.SetAddress(server::HostOf(address_));
  incarnation_->server.Start(
      [this](const absl::Status& status) { OnStarted(status); },
      [this](const absl::Status& status) { OnFailed(status); });
}

void SimNode::OnStarted(const absl::Status& status) {
  context_.trace.Note({EventKind::kStarted, number_, kWorld,
                       static_cast<uint32_t>(status.code())});
  if (!status.ok()) return Doom("start", status);
  server::Server& server = incarnation_->server;
  if (server.raft() != nullptr) {
    founded_ = true;
    return;
  }
  if (founded_) {
    context_.findings.Report(
        "durability", absl::StrCat("node ", number_,
                                   " was a member before its restart and is "
                                   "not any more"));
  }
  Begin(server);
}

void SimNode::Begin(server::Server& server) {
  const bool founder = number_ <= context_.options.servers;
  const auto done = [this](const absl::Status& result) { OnFounded(result); };
  if (context_.join_peer != nullptr) {
    // Once only: it may have left since, and waits as the others do.
    if (!founder || id_ != raft::kNoNode) return;
    server.Get<server::ClusterApi>().Init(
        {}, {}, [done](const absl::StatusOr<server::InitResponse>& r) {
          done(r.status());
        });
  } else if (founder) {
    server.Found(raft::NodeId(number_), context_.founding, done);
  } else {
    server.Join(raft::NodeId(number_), done);
  }
}

void SimNode::OnFounded(const absl::Status& status) {
  context_.trace.Note({EventKind::kFounded, number_, kWorld,
                       static_cast<uint32_t>(status.code())});
  if (!status.ok()) return Doom("founding", status);
  founded_ = true;
}

void SimNode::OnFailed(const absl::Status& status) {
  context_.trace.Note({EventKind::kFailed, number_, kWorld,
                       static_cast<uint32_t>(status.code())});
  // One that has put away what it was is as one that starts.
  Doom("run", status, /*runs=*/incarnation_->server.raft() != nullptr);
}

void SimNode::Doom(absl::string_view what, const absl::Status& status,
                   bool runs) {
  failed_ = true;
  // The operator upgrades a server that is too old for its cluster.
  if (CodeOf(status) == ErrorCode::kConfigMismatch &&
      server()->state().feature_level() > feature_level_) {
    feature_level_ = kFeatureLevel;
    return;
  }
  // A disk that is full may keep a server from starting. One that runs waits.
  if (computer_.IsExplainedByDiskFault(status, /*waits_for_room=*/runs)) return;
  context_.findings.Report(
      "server_failed",
      absl::StrCat("node ", number_, ": ", what, ": ", status.ToString()));
}

void SimNode::Stop(StopKind kind) {
  computer_.CutOff(kind);
  // The ends of its clients' calls get nowhere.
  if (etcd() != nullptr || context_.options.peer_streams) {
    context_.fabric.Silence(number_);
  }
  incarnation_.reset();
  computer_.Stop(kind);
}

bool SimNode::doomed() const { return failed_ || files_.crashed(); }

bool SimNode::Damage(DamageKind kind, bool may_rot_keys, Prng prng) {
  JACO_CHECK(!up());
  if (!founded_) return false;
  std::string what;
  const kv::StoreDir keys{kDataDirectory};
  if (context_.options.lose_keys && context_.options.voter_policy &&
      kind == DamageKind::kBitRot) {
    // An injected disk error may leave a part of the store, which is damage
    // too.
    keys.ClearRows(files_).IgnoreError();
    files_.SyncDirectory(kDataDirectory).IgnoreError();
    what = keys.rows();
  } else if (may_rot_keys && kind == DamageKind::kBitRot &&
             Prng(prng).Chance(1, 2)) {
    what = RotKeys(files_, kDataDirectory, prng);
  }
  if (what.empty()) what = DamageFiles(files_, kDataDirectory, kind, prng);
  context_.trace.Show({EventKind::kLog, number_},
                      absl::StrCat("damaged: ", what));
  if (!what.empty()) files_.NoteCorruption();
  return !what.empty();
}

bool SimNode::LoseSectors(bool in_use, Prng prng) {
  JACO_CHECK(up() == in_use);
  if (!founded_) return false;
  const std::string what =
      sim::LoseSectors(files_, kDataDirectory, in_use, prng);
  context_.trace.Show({EventKind::kLog, number_},
                      absl::StrCat("unreadable: ", what));
  return !what.empty();
}

void SimNode::ReplaceUnreadable(bool remove) {
  JACO_CHECK(!up());
  sim::ReplaceUnreadable(files_, remove);
}

// What one that has failed is comes out at its next start.
void SimNode::EndJoin() {
  founded_ = server()->raft() != nullptr &&
             server()->lifecycle() != server::Lifecycle::kFailed;
}

void SimNode::Wipe() {
  JACO_CHECK(!up());
  files_.Replace();
  MakeRoom();
  MakeDataDirectory();
  founded_ = false;
  wiped_ = true;
}

bool SimNode::HoldsLease() const {
  return up() && incarnation_->server.raft() != nullptr &&
         incarnation_->server.raft()->HoldsLease(
             computer_.hardware().clock.Now());
}

Instant SimNode::Now() const { return computer_.hardware().clock.Now(); }

Instant SimNode::WorldTimeAfter(Duration delay) const {
  return computer_.hardware().clock.WorldTimeAfter(delay);
}

void SimNode::SkipTime(Duration time) {
  computer_.hardware().clock.JumpWall(time);
}

}  // namespace jaco::sim
