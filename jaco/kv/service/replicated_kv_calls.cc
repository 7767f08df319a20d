// The client-facing part of ReplicatedKv: writes, reads and watches.

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "google/protobuf/message.h"
#include "jaco/base/error.h"
#include "jaco/base/hash.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/mvcc/txn.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/kv/service/replicated_kv.h"

namespace jaco::server {
namespace {

using etcd::Error;

bool HasUnknownFields(const google::protobuf::Message& message) {
  return !message.GetReflection()->GetUnknownFields(message).empty();
}

// Removes fields that this build does not know. They must not reach the log,
// because a later version would act on them. A full recursive search costs more
// than most of a put, so for a put only its two messages are checked.
void DropUnknownFields(kv::Command& command) {
  const bool has_none = command.has_put() && !HasUnknownFields(command) &&
                        !HasUnknownFields(command.put());
  if (!has_none) command.DiscardUnknownFields();
}

}  // namespace

etcdserverpb::ResponseHeader ReplicatedKv::header() const {
  etcdserverpb::ResponseHeader header;
  Fill(&header);
  return header;
}

void ReplicatedKv::Fill(etcdserverpb::ResponseHeader* header) const {
  if (header->revision() == 0) header->set_revision(revision_);
  const raft::Raft* raft = node_->raft();
  if (raft == nullptr) return;
  header->set_member_id(raft->id().value());
  header->set_raft_term(raft->term().value());
  const std::optional<fsm::Cluster>& cluster = node_->state().cluster();
  if (cluster.has_value()) header->set_cluster_id(Murmur3(cluster->id()).low);
}

// ---- Writes.

void ReplicatedKv::Write(kv::Command command, Done<kv::Response> done) {
  DropUnknownFields(command);
  std::string bytes = fsm::BeginKeysCommand(command.ByteSizeLong());
  command.AppendToString(&bytes);
  node_->ProposeToSecond(
      std::move(bytes),
      [this, done = std::move(done)](absl::StatusOr<Applied> applied) mutable {
        if (!applied.ok()) return done(ToEtcdError(applied.status()));
        absl::StatusOr<KeysReply> reply = DecodeReply(applied->result.reply);
        if (!reply.ok()) return done(reply.status());
        RespondOnceApplied(applied->index, ResponseIn(*std::move(reply)),
                           std::move(done));
      });
}

// Delays the response until this server has applied the write. The leader may
// reply earlier, but the client's next serializable read or watch on this
// server must not see an older state.
void ReplicatedKv::RespondOnceApplied(raft::LogIndex index,
                                      kv::Response response,
                                      Done<kv::Response> done) {
  auto answer = [this, response = std::move(response),
                 done = std::move(done)]() mutable {
    std::visit(
        [this]([[maybe_unused]] auto& answer) {
          using Answer = std::decay_t<decltype(answer)>;
          if constexpr (!std::is_same_v<Answer, std::monostate>) {
            Fill(answer.mutable_header());
          }
        },
        response);
    done(std::move(response));
  };
  if (index <= applied_ || pending_reads_.size() >= kPendingReadsMax)
    return answer();
  // The write has taken effect, so report success even if the wait fails.
  auto question = MakePendingRead<bool>(
      [](ReadContext, int64_t) -> absl::StatusOr<std::optional<bool>> {
        return std::optional<bool>(true);
      },
      [answer = std::move(answer)](const absl::StatusOr<bool>&) mutable {
        answer();
      });
  question->applied = index;
  Enqueue(std::move(question));
}

void ReplicatedKv::Defragment(absl::AnyInvocable<void(absl::Status)> done) {
  const absl::Status admitted = node_->CheckServing();
  if (!admitted.ok() || phase_ != Phase::kOpen) {
    return env_.loop->Post([done = std::move(done), admitted]() mutable {
      done(admitted.ok() ? admitted : ToEtcdError(admitted));
    });
  }
  defragment_requests_.push_back(std::move(done));
  defragment_ = dirty_ = true;
  MaybeScheduleBatch();
}

// ---- Reads.

void ReplicatedKv::SubmitRead(std::unique_ptr<PendingRead> question,
                              bool serializable) {
  absl::Status admitted = node_->CheckServing();
  if (admitted.ok() &&
      pending_reads_.size() + confirming_ >= kPendingReadsMax) {
    admitted = etcd::MakeError(Error::kTooManyRequests);
  }
  if (!admitted.ok()) {
    return env_.loop->Post([question = std::move(question), admitted] {
      question->Finish(ToEtcdError(admitted));
    });
  }
  if (serializable) return Enqueue(std::move(question));
  ++confirming_;
  to_confirm_.push_back(std::move(question));
  if (to_confirm_.size() == 1) env_.loop->Post([this] { Confirm(); });
}

void ReplicatedKv::NoteReplayed() {
  if (node_->raft() == nullptr || !node_->HasCaughtUp()) {
    replayed_.reset();
  } else if (!replayed_.has_value()) {
    Scan();
    replayed_ = last_command_;
  }
}

bool ReplicatedKv::HasReplayed() const {
  return replayed_.has_value() &&
         applied_ >= std::min(*replayed_, last_command_);
}

// After a restart, the store lacks the changes that exist only in the log,
// possibly all of them, and only a leader can say which of those are committed.
// Until the server has caught up, even serializable reads are confirmed with
// the leader.
void ReplicatedKv::SubmitKeyRead(std::unique_ptr<PendingRead> question,
                                 bool serializable) {
  NoteReplayed();
  if (replayed_.has_value()) {
    question->applied = std::min(*replayed_, last_command_);
  }
  SubmitRead(std::move(question), serializable && replayed_.has_value());
}

// Reads that arrive together share one linearizable read barrier.
void ReplicatedKv::Confirm() {
  node_->Read([this, questions = std::exchange(to_confirm_, {})](
                  const absl::Status& status) mutable {
    confirming_ -= questions.size();
    for (auto& question : questions) {
      if (!status.ok()) {
        question->Finish(ToEtcdError(status));
        continue;
      }
      Scan();
      question->applied = last_command_;
      Enqueue(std::move(question));
    }
  });
}

void ReplicatedKv::Enqueue(std::unique_ptr<PendingRead> question) {
  Use();
  question->deadline =
      env_.clock->Now() +
      (question->durable.value() == 0 ? kWaitTimeout : kSnapshotWaitTimeout);
  pending_reads_.push_back(std::move(question));
  ArmReadTimeout();
  dirty_ = true;
  MaybeScheduleBatch();
}

void ReplicatedKv::Range(etcdserverpb::RangeRequest request,
                         Done<etcdserverpb::RangeResponse> done) {
  using Response = etcdserverpb::RangeResponse;
  const bool serializable = request.serializable();
  const bool is_one = request.range_end().empty() && request.revision() <= 0;
  std::string only_key = is_one ? request.key() : "";
  auto reader = std::make_unique<kv::RangeReader>(std::move(request));
  auto question = MakePendingRead<Response>(
      [reader = std::move(reader)](ReadContext store, int64_t rows_max)
          -> absl::StatusOr<std::optional<Response>> {
        const auto all = reader->Step(store.kept.rows(), rows_max);
        if (!all.ok()) return all.status();
        if (!*all) return std::nullopt;
        return reader->Take();
      },
      [this,
       done = std::move(done)](absl::StatusOr<Response> response) mutable {
        if (response.ok()) Fill(response->mutable_header());
        done(std::move(response));
      });
  question->only_key = std::move(only_key);
  SubmitKeyRead(std::move(question), serializable);
}

void ReplicatedKv::Read(etcdserverpb::TxnRequest request,
                        Done<etcdserverpb::TxnResponse> done) {
  using Response = etcdserverpb::TxnResponse;
  const bool serializable = kv::IsSerializable(request);
  SubmitKeyRead(MakePendingRead<Response>(
                    [request = std::move(request)](ReadContext store, int64_t)
                        -> absl::StatusOr<std::optional<Response>> {
                      absl::StatusOr<kv::ApplyResult> verdict =
                          store.machine.Read(request);
                      if (!verdict.ok()) return verdict.status();
                      if (!verdict->status.ok()) return verdict->status;
                      return std::get<Response>(std::move(verdict->response));
                    },
                    [this, done = std::move(done)](
                        absl::StatusOr<Response> response) mutable {
                      if (response.ok()) Fill(response->mutable_header());
                      done(std::move(response));
                    }),
                serializable);
}

void ReplicatedKv::Hash(kv::Revision revision,
                        Done<etcdserverpb::HashKVResponse> done) {
  using Response = etcdserverpb::HashKVResponse;
  auto reader = std::make_unique<kv::ContentReader>(revision);
  SubmitRead(
      MakePendingRead<Response>(
          [reader = std::move(reader)](ReadContext store, int64_t rows_max)
              -> absl::StatusOr<std::optional<Response>> {
            const auto all = reader->Step(store.kept.rows(), rows_max);
            if (!all.ok()) return all.status();
            if (!*all) return std::nullopt;
            Response response;
            response.set_hash(
                static_cast<uint32_t>(reader->digest().value().low));
            response.set_compact_revision(store.kept.rows().compacted());
            return response;
          },
          [this,
           done = std::move(done)](absl::StatusOr<Response> response) mutable {
            if (response.ok()) Fill(response->mutable_header());
            done(std::move(response));
          }),
      /*serializable=*/true);
}

void ReplicatedKv::Probe(absl::AnyInvocable<void(absl::Status)> done) {
  SubmitRead(
      MakePendingRead<bool>(
          [](ReadContext store,
             int64_t) -> absl::StatusOr<std::optional<bool>> {
            const auto row = store.kept.rows().Get("health");
            if (!row.ok()) return row.status();
            return std::optional<bool>(true);
          },
          [done = std::move(done)](const absl::StatusOr<bool>& read) mutable {
            done(read.status());
          }),
      /*serializable=*/true);
}

void ReplicatedKv::Digest(Done<StateDigest> done) {
  auto question = MakePendingRead<StateDigest>(
      [](ReadContext store,
         int64_t) -> absl::StatusOr<std::optional<StateDigest>> {
        return StateDigest{store.machine.applied(), store.machine.digest()};
      },
      std::move(done));
  question->applied = last_command_;
  SubmitRead(std::move(question), /*serializable=*/true);
}

// ---- Watches.

kv::WatchStreamId ReplicatedKv::OpenWatches(kv::WatchSink* sink) {
  Use();
  const kv::WatchStreamId id = next_stream_++;
  streams_[id].sink = sink;
  Order({.kind = WatchOp::Kind::kOpen, .stream = id});
  ArmProgress();
  return id;
}

void ReplicatedKv::Order(WatchOp order) {
  watch_ops_.push_back(std::move(order));
  dirty_ = true;
  MaybeScheduleBatch();
}

// Ignores unknown streams, which belong to a cluster that this server has left.
// After a restart the store may be behind, and a watch from the current
// revision would report replayed changes as new. Such a watch, and all later
// requests on its stream, are held until the replay has finished.
void ReplicatedKv::AskWatches(kv::WatchStreamId stream,
                              etcdserverpb::WatchRequest request) {
  if (!streams_.contains(stream)) return;
  const bool is_from_now = request.has_create_request() &&
                           request.create_request().start_revision() == 0;
  WatchOp order{.kind = WatchOp::Kind::kAsk,
                .stream = stream,
                .request = std::move(request)};
  NoteReplayed();
  if (held_.contains(stream) || (is_from_now && !HasReplayed())) {
    return held_[stream].push_back(std::move(order));
  }
  Order(std::move(order));
}

void ReplicatedKv::ReleaseHeld() {
  if (held_.empty() || !HasReplayed()) return;
  for (auto& [stream, orders] : std::exchange(held_, {})) {
    std::move(orders.begin(), orders.end(), std::back_inserter(watch_ops_));
  }
  dirty_ = true;
}

void ReplicatedKv::OnRoom(kv::WatchStreamId stream) {
  const auto it = streams_.find(stream);
  if (it == streams_.end() || std::exchange(it->second.has_room, true)) return;
  Order({.kind = WatchOp::Kind::kRoom, .stream = stream});
}

void ReplicatedKv::CloseWatches(kv::WatchStreamId stream) {
  if (streams_.erase(stream) == 0) return;
  held_.erase(stream);
  Order({.kind = WatchOp::Kind::kClose, .stream = stream});
}

void ReplicatedKv::Deliver(kv::WatchStreamId id,
                           etcdserverpb::WatchResponse response) {
  auto stream = streams_.find(id);
  if (stream == streams_.end()) return;
  Fill(response.mutable_header());
  stream->second.sink->Send(std::move(response));
  stream = streams_.find(id);  // `Send` may have closed the stream.
  if (stream == streams_.end() || stream->second.sink->HasRoom()) return;
  if (!std::exchange(stream->second.has_room, false)) return;
  watch_ops_.push_back({.kind = WatchOp::Kind::kNoRoom, .stream = id});
  dirty_ = true;
}

void ReplicatedKv::ArmProgress() {
  if (progress_timer_ != 0 || streams_.empty()) return;
  progress_timer_ = env_.loop->After(kProgressEvery, [this] {
    progress_timer_ = 0;
    notify_progress_ = dirty_ = true;
    ArmProgress();
    MaybeScheduleBatch();
  });
}

// ---- Compaction.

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
  };
}

}  // namespace jaco::server
