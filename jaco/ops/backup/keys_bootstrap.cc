#include "jaco/ops/backup/keys_bootstrap.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/env/file_system.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/fsm/resource.h"
#include "jaco/kv/migration/etcd_users.h"
#include "jaco/kv/migration/store_builder.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/ops/backup/archive_upload.h"
#include "jaco/raft/codec.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/token.h"
#include "jaco/server/node/founding_write.h"

namespace jaco::server {
namespace {

// The blocking part: builds the cluster state and the key store.
class InitialStateBuilder {
 public:
  InitialStateBuilder(const Node& node, InitialKeys keys, Founding founding)
      : keys_(std::move(keys)),
        founding_(std::move(founding)),
        state_(node.state().MakeEmpty()),
        secret_(NewToken(*node.env().entropy)) {}

  absl::Status Step(env::FileSystem& fs) {
    const absl::Status status = !state_.cluster().has_value() ? Begin(fs)
                                : store_.has_value()          ? AddKeys(fs)
                                                              : Finish(fs);
    if (!status.ok()) store_.reset();
    return status;
  }

  bool done() const { return !cluster_.snapshot.state.empty(); }
  RestoredCluster TakeCluster() { return std::move(cluster_); }
  const InitialKeys& keys() const { return keys_; }

 private:
  absl::Status Begin(env::FileSystem& fs) {
    const absl::Status status = ApplyInitialLog();
    if (!status.ok() || keys_.open_snapshot == nullptr) return status;
    InitialKeys::Snapshot snapshot = keys_.open_snapshot(fs);
    if (!snapshot.ok()) return snapshot.status();
    snapshot_ = *std::move(snapshot);
    if (absl::Status s = AddUsers(); !s.ok()) return s;
    auto backend = keys_.restorer->OpenEmpty(fs);
    if (!backend.ok()) return backend.status();
    store_.emplace(snapshot_.get(), *std::move(backend));
    return absl::OkStatus();
  }

  absl::Status ApplyInitialLog() {
    const FoundingWrite write = FoundingWriteOf(founding_);
    JACO_CHECK(write.log.entries.size() == 2);
    const raft::Entry& init = *write.log.entries[1];
    cluster_.secrets = founding_.secrets;
    cluster_.snapshot.last = {init.id.term, keys_.index};
    cluster_.snapshot.configuration =
        raft::DecodeConfiguration(write.log.entries[0]->data).value();
    return Apply(init.id.index, init.data);
  }

  absl::Status AddUsers() {
    fsm::KeyAccessChange change;
    fsm::KeyAccessSet& set = *change.mutable_replace_all();
    set = kv::KeyAccessOf(snapshot_->auth());
    if (set.ByteSizeLong() == 0) return absl::OkStatus();
    for (fsm::KeyUser& row : *set.mutable_users()) {
      row.mutable_user()->set_server_key(
          Sha256Of(Sha256Of(secret_ + row.user().name())));
    }
    fsm::Command command;
    command.set_identity("bootstrap");
    command.set_time_unix_ms(founding_.time_unix_ms);
    return Apply(
        state_.applied().Next(),
        fsm::CommandWith(std::move(command), fsm::RoleState::kCommand, change)
            .SerializeAsString());
  }

  absl::Status AddKeys(env::FileSystem& fs) {
    const absl::StatusOr<bool> complete = store_->Step(fs);
    if (complete.value_or(false)) {
      store_.reset();
      snapshot_.reset();
    }
    return complete.status();
  }

  absl::Status Finish(env::FileSystem& fs) {
    // Any key command makes the state record that the store is in use.
    const absl::Status status = Apply(keys_.index, fsm::BeginKeysCommand(0));
    JACO_CHECK(status.ok() && state_.keys_since() == keys_.index);
    cluster_.snapshot.state = state_.TakeSnapshot()();
    return keys_.restorer->Adopt(
        fs, {.entry = cluster_.snapshot.last,
             .history = HistoryOf(founding_.cluster_id, keys_.index),
             .time = absl::FromUnixMillis(founding_.time_unix_ms),
             .keep_revision = keys_.keep_revision});
  }

  absl::Status Apply(raft::LogIndex index, absl::string_view command) {
    const auto result = state_.Apply(index, command);
    return result.ok() ? result->status : result.status();
  }

  const InitialKeys keys_;
  const Founding founding_;
  fsm::ClusterState state_;
  // The users' token keys are derived from this, because a disk job cannot draw
  // random numbers.
  const std::string secret_;
  std::unique_ptr<kv::EtcdSnapshotReader> snapshot_;
  std::optional<kv::StoreBuilder> store_;
  RestoredCluster cluster_;
};

void ContinueBootstrap(Node* node, raft::NodeId self,
                       const std::shared_ptr<InitialStateBuilder>& builder,
                       absl::AnyInvocable<void(absl::Status)> done) {
  if (node->lifecycle() != Lifecycle::kUninitialized) {
    return PostError(
        *node->env().loop,
        MakeError(
            ErrorCode::kClusterAlreadyInitialized,
            "this server is already a member of a cluster or is joining one"),
        std::move(done));
  }
  if (builder->done()) {
    return node->Restore(self, builder->TakeCluster(), std::move(done));
  }
  node->env().disk->Submit(
      env::Lane::kSnapshot,
      [builder](env::FileSystem& fs) { return builder->Step(fs); },
      [node, self, builder,
       done = std::move(done)](absl::Status status) mutable {
        if (status.ok() && builder->done()) {
          status = builder->keys().final_check();
        }
        if (status.ok()) {
          return ContinueBootstrap(node, self, builder, std::move(done));
        }
        DiscardRestoredKeys(
            *node, builder->keys().restorer,
            [status, done = std::move(done)]() mutable { done(status); });
      });
}

}  // namespace

void BootstrapWithKeys(Node* node, InitialKeys keys, raft::NodeId self,
                       Founding founding,
                       absl::AnyInvocable<void(absl::Status)> done) {
  ContinueBootstrap(node, self,
                    std::make_shared<InitialStateBuilder>(
                        *node, std::move(keys), std::move(founding)),
                    std::move(done));
}

}  // namespace jaco::server
