#include "jaco/kv/service/replicated_kv.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "google/protobuf/message.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/rocksdb/rocksdb_backend.h"
#include "jaco/kv/service/batch_keys.h"
#include "jaco/kv/service/command_limits.h"
#include "jaco/kv/service/etcd_errors.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/store/backend.h"
#include "jaco/kv/store/memory_backend.h"
#include "jaco/raft/raft.h"
#include "jaco/server/post_error.h"

namespace jaco::server {
namespace {

kv::BackendFactory BackendFor(const NodeOptions& options,
                              const kv::RocksDbStoreOptions& disk) {
  if (options.use_rocksdb) return kv::RocksDbBackendFactory(disk);
  kv::BackendFactory factory =
      kv::MemoryBackendFactory(options.store.flush_entries);
  factory.memory.request_bytes = disk.memory.request_bytes;
  return factory;
}

bool AllowsLargeRequests(const Node& node) {
  return node.state().Has(fsm::Feature::kLargeKeyCommands);
}

absl::Status FenceError(etcd::Error error) {
  return MakeError(ErrorCode::kConflict, etcd::ErrorText(error));
}

bool HasUnknownFields(const google::protobuf::Message& message) {
  return !message.GetReflection()->GetUnknownFields(message).empty();
}

bool MayHaveUnknownFields(const etcdserverpb::RequestOp& op) {
  if (HasUnknownFields(op)) return true;
  if (op.has_request_put()) return HasUnknownFields(op.request_put());
  if (op.has_request_range()) return HasUnknownFields(op.request_range());
  return !op.has_request_delete_range() ||
         HasUnknownFields(op.request_delete_range());
}

// Removes fields that this build does not know. They must not reach the log,
// because a later version would act on them. Protobuf's recursive search is
// expensive, so puts and transactions are checked directly.
void DropUnknownFields(kv::Command& command) {
  const etcdserverpb::TxnRequest& txn = command.txn();
  const bool has_none =
      command.has_put()
          ? !HasUnknownFields(command.put())
          : command.has_txn() && !HasUnknownFields(txn) &&
                std::ranges::none_of(txn.compare(), HasUnknownFields) &&
                std::ranges::none_of(txn.success(), MayHaveUnknownFields) &&
                std::ranges::none_of(txn.failure(), MayHaveUnknownFields);
  if (!has_none || HasUnknownFields(command)) command.DiscardUnknownFields();
}

}  // namespace

ReplicatedKv::ReplicatedKv(Node* node, const kv::RocksDbStoreOptions& disk)
    : node_(node),
      env_(node->env()),
      space_(node),
      store_(node, BackendFor(node->options(), disk), &space_, StoreHooks()),
      proposals_(node, &store_.writes(),
                 static_cast<size_t>(memory().backlog_bytes)),
      grouper_(env_.loop, memory().group_operations,
               std::bind_front(&ReplicatedKv::ProposeEntry, this)),
      leases_(env_, node->options().raft.election_timeout, LeaseHooks()),
      lease_endpoint_(node, &store_, &leases_),
      compaction_(env_, node->options().data_dir, CompactionHooks()),
      exports_(node, &store_, &on_corruption_),
      recovery_(node, &store_),
      recovery_fence_(node, &store_,
                      std::bind_front(&ReplicatedKv::Propose, this)) {
  node_->Pair(this);
  node_->WatchState([this] { OnStateChange(); });
}

ReplicatedKv::~ReplicatedKv() = default;

LocalStore::Hooks ReplicatedKv::StoreHooks() {
  return {
      .opened = [this] { recovery_.OnOpened(); },
      .revisions =
          [this](kv::Revision latest, kv::Revision compacted) {
            compaction_.OnRows(latest, compacted);
          },
      .lease_changed =
          [this](const kv::GrantedLease& lease) { leases_.OnChange(lease); },
      .applied = [this](raft::LogIndex index) { leases_.OnMachine(index); },
      .unreadable =
          [this](const absl::Status& damage) {
            on_corruption_(damage, /*blocks_requests=*/true);
          },
      .suspect =
          [this](const absl::Status& damage) {
            on_corruption_(damage, /*blocks_requests=*/false);
          },
      .close_snapshots =
          [this](absl::AnyInvocable<void()> closed) {
            exports_.CloseAll(std::move(closed));
          },
  };
}

KeyLeases::Hooks ReplicatedKv::LeaseHooks() {
  using Granted = KeyLeases::Listed;
  return {
      .may_save_times =
          [this] { return node_->state().Has(fsm::Feature::kLeaseClock); },
      .core = [this] { return node_->raft(); },
      .propose =
          [this](kv::Command command,
                 absl::AnyInvocable<void(absl::Status)> done) {
            Write(std::move(command),
                  [done = std::move(done)](const auto& response) mutable {
                    done(response.status());
                  });
          },
      .list =
          [this](KeyLeases::Hooks::Found found) {
            if (node_->state().keys_since().value() == 0) {
              return found(Granted());
            }
            auto read = MakePendingRead<Granted>(
                [epoch = EpochOf(node_->raft()->term())](
                    ReadContext store,
                    int64_t) -> absl::StatusOr<std::optional<Granted>> {
                  // A skip of lost revisions will remove the saved ends.
                  const auto skips =
                      kv::MustSkipRevisions(store.backend.rows(), epoch);
                  if (!skips.ok()) return skips.status();
                  Granted all;
                  all.clock_us = store.machine.leases().clock_us();
                  // Only the source expires the leases of a store that follows
                  // it.
                  if (store.machine.importer().following()) return all;
                  for (const auto& [id, lease] :
                       store.machine.leases().leases()) {
                    all.leases.push_back({.id = id,
                                          .ttl_seconds = lease.ttl_seconds,
                                          .end_us = *skips ? 0 : lease.end_us});
                  }
                  return all;
                },
                std::move(found));
            read->applied = store_.cursor().last_command();
            store_.reads().Enqueue(std::move(read));
          },
  };
}

AutoCompaction::Hooks ReplicatedKv::CompactionHooks() {
  return {
      .may_compact =
          [this] {
            const raft::Raft* raft = node_->raft();
            return raft != nullptr && raft->role() == raft::Role::kLeader &&
                   !space_.IsCorrupt();
          },
      .compact =
          [this](kv::Revision revision) {
            kv::Command command;
            command.mutable_compact()->set_revision(revision);
            Write(std::move(command), [](const auto&) {});
          },
      .defragment = [this] { Defragment([](const absl::Status&) {}); },
      .history = [this] { return store_.HistoryId(); },
  };
}

// ---- Calls from the replica.

void ReplicatedKv::OnStateChange() {
  if (node_->state().keys_since().value() != 0) store_.Use();
  space_.LogAlarmChange();
  proposals_.OnCommitted();
  store_.cursor().Scan();
  store_.cursor().UpdateReplayTarget();
  leases_.OnApplied();
  leases_.OnMachine(store_.cursor().Reached());
  recovery_.FetchMissing();
  if (node_->state().keys_since().value() != 0 && node_->HasCaughtUp()) {
    recovery_fence_.Open();
  }
  store_.MaybeScheduleBatch();
}

absl::Status ReplicatedKv::Admit(absl::string_view command) {
  const auto payload = fsm::KeysPayload(command);
  if (command.size() > kOrdinaryCommandBytesMax &&
      !(payload.has_value() && AllowsLargeRequests(*node_))) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("a command of ", command.size(), " bytes; the limit is ",
                     kOrdinaryCommandBytesMax));
  }
  if (!payload.has_value()) {
    const auto error =
        fence_.CheckClusterCommand(*node_->raft(), node_->state(), command);
    return error.has_value() ? FenceError(*error) : absl::OkStatus();
  }
  const bool is_behind = store_.writes().size() >= kAwaitedMax ||
                         std::cmp_greater_equal(store_.cursor().backlog_bytes(),
                                                memory().backlog_bytes);
  // Renewals of leases must not depend on the store.
  if (is_behind && !IsLeaseTimes(*payload)) {
    return MakeError(ErrorCode::kRateLimited,
                     "the key store is too far behind the log");
  }
  if (store_.NeedsSnapshot()) {
    return MakeError(ErrorCode::kNoLeader,
                     "the leader lost its key store; another one will lead");
  }
  if (const auto error = fence_.CheckKeysCommand(
          *node_->raft(), node_->state(), space_.IsCorrupt(), *payload)) {
    return FenceError(*error);
  }
  absl::Status admitted = space_.Admit(*payload);
  // Run a batch to refresh the size, because space may have been freed.
  if (!admitted.ok()) store_.MarkDirty();
  return admitted;
}

void ReplicatedKv::Await(raft::LogIndex index, ProposeDone done) {
  proposals_.Await(index, std::move(done));
}

raft::LogIndex ReplicatedKv::Release(raft::LogIndex wanted) {
  return store_.Release(wanted);
}

absl::StatusOr<bool> ReplicatedKv::CanFollow(
    const storage::Snapshot& snapshot) {
  return recovery_.CanFollow(snapshot);
}

void ReplicatedKv::Serve(const std::string& bytes, ProposeDone done) {
  KeysCall call;
  if (call.ParseFromString(bytes)) {
    switch (call.call_case()) {
      case KeysCall::kKeepAlive:
        return lease_endpoint_.ServeKeepAlive(call.keep_alive(),
                                              std::move(done));
      case KeysCall::kTimeToLive:
        return lease_endpoint_.ServeTimeToLive(call.time_to_live(),
                                               std::move(done));
      case KeysCall::kFetch:
        return exports_.ServeFetch(std::move(*call.mutable_fetch()),
                                   std::move(done));
      case KeysCall::CALL_NOT_SET:
        break;
    }
  }
  done(MakeError(ErrorCode::kValidationFailed,
                 "the leader does not know this call"));
}

void ReplicatedKv::Leave(bool keep, absl::AnyInvocable<void()> closed) {
  leases_.Resign();
  grouper_.Flush();
  proposals_.Reset();
  compaction_.Reset();
  recovery_.Reset();
  recovery_fence_.Reset();
  store_.Leave(keep, std::move(closed));
}

// ---- Writes.

void ReplicatedKv::Write(kv::Command command, Done<kv::Response> done) {
  if (!recovery_fence_.IsClosed()) {
    return Propose(std::move(command), std::move(done));
  }
  recovery_fence_.Hold(
      [this, command = std::move(command),
       done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok()) return done(status);
        Write(std::move(command), std::move(done));
      });
}

void ReplicatedKv::Propose(kv::Command command, Done<kv::Response> done) {
  if (absl::Status status = CheckFixedLimits(command); !status.ok()) {
    return PostError(*env_.loop, std::move(status), std::move(done));
  }
  DropUnknownFields(command);
  // The etcd API has applied this server's limit.
  command.set_unlimited_operations(command.has_txn() &&
                                   AllowsLargeRequests(*node_));
  if (proposals_pending_ >= kPendingWritesMax &&
      (command.has_put() || command.has_txn() || command.has_delete_range())) {
    ++proposals_failed_;
    return PostError(*env_.loop, etcd::MakeError(etcd::Error::kTooManyRequests),
                     std::move(done));
  }
  ++proposals_pending_;
  if (node_->state().Has(fsm::Feature::kWriteGroups)) {
    grouper_.Add(std::move(command), std::move(done));
  } else {
    grouper_.AddAlone(command, std::move(done));
  }
}

void ReplicatedKv::ProposeEntry(const kv::Command& command,
                                std::vector<Done<kv::Response>> callbacks) {
  proposals_.Propose(
      command, [this, callbacks = std::move(callbacks)](
                   absl::StatusOr<WriteResults> written) mutable {
        proposals_pending_ -= callbacks.size();
        if (!written.ok()) {
          // A call retries this error many times, and usually succeeds.
          if (CodeOf(written.status()) != ErrorCode::kNoLeader) {
            proposals_failed_ += callbacks.size();
          }
          const absl::Status error = EtcdErrorOrStopped(written.status());
          for (Done<kv::Response>& done : callbacks) done(error);
          return;
        }
        JACO_CHECK(written->results.size() == callbacks.size());
        for (size_t i = 0; i < callbacks.size(); ++i) {
          kv::ApplyResult& result = written->results[i];
          if (result.status.ok()) {
            RespondOnceApplied(written->index, std::move(result.response),
                               std::move(callbacks[i]));
          } else {
            callbacks[i](std::move(result.status));
          }
        }
      });
}

// Delays the response until this server has applied the write. The leader may
// reply earlier, but the client's next serializable read or watch on this
// server must not see an older state.
void ReplicatedKv::RespondOnceApplied(raft::LogIndex index,
                                      kv::Response&& response,
                                      Done<kv::Response> done) {
  if (index <= store_.cursor().applied() || store_.reads().IsFull()) {
    return Respond(std::move(response), done);
  }
  // The write has taken effect, so report success even if the wait fails.
  auto read = MakePendingRead<bool>(
      [](ReadContext, int64_t) -> absl::StatusOr<std::optional<bool>> {
        return std::optional<bool>(true);
      },
      [this, response = std::move(response),
       done = std::move(done)](const absl::StatusOr<bool>&) mutable {
        Respond(std::move(response), done);
      });
  read->applied = index;
  store_.reads().Enqueue(std::move(read));
}

void ReplicatedKv::Respond(kv::Response&& response, Done<kv::Response>& done) {
  std::visit(
      [this]([[maybe_unused]] auto& answer) {
        using Answer = std::decay_t<decltype(answer)>;
        if constexpr (!std::is_same_v<Answer, std::monostate>) {
          store_.FillHeader(answer.mutable_header());
        }
      },
      response);
  done(std::move(response));
}

// ---- Watches and leases.

kv::WatchStreamId ReplicatedKv::OpenWatches(kv::WatchSink* sink) {
  store_.Use();
  return store_.watches().Open(sink);
}

void ReplicatedKv::AskWatches(kv::WatchStreamId stream,
                              etcdserverpb::WatchRequest request) {
  if (!recovery_fence_.IsClosed()) {
    return RequestWatch(stream, std::move(request));
  }
  // A watch may proceed after an error, because the skip will cancel it.
  recovery_fence_.Hold([this, stream, request = std::move(request)](
                           const absl::Status&) mutable {
    RequestWatch(stream, std::move(request));
  });
}

void ReplicatedKv::RequestWatch(kv::WatchStreamId stream,
                                etcdserverpb::WatchRequest request) {
  store_.cursor().UpdateReplayTarget();
  store_.watches().Request(stream, std::move(request),
                           store_.cursor().HasReplayed());
}

void ReplicatedKv::OnWritable(kv::WatchStreamId stream) {
  store_.watches().Resume(stream);
}

void ReplicatedKv::CloseWatches(kv::WatchStreamId stream) {
  store_.watches().Close(stream);
}

void ReplicatedKv::KeepAlive(int64_t lease,
                             Done<etcdserverpb::LeaseKeepAliveResponse> done) {
  lease_endpoint_.KeepAlive(lease, std::move(done));
}

void ReplicatedKv::TimeToLive(
    etcdserverpb::LeaseTimeToLiveRequest request,
    Done<etcdserverpb::LeaseTimeToLiveResponse> done) {
  lease_endpoint_.TimeToLive(std::move(request), std::move(done));
}

// ---- Status and maintenance.

etcdserverpb::ResponseHeader ReplicatedKv::header() const {
  etcdserverpb::ResponseHeader header;
  store_.FillHeader(&header);
  return header;
}

ReplicatedKv::Counts ReplicatedKv::counts() const {
  return {.revision = store_.revision(),
          .compacted = store_.compacted(),
          .watch_streams = store_.watches().size(),
          .watchers = store_.watchers(),
          .backlog = store_.cursor().backlog(),
          .leases = leases_.count(),
          .proposals_pending = proposals_pending_,
          .proposals_failed = proposals_failed_,
          .peak_replaced_bytes = store_.peak_replaced_bytes()};
}

bool ReplicatedKv::LacksMemberQuorum() const {
  const raft::Raft* raft = node_->raft();
  if (raft == nullptr || !raft->options().member_quorum) return false;
  // A leader without that quorum hands over, and its successor cannot commit
  // its first entry. A follower that lacks this entry may only be behind.
  const bool is_term_stalled =
      raft->last().term == raft->term() &&
      raft->log().TermAt(raft->commit()) != raft->term();
  return is_term_stalled || !node_->replica()->CheckMemberQuorum().ok();
}

void ReplicatedKv::Defragment(absl::AnyInvocable<void(absl::Status)> done) {
  exports_.AwaitOldArchives([this, done = std::move(done)]() mutable {
    const absl::Status admitted = node_->CheckServing();
    if (!admitted.ok() || !store_.lifecycle().is_open()) {
      return env_.loop->Post([done = std::move(done), admitted]() mutable {
        done(EtcdErrorOrStopped(admitted));
      });
    }
    store_.flushes().Defragment(std::move(done));
  });
}

SpaceReclaimer::Need ReplicatedKv::space_need() const {
  using Need = SpaceReclaimer::Need;
  return std::max(store_.reclaimer().need(),
                  exports_.is_awaited() ? Need::kOrdinary : Need::kNone);
}

void ReplicatedKv::Archive(std::string head,
                           Reply<std::shared_ptr<ByteSource>> reply) {
  exports_.Archive(std::move(head), std::move(reply));
}

bool ReplicatedKv::HasRows() const {
  return store_.lifecycle().is_open() && !store_.lifecycle().NeedsOpening() &&
         !store_.NeedsSnapshot();
}

void ReplicatedKv::Rebuild(const absl::Status& reason, bool diverged) {
  JACO_CHECK(HasRows());
  if (!store_.SetAside(reason, diverged)) return;
  if (diverged) compaction_.Reset();
  store_.MaybeScheduleBatch();
}

}  // namespace jaco::server
