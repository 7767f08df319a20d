#include "jaco/sim/cluster/api/api_workload.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "jaco/app/server.h"
#include "jaco/app/server_app.h"
#include "jaco/app/state_resources.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/feature.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/acl_calls.h"
#include "jaco/sim/cluster/api/calls/acl_reads.h"
#include "jaco/sim/cluster/api/calls/cluster_reads.h"
#include "jaco/sim/cluster/api/calls/event_calls.h"
#include "jaco/sim/cluster/api/calls/job_reads.h"
#include "jaco/sim/cluster/api/calls/log_reads.h"
#include "jaco/sim/cluster/api/calls/metric_reads.h"
#include "jaco/sim/cluster/api/calls/probe_calls.h"
#include "jaco/sim/cluster/api/calls/role_calls.h"
#include "jaco/sim/cluster/api/calls/service_reads.h"
#include "jaco/sim/cluster/api/calls/session_calls.h"
#include "jaco/sim/cluster/api/calls/variable_calls.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/checked_client.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/row_rules.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/members/token_history.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {
namespace {

// Adds parameters whose values must have no effect on a read.
void AddDefaultParameters(bool blocks, Prng& prng, CallPlan& plan) {
  constexpr std::pair<absl::string_view, absl::string_view> kDefaults[] = {
      {"namespace", "default"}, {"namespace", "*"}, {"namespace", ""},
      {"region", "any"},        {"region", ""},     {"filter", ""},
      {"prefix", ""},           {"next_token", ""}, {"per_page", "0"},
      {"index", "0"},           {"index", ""},      {"wait", "1m"}};
  while (prng.Chance(1, 3)) {
    const auto [name, value] = Pick(prng, kDefaults);
    if (blocks && (name == "index" || name == "wait")) continue;
    if (!absl::StrContains(plan.request.target, absl::StrCat(name, "="))) {
      plan.AddQuery(name, value);
      if (value == "*") plan.name_space = "*";
    }
  }
}

class ApiWorkload final : public ClusterWorkload {
 public:
  ApiWorkload(World& world, const std::vector<Operation>& operations,
              TokenHistory& tokens)
      : world_(world),
        owner_(world.queue().NewOwner()),
        tokens_(tokens),
        calls_(operations, ClusterClientKinds(world.options()).api),
        watches_(operations, ClusterClientKinds(world.options()).api_watchers),
        prng_(MakeStream(world.seed(), Stream::kHttpApi, 1)),
        with_locks_(prng_.Chance(1, 2)),
        recent_secrets_(uint64_t{2} << prng_.Below(3)),
        acl_(access_, tokens) {
    replica_.OnChange("", [this](raft::LogIndex index,
                                 absl::Span<const fsm::RowChange> changes) {
      history_.Record(index.value(), changes);
    });
    for (OperationQueue* queue : {&calls_, &watches_}) {
      for (uint32_t i = 0; i < queue->clients(); ++i) {
        ScheduleNext(AddClient(absl::StrCat(
                         queue == &calls_ ? "api " : "api watcher ", i)),
                     *queue, i);
      }
    }
  }

  ~ApiWorkload() override { world_.queue().CancelAll(owner_); }

  void AfterEvent() override {
    if (recovered_) return;
    const CommittedLog& log = world_.checkers().committed();
    while (replica_.applied() < log.last())
      Apply(*log.At(replica_.applied().Next()).entry);
    for (CheckedClient& client : clients_) client.AfterEvent();
    if (!ledger_.violation().empty()) {
      world_.findings().Report("api_refused", ledger_.violation());
    }
  }

  void Finish() override {
    world_.queue().CancelAll(owner_);
    for (CheckedClient& client : clients_) client.Cancel();
  }

  // During faults, a server error proves nothing. Now requests must succeed.
  bool Recover(Runner& runner) override {
    CheckedClient& client = AddClient("api final");
    if (prng_.Chance(1, 2) && !RotateAtRest(runner, client)) return false;
    std::vector<CallPlan> plans = {DrawAclRead(Now(), prng_),
                                   DrawAuditRead(Now(), prng_)};
    for (const auto* row : Now().All<fsm::Variable>(kOwnVariablePrefix)) {
      plans.push_back(variables_.Read(row->path()));
    }
    for (const CallPlan& plan : plans) {
      if (!Confirm(runner, client, plan)) return false;
    }
    // A lock with the default TTL and delay lasts longest.
    recovered_ = runner.RunUntil(
        Deadline() + Seconds(40), "the locks of variables expire", [this] {
          return replica_.Get<fsm::VariableState>().locks().rows().empty();
        });
    return recovered_;
  }

 private:
  StateAt Now() const { return {history_, replica_.applied().value()}; }
  Instant Deadline() const {
    return world_.now() + world_.options().liveness_time * 2 + Seconds(20);
  }

  CheckedClient& AddClient(const std::string& track) {
    return clients_.emplace_back(world_, track, history_, access_, ledger_);
  }

  void Apply(const raft::Entry& entry) {
    if (entry.kind != raft::EntryKind::kCommand ||
        !replica_.Apply(entry.id.index, entry.data).ok()) {
      replica_.AdvanceTo(entry.id.index);
    }
    replica_.DiscardRowEdits();
    ledger_.OnCommit(entry.id.index.value());
    CheckRows(entry);
    for (const RowVersion* change :
         history_.ChangesAt(entry.id.index.value())) {
      const auto* const token = change->As<fsm::Token>();
      if (token != nullptr && token->revoked_at_unix_ms() != 0 &&
          token->identity().starts_with(kOwnAclPrefix)) {
        tokens_.OnOtherRevoked();
      }
    }
  }

  void CheckRows(const raft::Entry& entry) {
    fsm::Command command;
    if (history_.ChangesAt(entry.id.index.value()).empty() ||
        !command.ParseFromString(entry.data))
      return;
    const std::string why = WrongRowChange(Now(), command.time_unix_ms());
    if (why.empty()) return;
    world_.findings().Report(
        "api_write",
        absl::StrCat("at index ", entry.id.index.value(), ", ", why));
  }

  // Repeats the call until it gets the predicted response.
  bool Confirm(Runner& runner, CheckedClient& client, CallPlan plan) {
    plan.request.timeout = Seconds(3);
    confirmed_ = false;
    Retry(client, plan);
    return runner.RunUntil(Deadline(),
                           "a server responds to " + plan.request.target,
                           [this] { return confirmed_; });
  }

  // Checks that a rotation finishes although no client writes any more. A few
  // runs have more variables than one command re-encrypts.
  bool RotateAtRest(Runner& runner, CheckedClient& client) {
    // A server that left the configuration before it announced its version
    // keeps the cluster at a feature level without variables.
    if (!replica_.Has(fsm::Feature::kVariables)) return true;
    const int count = prng_.Chance(1, 24) ? 260 : 1;
    for (int i = 0; i < count; ++i) {
      CallPlan plan("PUT /v1/var/{}", absl::StrCat("rest/", i));
      plan.request.body = R"({"Items":{"a":""}})";
      plan.Expect(200);
      if (!Confirm(runner, client, plan)) return false;
    }
    return Confirm(runner, client, VariableCalls::Rotate()) &&
           runner.RunUntil(
               Deadline(), "one key encrypts all variables", [this] {
                 return replica_.Get<fsm::VariableState>().keys().size() == 1;
               });
  }

  void ScheduleNext(CheckedClient& client, OperationQueue& queue,
                    uint32_t number) {
    const Operation* const next = queue.Next(number, world_.now());
    if (next == nullptr) return;
    const auto again = [this, &client, &queue, number](bool) {
      ScheduleNext(client, queue, number);
    };
    world_.queue().Schedule(
        next->at, owner_, {EventKind::kClient, kWorld},
        [this, &client, next, again] { Start(client, *next, again); });
  }

  void Retry(CheckedClient& client, const CallPlan& plan) {
    client.Call(DrawServer(prng_), plan, [this, &client, plan](bool confirmed) {
      confirmed_ = confirmed;
      if (confirmed) return;
      world_.queue().Schedule(world_.now() + Milliseconds(100), owner_,
                              {EventKind::kClient, kWorld},
                              [this, &client, plan] { Retry(client, plan); });
    });
  }

  // Prefers members that know a leader, because most other calls fail.
  NodeNumber DrawServer(Prng& prng) {
    for (int attempt = 0;; ++attempt) {
      const auto number =
          static_cast<NodeNumber>(prng.Between(1, world_.servers()));
      const server::Server* const server = world_.node(number).server();
      if (attempt == 3 ||
          (server != nullptr && server->raft() != nullptr &&
           server->lifecycle() == server::Lifecycle::kMember &&
           (server->raft()->leader() != raft::kNoNode || prng.Chance(1, 3)))) {
        return number;
      }
    }
  }

  // Returns the member on which a read that is wrongly stale shows most.
  NodeNumber LaggingServer() {
    std::pair<uint64_t, NodeNumber> slowest(UINT64_MAX, 1);
    for (NodeNumber i = 1; i <= world_.servers(); ++i) {
      const server::Server* const server = world_.node(i).server();
      if (server != nullptr &&
          server->lifecycle() == server::Lifecycle::kMember &&
          server->HasCaughtUp()) {
        slowest = std::min(slowest, {server->state().applied().value(), i});
      }
    }
    return slowest.second;
  }

  // Prefers recent secrets, which other clients are using and changing.
  std::string DrawSecret(Prng& prng) const {
    const std::vector<std::string>& secrets = access_.secrets();
    if (secrets.empty() || prng.Chance(1, 20))
      return OneOf(prng, {"", "unknown"});
    if (prng.Chance(1, 4)) return Pick(prng, secrets);
    return secrets[secrets.size() - 1 -
                   prng.Below(
                       std::min<uint64_t>(secrets.size(), recent_secrets_))];
  }

  void Start(CheckedClient& client, const Operation& operation,
             CheckedClient::Done done) {
    Prng prng(operation.draw);
    absl::string_view what = operation.what;
    const bool blocks = absl::ConsumeSuffix(&what, "-wait");
    const NodeNumber server =
        !blocks && prng.Chance(1, 8) ? LaggingServer() : DrawServer(prng);
    const std::string secret = DrawSecret(prng);
    CallPlan plan = DrawPlan(what, server, secret, prng);
    // Most tokens lack most permissions, so many calls use the socket.
    const bool local = plan.rule->probe_status != 0 &&
                       prng.Chance(what == "api-probe" ? 1 : 5, 10);
    if (plan.request.local && !plan.misses_route && !local) {
      plan.request.local = false;
      plan.request.token = secret;
      plan.request.as_nomad = !secret.empty() && prng.Chance(1, 2);
    }
    if (plan.request.method == "PUT" && plan.rule->AcceptsPost() &&
        prng.Chance(1, 2)) {
      plan.request.method = "POST";
    }
    if (plan.can_block) {
      plan.SetStale(prng.Chance(blocks ? 3 : 1, 4), prng);
      AddDefaultParameters(blocks, prng, plan);
    }
    if (!blocks) return client.Call(server, std::move(plan), std::move(done));
    const Duration wait = prng.Chance(1, 4) ? Milliseconds(200) : Seconds(10);
    client.CallAndBlock(server, std::move(plan), wait, std::move(done));
  }

  CallPlan DrawPlan(absl::string_view what, NodeNumber server,
                    const std::string& secret, Prng& prng) {
    const SwarmOptions& options = world_.options();
    // RocksDB salts its files, so their sizes must not reach a byte stream.
    const bool with_sizes = !options.rocksdb || !options.client_streams;
    const StateAt now = Now();
    if (what == "api-policy") return acl_.DrawPolicyChange(prng);
    if (what == "api-issue") {
      const auto* const app = world_.node(server).app();
      return acl_.DrawIssue(
          now, app == nullptr ? 0 : absl::ToUnixMillis(app->Now()), prng);
    }
    if (what == "api-token") return acl_.DrawTokenChange(now, prng);
    if (what == "api-user") return acl_.DrawUserCall(prng);
    if (what == "api-role") return DrawRoleCall(now, prng);
    if (what == "api-session") return sessions_.Draw(prng);
    if (what == "api-acl") return DrawAclRead(now, prng);
    if (what == "api-audit") return DrawAuditRead(now, prng);
    if (what == "api-var-write")
      return variables_.DrawWrite(now, with_locks_, prng);
    if (what == "api-var") return variables_.DrawRead(prng);
    if (what == "api-keyring") return VariableCalls::DrawKeyCall(now, prng);
    if (what == "api-jobs") return DrawJobRead(now, prng);
    if (what == "api-services") return DrawServiceRead(now, prng);
    if (what == "api-events") {
      const auto* const target = world_.node(server).server();
      return DrawEventStream(
          now, target == nullptr ? 0 : target->state().taken_at().value(),
          prng);
    }
    if (what == "api-task-log") return DrawTaskLog(now, prng);
    if (what == "api-server-log") return DrawServerLog(prng);
    if (what == "api-cluster") return DrawClusterRead(with_sizes, prng);
    if (what == "api-metrics" && with_sizes) return metrics_.Draw(server, prng);
    if (what == "api-key" && options.keys) return ReadMissingKey();
    if (what == "api-invalid" && prng.Chance(1, 4))
      return DrawDoomedWrite(prng);
    if (what == "api-invalid") return DrawBadRequest(prng);
    return DrawProbe(access_.Identify(secret, now, /*unix_ms=*/0),
                     access_.IsNeverPrivileged(secret), with_sizes, prng);
  }

  World& world_;
  const EventOwner owner_;
  TokenHistory& tokens_;
  OperationQueue calls_;
  OperationQueue watches_;
  Prng prng_;
  const bool with_locks_;
  const uint64_t recent_secrets_;
  // Applies the committed log, and supplies the rows of `history_`.
  fsm::ClusterState replica_ = fsm::NewClusterState(kStateLimits);
  StateHistory history_;
  ChangeLedger ledger_{history_};
  AccessModel access_;
  AclCalls acl_;
  SessionCalls sessions_{access_};
  VariableCalls variables_;
  MetricReads metrics_;
  std::deque<CheckedClient> clients_;
  bool confirmed_ = false;
  bool recovered_ = false;
};

}  // namespace

std::unique_ptr<ClusterWorkload> NewApiWorkload(
    World& world, const std::vector<Operation>& operations,
    TokenHistory& tokens) {
  return std::make_unique<ApiWorkload>(world, operations, tokens);
}

}  // namespace jaco::sim::api
