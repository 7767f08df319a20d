#include "jaco/sim/cluster/api/checked_client.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/app/server.h"
#include "jaco/app/server_app.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/ops/events/events.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/response_checker.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim::api {
namespace {

constexpr Duration kTick = Milliseconds(200);
// A paused server is late without being wrong. A response therefore counts as
// missing only after the server has responded to this many other requests.
constexpr int kPingsMax = 8;
// The client abandons a blocking query after this time, unless it is overdue.
constexpr Duration kBlockMax = Milliseconds(1500);
constexpr Duration kLongCallTimeout = Seconds(8);

// Allows for late timers, and for a large response on a slow connection.
Duration PingInterval(const SwarmOptions& options) {
  return options.timer_lateness * 5 +
         Milliseconds(options.client_streams ? 200 : 10);
}

bool IsSameRun(const ServerSample& a, const ServerSample& b) {
  return a.member && b.member && a.starts == b.starts && a.id == b.id;
}

}  // namespace

CheckedClient::CheckedClient(World& world, const std::string& track,
                             const StateHistory& history,
                             const AccessModel& access, ChangeLedger& ledger)
    : world_(world),
      track_(track),
      history_(history),
      access_(access),
      ledger_(ledger),
      client_(world, track),
      pinger_(world, track + " ping") {}

CheckedClient::~CheckedClient() { world_.queue().Cancel(tick_); }

void CheckedClient::Call(NodeNumber server, CallPlan plan, Done done) {
  CallAndBlock(server, std::move(plan), Duration(), std::move(done));
}

void CheckedClient::CallAndBlock(NodeNumber server, CallPlan plan,
                                 Duration wait, Done done) {
  JACO_CHECK(!exchange_.has_value());
  wait_ = plan.can_block ? wait : Duration();
  done_ = std::move(done);
  Send(server, std::move(plan));
}

void CheckedClient::Cancel() {
  world_.queue().Cancel(std::exchange(tick_, 0));
  client_.Cancel();
  pinger_.Cancel();
  exchange_.reset();
  query_.reset();
}

void CheckedClient::AfterEvent() {
  if (!exchange_ || exchange_->disturbed) return;
  // In a walk, an operator may undo a jump before the call ends.
  exchange_->disturbed =
      world_.options().walk && WallClockJumped(exchange_->before, Sample());
  if (!exchange_->plan.shows_raft || exchange_->disturbed) return;
  const server::Server* const server = world_.node(exchange_->server).server();
  const raft::Raft* const raft = server == nullptr ? nullptr : server->raft();
  const ServerSample& before = exchange_->before;
  exchange_->disturbed = raft == nullptr ||
                         raft->term().value() != before.term ||
                         raft->leader().value() != before.leader ||
                         raft->configuration() != before.members;
}

ServerSample CheckedClient::Sample() const {
  ServerSample sample;
  sample.committed = world_.checkers().committed().last().value();
  SimNode& node = world_.node(exchange_->server);
  const server::Server* const server = node.server();
  sample.member = server != nullptr && server->raft() != nullptr &&
                  server->lifecycle() == server::Lifecycle::kMember;
  if (!sample.member) return sample;
  sample.caught_up = server->HasCaughtUp();
  sample.starts = node.starts();
  sample.applied = server->state().applied().value();
  sample.snapshot = server->state().taken_at().value();
  sample.clock = node.Now();
  sample.unix_ms = absl::ToUnixMillis(node.app()->Now());
  const raft::Raft& raft = *server->raft();
  sample.id = raft.id().value();
  sample.term = raft.term().value();
  sample.leader = raft.leader().value();
  sample.commit = node.last_seen() ? node.last_seen()->commit.index.value() : 0;
  if (exchange_->plan.shows_raft) sample.members = raft.configuration();
  return sample;
}

void CheckedClient::Send(NodeNumber server, CallPlan plan) {
  Exchange& exchange = exchange_.emplace(std::move(plan));
  exchange.server = server;
  exchange.before = Sample();
  called_ = world_.now();
  pings_ = 0;
  if (!exchange.plan.object.empty()) ledger_.OnRequest(exchange.plan.object);
  ApiClient::OnBytes on_bytes;
  if (exchange.plan.listen > Duration()) {
    on_bytes = [this](absl::string_view bytes) { OnBytes(bytes); };
  }
  if (on_bytes != nullptr || query_) {
    exchange.plan.request.timeout = kLongCallTimeout;
    ScheduleTick(kTick);
  }
  client_.Call(
      server, exchange.plan.request,
      [this](absl::StatusOr<ApiResponse> response) {
        OnResponse(std::move(response));
      },
      std::move(on_bytes));
}

void CheckedClient::OnBytes(absl::string_view bytes) {
  Exchange& exchange = *exchange_;
  exchange.after = Sample();
  if (exchange.response.status == 0)
    exchange.opened_at = exchange.after.applied;
  exchange.response.status = 200;
  exchange.complete = false;
  absl::StrAppend(&exchange.response.body, bytes);
  pings_ = 0;
}

void CheckedClient::OnResponse(absl::StatusOr<ApiResponse> response) {
  if (response.ok()) {
    response->body.insert(0, exchange_->response.body);
    exchange_->response = *std::move(response);
    exchange_->complete = true;
    exchange_->after = Sample();
  }
  Conclude();
}

void CheckedClient::Conclude() {
  Exchange& exchange = *exchange_;
  const int status = exchange.response.status;
  if (status == 0 || IsUnavailable(exchange.response)) return End(false);
  exchange.body = ParseJson(exchange.response.body);
  const CheckResult result = CheckResponse(exchange, history_, access_);
  if (!result.invariant.empty()) Report(result.invariant, result.detail);
  if (!exchange.plan.object.empty()) {
    ledger_.OnResponse(exchange.plan.object,
                       status < 300 ? exchange.Index() : 0);
  }
  if (exchange.plan.then != nullptr) exchange.plan.then(exchange);
  if (result.matched && exchange.Index() != 0 && wait_ > Duration()) {
    if (!query_) return Block(*result.matched);
    CheckEarlyReturn();
  }
  End(result.matched.has_value());
}

void CheckedClient::End(bool confirmed) {
  Cancel();
  std::exchange(done_, nullptr)(confirmed);
}

void CheckedClient::Block(const Expected& first) {
  query_ = BlockingQuery{exchange_->Index(), Fingerprint(first)};
  CallPlan plan = std::move(exchange_->plan);
  plan.AddQuery("index", query_->index);
  plan.AddQuery("wait", absl::StrCat(wait_.milliseconds(), "ms"));
  Send(exchange_->server, std::move(plan));
}

void CheckedClient::CheckEarlyReturn() {
  const Duration waited = exchange_->after.clock - exchange_->before.clock;
  if (exchange_->Index() != query_->index || waited >= wait_) return;
  // A server that shuts down ends all waits.
  const server::Server& server = *world_.node(exchange_->server).server();
  if (!server.Get<server::Events>().CheckServing().ok()) return;
  Report("api_blocking",
         absl::StrCat("the query returned the same index after only ",
                      waited.milliseconds(), " ms"));
}

void CheckedClient::ScheduleTick(Duration delay) {
  tick_ =
      world_.queue().Schedule(world_.now() + delay, kWorldOwner,
                              {EventKind::kClient, kWorld}, [this] { Tick(); });
}

void CheckedClient::Tick() {
  Exchange& exchange = *exchange_;
  ServerSample now = Sample();
  if (!IsSameRun(exchange.before, now)) return Conclude();
  exchange.after = std::move(now);
  const StateAt state(history_, exchange.after.applied);
  if (access_
          .Identify(exchange.plan.request.token, state, exchange.after.unix_ms)
          .status == Principal::Status::kExpired) {
    exchange.expired_at = std::min(exchange.expired_at, state.index());
  }
  if (!IsOverdue()) {
    pings_ = 0;
    const Duration limit = query_ ? kBlockMax : exchange.plan.listen;
    return world_.now() - called_ >= limit ? Conclude() : ScheduleTick(kTick);
  }
  if (pings_ == kPingsMax) {
    return Report(query_ ? "api_blocking" : exchange.plan.invariant,
                  absl::StrCat("the server has applied index ", state.index(),
                               " and responds to other requests, but withholds "
                               "the response that is due"));
  }
  pinger_.Call(exchange.server, {.target = "/v1/health"},
               [this](const absl::StatusOr<ApiResponse>& response) {
                 pings_ = response.ok() ? pings_ + 1 : 0;
                 // After a pause, a short wait may only just have started.
                 const Duration slack =
                     wait_ < kBlockMax ? wait_ / 4 : Duration();
                 ScheduleTick(PingInterval(world_.options()) + slack);
               });
}

// Only requests that need no leader are certain to have started waiting.
bool CheckedClient::IsOverdue() const {
  const Exchange& exchange = *exchange_;
  const CallPlan& plan = exchange.plan;
  if (!plan.request.local) return false;
  const Principal caller = Principal::Local();
  const StateAt state(history_, exchange.after.applied);
  const View view{exchange, caller, state, state, {&caller, 1}};
  if (!query_) return plan.is_behind != nullptr && plan.is_behind(view);
  return plan.stale && (exchange.after.clock - exchange.before.clock > wait_ ||
                        Fingerprint(plan.model(view)) != query_->fingerprint);
}

void CheckedClient::Report(absl::string_view invariant,
                           absl::string_view detail) {
  const ApiRequest& request = exchange_->plan.request;
  const std::string call = absl::StrCat(request.method, " ", request.target);
  Evidence evidence{track_, called_, std::nullopt,
                    absl::StrCat(call, " ", request.body.substr(0, 200))};
  if (exchange_->response.status != 0) evidence.until = world_.now();
  world_.findings().Report(
      invariant,
      absl::StrCat(call, " on node ", exchange_->server, ": ", detail),
      {std::move(evidence)});
}

}  // namespace jaco::sim::api
