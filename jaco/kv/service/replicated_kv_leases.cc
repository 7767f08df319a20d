// The part of ReplicatedKv that handles leases and the calls that only the
// leader serves.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/error.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/server/leader_call.pb.h"

namespace jaco::server {
namespace {

constexpr int64_t kNoLease = -1;  // The TTL reported for an unknown lease.

int64_t WholeSeconds(Duration time) {
  return time.nanoseconds() / Seconds(1).nanoseconds();
}

}  // namespace

KeyLeases::Hooks ReplicatedKv::LeaseHooks() {
  using Granted = std::vector<kv::GrantedLease>;
  return {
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
            auto question = MakePendingRead<Granted>(
                [](ReadContext store,
                   int64_t) -> absl::StatusOr<std::optional<Granted>> {
                  Granted all;
                  for (const auto& [id, lease] :
                       store.machine.leases().leases()) {
                    all.push_back({id, lease.ttl_seconds});
                  }
                  return all;
                },
                std::move(found));
            question->applied = last_command_;
            Enqueue(std::move(question));
          },
  };
}

void ReplicatedKv::AskLeader(
    const KeysCall& call,
    absl::AnyInvocable<void(absl::StatusOr<KeysReply>)> done) {
  LeaderCall asked;
  asked.set_keys(call.SerializeAsString());
  node_->AskLeader(
      asked.SerializeAsString(),
      [done = std::move(done)](const absl::StatusOr<std::string>& reply,
                               raft::LogIndex) mutable {
        done(reply.ok() ? DecodeReply(*reply)
                        : absl::StatusOr<KeysReply>(reply.status()));
      });
}

void ReplicatedKv::Serve(const std::string& bytes, ProposeDone done) {
  KeysCall call;
  if (call.ParseFromString(bytes)) {
    switch (call.call_case()) {
      case KeysCall::kKeepAlive:
        return ServeKeepAlive(call.keep_alive(), std::move(done));
      case KeysCall::kTimeToLive:
        return ServeTimeToLive(call.time_to_live(), std::move(done));
      case KeysCall::kFetch:
        return ServeFetch(std::move(*call.mutable_fetch()), std::move(done));
      case KeysCall::CALL_NOT_SET:
        break;
    }
  }
  done(MakeError(ErrorCode::kValidationFailed,
                 "the leader does not know this call"));
}

void ReplicatedKv::KeepAlive(int64_t lease,
                             Done<etcdserverpb::LeaseKeepAliveResponse> done) {
  KeysCall call;
  call.set_keep_alive(lease);
  AskLeader(call, [this, done = std::move(done)](
                      absl::StatusOr<KeysReply> reply) mutable {
    if (!reply.ok()) return done(ToEtcdError(reply.status()));
    Fill(reply->mutable_keep_alive()->mutable_header());
    done(std::move(*reply->mutable_keep_alive()));
  });
}

// Confirms leadership first: a deposed leader must not renew a lease.
void ReplicatedKv::ServeKeepAlive(kv::LeaseId id, ProposeDone done) {
  node_->Read(
      [this, id, done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok()) return done(status);
        leases_.KeepAlive(
            id, [this, id, done = std::move(done)](
                    absl::StatusOr<std::optional<Duration>> left) mutable {
              if (!left.ok())
                return done(AnswerWith(EncodeError(left.status())));
              KeysReply reply;
              etcdserverpb::LeaseKeepAliveResponse& answer =
                  *reply.mutable_keep_alive();
              answer.mutable_header()->set_revision(revision_);
              answer.set_id(id);
              answer.set_ttl(WholeSeconds(left->value_or(Duration())));
              done(AnswerWith(reply.SerializeAsString()));
            });
      });
}

void ReplicatedKv::TimeToLive(
    etcdserverpb::LeaseTimeToLiveRequest request,
    Done<etcdserverpb::LeaseTimeToLiveResponse> done) {
  KeysCall call;
  *call.mutable_time_to_live() = std::move(request);
  AskLeader(call, [this, done = std::move(done)](
                      absl::StatusOr<KeysReply> reply) mutable {
    if (!reply.ok()) return done(ToEtcdError(reply.status()));
    Fill(reply->mutable_time_to_live()->mutable_header());
    done(std::move(*reply->mutable_time_to_live()));
  });
}

void ReplicatedKv::ServeTimeToLive(
    const etcdserverpb::LeaseTimeToLiveRequest& request, ProposeDone done) {
  using Response = etcdserverpb::LeaseTimeToLiveResponse;
  auto read = [request](ReadContext store,
                        int64_t) -> absl::StatusOr<std::optional<Response>> {
    Response response;
    response.mutable_header()->set_revision(store.kept.rows().revision());
    response.set_id(request.id());
    response.set_ttl(kNoLease);
    const kv::Lease* lease = store.machine.leases().Find(request.id());
    if (lease == nullptr) return response;
    response.set_grantedttl(lease->ttl_seconds);
    if (!request.keys()) return response;
    for (const std::string& key : lease->keys) response.add_keys(key);
    return response;
  };
  auto answer = [this, done = std::move(done)](
                    absl::StatusOr<Response> response) mutable {
    if (!response.ok()) {
      return done(AnswerWith(EncodeError(response.status())));
    }
    const auto left = leases_.TimeLeft(response->id());
    if (left.has_value() && response->grantedttl() != 0) {
      response->set_ttl(WholeSeconds(*left));
    } else {
      response->clear_grantedttl();
      response->clear_keys();
    }
    KeysReply reply;
    *reply.mutable_time_to_live() = *std::move(response);
    done(AnswerWith(reply.SerializeAsString()));
  };
  SubmitRead(MakePendingRead<Response>(std::move(read), std::move(answer)),
             /*serializable=*/false);
}

void ReplicatedKv::Leases(Done<etcdserverpb::LeaseLeasesResponse> done) {
  using Response = etcdserverpb::LeaseLeasesResponse;
  SubmitRead(
      MakePendingRead<Response>(
          [](ReadContext store,
             int64_t) -> absl::StatusOr<std::optional<Response>> {
            Response response;
            for (const auto& [id, lease] : store.machine.leases().leases()) {
              response.add_leases()->set_id(id);
            }
            return response;
          },
          [this,
           done = std::move(done)](absl::StatusOr<Response> response) mutable {
            if (response.ok()) Fill(response->mutable_header());
            done(std::move(response));
          }),
      /*serializable=*/false);
}

}  // namespace jaco::server
