#include "jaco/sim/process/machine_server.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/draw_seed.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/describe.h"
#include "jaco/sim/replica/random_limits.h"

namespace jaco::sim {
namespace {

absl::Status StartingError() {
  return MakeError(ErrorCode::kNoLeader, "this server is starting");
}

// Returns the bootstrap log. It is identical on every server, so it counts as
// replicated.
server::FoundingWrite FoundingOf(env::PeerId servers) {
  raft::Configuration configuration;
  for (env::PeerId i = 1; i <= servers; ++i) {
    configuration.voters.emplace_back(i);
    configuration.addresses.emplace_back(raft::NodeId(i),
                                         absl::StrCat("10.0.0.", i, ":7001"));
  }
  const raft::Term term(1);
  server::FoundingWrite founding;
  founding.log.id = raft::PersistId(1);
  founding.log.hard_state = raft::HardState{term, raft::kNoNode};
  founding.log.entries.push_back(std::make_shared<const raft::Entry>(
      raft::Entry{{term, raft::LogIndex(1)},
                  raft::EntryKind::kConfiguration,
                  raft::EncodeConfiguration(configuration)}));
  return founding;
}

absl::StatusOr<server::DataDir> OpenOrCreate(env::FileSystem& files,
                                             const std::string& path,
                                             raft::NodeId self,
                                             env::PeerId servers,
                                             uint64_t segment_bytes) {
  auto opened = server::OpenDataDir(
      files, path, [](const std::string& known) { return known; },
      /*lease_reads=*/false, /*use_rocksdb=*/false, segment_bytes);
  if (!opened.ok()) return opened.status();
  if (opened->has_value()) return **std::move(opened);
  const storage::Identity identity{
      .node_id = self, .node_name = absl::StrCat("n", self.value())};
  return server::CreateDataDir(files, path, /*use_rocksdb=*/false, identity,
                               FoundingOf(servers), segment_bytes);
}

server::SnapshotOptions SnapshotOptionsOf(const SwarmOptions& options) {
  return {.entries = options.snapshot_entries,
          .log_bytes = options.snapshot_log_bytes,
          .trailing_entries = options.snapshot_trailing,
          .sending = {.chunk_bytes = options.snapshot_chunk_bytes,
                      .window_chunks = options.snapshot_window,
                      .resend_after = options.election_timeout,
                      .give_up_after = options.election_timeout * 8}};
}

}  // namespace

MachineServer::MachineServer(const ProcessContext& context,
                             std::unique_ptr<fsm::StateMachine> machine)
    : context_(context), machine_(std::move(machine)) {
  auto opened = std::make_shared<std::optional<server::DataDir>>();
  context.env.disk->Submit(
      env::Lane::kLog,
      [opened, path = context.data_dir, self = raft::NodeId(context.self),
       servers = context.servers,
       segment_bytes = context.options.segment_bytes](env::FileSystem& files) {
        auto dir = OpenOrCreate(files, path, self, servers, segment_bytes);
        if (!dir.ok()) return dir.status();
        *opened = *std::move(dir);
        return absl::OkStatus();
      },
      [this, opened](absl::Status status) {
        if (status.ok()) status = Resume(std::move(**opened));
        if (!status.ok()) context_.fail(status);
      });
}

absl::Status MachineServer::Resume(server::DataDir dir) {
  if (dir.snapshot.has_value()) {
    absl::Status restored = machine_->RestoreSnapshot(dir.snapshot->state);
    if (!restored.ok()) return restored;
    if (machine_->applied() != dir.snapshot->last.index) {
      return absl::InternalError(
          "the applied index after a restore differs from the snapshot's "
          "index");
    }
  }
  server::Replica::Parts parts{.snapshots =
                                   server::SnapshotsIn(context_.data_dir)};
  parts.options.id = dir.identity.node_id;
  parts.options.election_timeout = context_.options.election_timeout;
  parts.options.heartbeat_interval = context_.options.heartbeat_interval;
  SetDrawnLimits(context_.options, parts.options, parts.limits);
  parts.restored = {.hard_state = dir.recovered.hard_state,
                    .log_start = dir.recovered.log_start,
                    .configuration = std::move(dir.recovered.configuration),
                    .entries = std::move(dir.recovered.entries),
                    .applied = machine_->applied(),
                    .repair_above = dir.recovered.repair_above};
  parts.seed = env::DrawSeed(*context_.env.entropy);
  parts.machine = machine_.get();
  parts.log = std::move(dir.log);
  parts.newest_snapshot = dir.newest_snapshot;
  parts.snapshot_options = SnapshotOptionsOf(context_.options);
  parts.snapshots_named = [] { return true; };
  parts.failed = [this](const absl::Status& why) { context_.fail(why); };
  parts.role_changed = [](const raft::RoleChange&) {};
  parts.may_go_on = [] { return absl::OkStatus(); };
  parts.applied = [] {};
  parts.serve = [](const std::string&, server::ProposeDone done) {
    done(
        absl::UnimplementedError("this server does not serve forwarded calls"));
  };
  parts.removed = [](raft::NodeId) { return std::nullopt; };
  replica_ = std::make_unique<server::Replica>(context_.env, std::move(parts));
  replica_->Start();
  return absl::OkStatus();
}

void MachineServer::Propose(std::string command, server::ProposeDone done) {
  if (replica_ == nullptr) return done(StartingError());
  replica_->Propose(std::move(command), std::move(done));
}

void MachineServer::Read(server::Replica::ReadDone done) {
  if (replica_ == nullptr) return done(StartingError());
  replica_->Read(std::move(done));
}

Standing MachineServer::standing() const {
  if (replica_ == nullptr) return {.role = "starting"};
  const raft::Raft& raft = replica_->raft();
  return {.role = raft::RoleName(raft.role()),
          .term = raft.term().value(),
          .last = raft.last().index.value(),
          .durable = raft.durable().value(),
          .commit = raft.commit().value(),
          .applied = raft.applied().value()};
}

}  // namespace jaco::sim
