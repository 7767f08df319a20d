#include "jaco/kv/etcd/etcd_service.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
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

struct GrpcService {
  absl::string_view name;
  void (*add_methods)(MethodTable* table);
};

constexpr GrpcService kGrpcServices[] = {
    {"etcdserverpb.KV", AddKvMethods},
    {"etcdserverpb.Watch", AddWatchMethods},
    {"etcdserverpb.Lease", AddLeaseMethods},
    {"etcdserverpb.Cluster", AddClusterMethods},
    {"etcdserverpb.Maintenance", AddMaintenanceMethods},
    {"etcdserverpb.Auth", AddAuthMethods},
    {"v3lockpb.Lock", AddLockMethods},
    {"v3electionpb.Election", AddElectionMethods},
    {"grpc.health.v1.Health", AddHealthMethods},
};

constexpr absl::string_view kWatch = "/etcdserverpb.Watch/Watch";
constexpr absl::string_view kMemberRemove =
    "/etcdserverpb.Cluster/MemberRemove";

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
      is_registered_(std::size(kGrpcServices)),
      counts_(etcd::Methods().size()),
      open_{.clock = context.clock, .on_hold = [this] { ScheduleRelease(); }} {
  if (context.waits_for_leader) {
    open_.retry_timeout =
        kRequestTimeout + context.cluster->election_timeout() * 2;
  }
}

EtcdService::~EtcdService() {
  context_.loop->Cancel(timer_);
  context_.loop->Cancel(release_timer_);
}

std::shared_ptr<Call> EtcdService::Begin(const etcd::Method& method,
                                         CallMetadata metadata,
                                         Responder* responder) {
  std::shared_ptr<Call> call = MakeCall(method);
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

// Registers each gRPC service at its first call. A server has several instances
// of this class, and most of them serve few of the services or none.
std::shared_ptr<Call> EtcdService::MakeCall(const etcd::Method& method) {
  if (std::shared_ptr<Call> call = methods_.MakeCallOf(method)) return call;
  const absl::string_view name = method.descriptor->service()->full_name();
  for (size_t i = 0; i < std::size(kGrpcServices); ++i) {
    if (is_registered_[i] || kGrpcServices[i].name != name) continue;
    is_registered_[i] = true;
    kGrpcServices[i].add_methods(&methods_);
  }
  return methods_.MakeCallOf(method);
}

// Holds calls while the server is starting, because it may not know the
// permissions yet.
void EtcdService::Admit(const etcd::Method& method, Call& call) const {
  const EtcdCluster& cluster = *context_.cluster;
  const bool has_leader = call.metadata().has_leader;
  if (cluster.is_starting() && !IsAboutServer(method)) {
    const Instant until = context_.clock->Now() +
                          std::max(open_.retry_timeout,
                                   cluster.election_timeout() * kLeaderlessMax);
    // Some clients never reopen a watch, so it waits without a limit. etcd's Go
    // client reopens one that requires a leader, except after "no leader".
    const bool is_watch = method.grpc_path == kWatch;
    call.Hold(is_watch && !has_leader ? Instant::Never() : until,
              etcd::MakeError(is_watch && context_.waits_for_leader
                                  ? etcd::Error::kTimeout
                                  : etcd::Error::kNoLeader));
  } else if (has_leader && cluster.leader() == 0) {
    // etcd admits these calls until it misses its leader, which takes an
    // election timeout. This server notices a closed connection immediately.
    const Instant now = context_.clock->Now();
    const Instant until =
        leaderless_since_.value_or(now) + cluster.election_timeout();
    const absl::Status error = etcd::MakeError(etcd::Error::kNoLeader);
    const bool waits =
        context_.waits_for_leader && cluster.has_self() && now < until;
    waits ? call.Hold(until, error) : call.Refuse(error);
  } else if (!cluster.has_self() && method.grpc_path == kWatch) {
    call.Refuse(etcd::MakeError(etcd::Error::kStopped));
  }
}

void EtcdService::ScheduleRelease() {
  if (release_timer_ != 0 || open_.held.empty()) return;
  release_timer_ = context_.loop->After(kReleaseInterval, [this] {
    ReleaseHeld();
    release_timer_ = 0;
    ScheduleRelease();
  });
}

void EtcdService::ReleaseHeld() {
  const EtcdCluster& cluster = *context_.cluster;
  if (cluster.is_starting() || cluster.leader() == 0) return;
  leaderless_since_ = std::nullopt;
  // A released call may be held again, or finish other calls.
  for (size_t left = std::min(open_.held.size(), kReleasedMax);
       left > 0 && !open_.held.empty(); --left) {
    open_.held.front()->shared_from_this()->Release();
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
  std::vector<std::pair<std::shared_ptr<Call>, absl::Status>> ends;
  for (Call* call : open_.calls) {
    // The removal of this server is about to report its success.
    const bool stops = has_left && call->method().grpc_path != kMemberRemove;
    absl::Status error =
        stops ? etcd::MakeError(etcd::Error::kStopped) : EndOf(*call, now);
    if (!error.ok()) {
      ends.emplace_back(call->shared_from_this(), std::move(error));
    }
  }
  for (const auto& [call, error] : ends) call->Finish(error);
  timer_ = 0;
  if (open_.calls.empty() && (has_left || !leaderless_since_.has_value())) {
    leaderless_since_ = std::nullopt;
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

absl::Status EtcdService::EndOf(const Call& call, Instant now) const {
  if (call.deadline() <= now) return call.DeadlineError();
  if (call.held_until() <= now) return call.held_error();
  if (call.is_held() && context_.cluster->is_starting()) {
    return absl::OkStatus();
  }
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
    return etcd::MakeError(may_have_written ? etcd::Error::kTimeoutLeaderFailure
                                            : etcd::Error::kNoLeader);
  }
  return absl::OkStatus();
}

}  // namespace jaco::server
