#include "jaco/kv/service/lease_endpoint.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "jaco/base/error.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/error_cause.h"
#include "jaco/kv/service/etcd_errors.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"
#include "jaco/server/leader_call.pb.h"

namespace jaco::server {
namespace {

constexpr int64_t kNoLease = -1;  // The TTL reported for an unknown lease.

int64_t WholeSeconds(Duration time) {
  return time.nanoseconds() / Seconds(1).nanoseconds();
}

}  // namespace

void LeaseEndpoint::AskLeader(
    const KeysCall& call,
    absl::AnyInvocable<void(absl::StatusOr<KeysReply>)> done) {
  LeaderCall request;
  request.set_keys(call.SerializeAsString());
  node_->AskLeader(
      request.SerializeAsString(),
      [done = std::move(done)](const absl::StatusOr<std::string>& reply,
                               raft::LogIndex) mutable {
        // The leader's response was lost. These calls are safe to repeat.
        if (!reply.ok() && CodeOf(reply.status()) == ErrorCode::kTimeout) {
          return done(
              etcd::MakeError(etcd::Error::kLeaderChanged, reply.status()));
        }
        done(reply.ok() ? DecodeReply(*reply)
                        : absl::StatusOr<KeysReply>(reply.status()));
      });
}

void LeaseEndpoint::KeepAlive(
    int64_t lease, KvService::Done<etcdserverpb::LeaseKeepAliveResponse> done) {
  KeysCall call;
  call.set_keep_alive(lease);
  AskLeader(call, [this, done = std::move(done)](
                      absl::StatusOr<KeysReply> reply) mutable {
    if (!reply.ok()) return done(EtcdErrorOrStopped(reply.status()));
    store_->FillHeader(reply->mutable_keep_alive()->mutable_header());
    done(std::move(*reply->mutable_keep_alive()));
  });
}

// Confirms leadership first: a deposed leader must not renew a lease.
void LeaseEndpoint::ServeKeepAlive(kv::LeaseId id, ProposeDone done) {
  node_->Read([this, id,
               done = std::move(done)](const absl::Status& status) mutable {
    if (!status.ok()) return done(status);
    if (node_->raft()->role() != raft::Role::kLeader) {
      return done(MakeError(ErrorCode::kNoLeader, "the leader has changed"));
    }
    leases_->KeepAlive(
        id, [this, id, done = std::move(done)](
                absl::StatusOr<std::optional<Duration>> left) mutable {
          if (!left.ok()) return done(AnswerWith(EncodeError(left.status())));
          KeysReply reply;
          etcdserverpb::LeaseKeepAliveResponse& answer =
              *reply.mutable_keep_alive();
          answer.mutable_header()->set_revision(store_->revision());
          answer.set_id(id);
          answer.set_ttl(WholeSeconds(left->value_or(Duration())));
          done(AnswerWith(reply.SerializeAsString()));
        });
  });
}

void LeaseEndpoint::TimeToLive(
    etcdserverpb::LeaseTimeToLiveRequest request,
    KvService::Done<etcdserverpb::LeaseTimeToLiveResponse> done) {
  KeysCall call;
  *call.mutable_time_to_live() = std::move(request);
  AskLeader(call, [this, done = std::move(done)](
                      absl::StatusOr<KeysReply> reply) mutable {
    if (!reply.ok()) return done(EtcdErrorOrStopped(reply.status()));
    store_->FillHeader(reply->mutable_time_to_live()->mutable_header());
    done(std::move(*reply->mutable_time_to_live()));
  });
}

void LeaseEndpoint::ServeTimeToLive(
    const etcdserverpb::LeaseTimeToLiveRequest& request, ProposeDone done) {
  using Response = etcdserverpb::LeaseTimeToLiveResponse;
  auto read = [request](ReadContext store,
                        int64_t) -> absl::StatusOr<std::optional<Response>> {
    Response response;
    response.mutable_header()->set_revision(store.backend.rows().revision());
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
    // A server that is not tracking leases must not report one as expired.
    if (response->grantedttl() != 0 && !leases_->count().has_value()) {
      return done(AnswerWith(
          EncodeError(etcd::MakeError(etcd::Error::kLeaderChanged))));
    }
    const auto left = leases_->TimeLeft(response->id());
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
  store_->reads().Submit(
      MakePendingRead<Response>(std::move(read), std::move(answer)),
      /*serializable=*/false);
}

}  // namespace jaco::server
