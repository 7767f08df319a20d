#include "jaco/kv/etcd/etcd_service.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::server {
namespace {

// Handles methods that have no implementation.
class UnknownCall final : public Call {
 private:
  void OnMessage(google::protobuf::Message&& /*request*/) override {}
};

constexpr absl::string_view kWatch = "/etcdserverpb.Watch/Watch";

// Returns true for status and health methods. They are never held, because
// operators and probes need them when a server is stuck at startup.
bool IsAboutServer(const etcd::Method& method) {
  return method.grpc_path == "/etcdserverpb.Maintenance/Status" ||
         absl::StartsWith(method.grpc_path, "/grpc.health.");
}

}  // namespace

EtcdService::EtcdService(const EtcdContext& context)
    : context_(context),
      methods_(context),
      counts_(etcd::Methods().size()),
      open_{.clock = context.clock} {
  AddKvMethods(&methods_);
  AddWatchMethods(&methods_);
  AddLeaseMethods(&methods_);
  AddLockMethods(&methods_);
  AddElectionMethods(&methods_);
  AddClusterMethods(&methods_);
  AddMaintenanceMethods(&methods_);
  AddAuthMethods(&methods_);
  AddHealthMethods(&methods_);
}

EtcdService::~EtcdService() { context_.loop->Cancel(timer_); }

std::shared_ptr<Call> EtcdService::Begin(const etcd::Method& method,
                                         CallMetadata metadata,
                                         Responder* responder) {
  std::shared_ptr<Call> call = methods_.MakeCallOf(method);
  const bool is_known = call != nullptr;
  if (!is_known) call = std::make_shared<UnknownCall>();
  call->Begin(method, std::move(metadata), responder, &open_,
              &counts_[method.number]);
  if (!is_known) {
    call->Refuse(absl::UnimplementedError(absl::StrCat(
        "method ", method.descriptor->name(), " not implemented")));
  } else {
    Admit(method, *call);
  }
  if (timer_ == 0) {
    self_ = context_.cluster->self();
    timer_ = context_.loop->After(kReviewInterval, [this] { Review(); });
  }
  return call;
}

// Holds calls while the server is starting, because it may not know the
// permissions yet. A watch is held without a time limit, because clients do not
// retry a refused watch.
void EtcdService::Admit(const etcd::Method& method, Call& call) const {
  const EtcdCluster& cluster = *context_.cluster;
  const bool has_leader = call.metadata().has_leader;
  if (cluster.is_starting() && !IsAboutServer(method)) {
    call.Hold(method.grpc_path == kWatch && !has_leader
                  ? Instant::Never()
                  : context_.clock->Now() +
                        cluster.election_timeout() * kLeaderlessMax);
  } else if (has_leader && cluster.leader() == 0) {
    call.Refuse(etcd::MakeError(etcd::Error::kNoLeader));
  } else if (!cluster.has_self() && method.grpc_path == kWatch) {
    call.Refuse(etcd::MakeError(etcd::Error::kStopped));
  }
}

void EtcdService::Review() {
  const Instant now = context_.clock->Now();
  if (context_.cluster->leader() != 0) {
    leaderless_since_ = std::nullopt;
  } else if (!leaderless_since_.has_value()) {
    leaderless_since_ = now;
  }
  const bool has_left = HasLeft();
  // Collect the calls first, because finishing one call may finish others.
  std::vector<std::pair<std::shared_ptr<Call>, etcd::Error>> ends;
  std::vector<std::shared_ptr<Call>> released;
  for (Call* call : open_.calls) {
    const std::optional<etcd::Error> error =
        has_left ? etcd::Error::kStopped : EndOf(*call, now);
    if (error.has_value()) {
      ends.emplace_back(call->shared_from_this(), *error);
    } else if (call->is_held() && !context_.cluster->is_starting()) {
      released.push_back(call->shared_from_this());
    }
  }
  for (const auto& [call, error] : ends) call->End(etcd::MakeError(error));
  for (const auto& call : released) call->Release();
  timer_ = 0;
  if (open_.calls.empty()) {
    leaderless_since_ = std::nullopt;  // not tracked while no call is open
    return;
  }
  timer_ = context_.loop->After(kReviewInterval, [this] { Review(); });
}

// After this server leaves the cluster, its watches would receive no more
// events, so they must fail and make clients switch servers. Compare the id,
// because the server may already have rejoined under a new one.
bool EtcdService::HasLeft() {
  const uint64_t before = std::exchange(self_, context_.cluster->self());
  return !context_.cluster->has_self() || (before != 0 && before != self_);
}

std::optional<etcd::Error> EtcdService::EndOf(const Call& call,
                                              Instant now) const {
  if (call.deadline() <= now) return call.deadline_error();
  if (call.held_until() <= now) return etcd::Error::kNoLeader;
  const bool is_leaderless =
      leaderless_since_.has_value() &&
      now - *leaderless_since_ >=
          context_.cluster->election_timeout() * kLeaderlessMax;
  if (call.metadata().has_leader && is_leaderless) {
    // "No leader" tells the client that nothing was written. A unary call that
    // has started may have a command in the log, so it gets a timeout error
    // instead.
    const bool may_have_written =
        !call.is_held() && !call.method().descriptor->server_streaming();
    return may_have_written ? etcd::Error::kTimeoutLeaderFailure
                            : etcd::Error::kNoLeader;
  }
  return std::nullopt;
}

}  // namespace jaco::server
