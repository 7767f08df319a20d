#include "jaco/sim/cluster/api/response_checker.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server_routes.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/crypto/token.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/cluster_reads.h"
#include "jaco/sim/cluster/api/calls/event_calls.h"
#include "jaco/sim/cluster/api/calls/job_reads.h"
#include "jaco/sim/cluster/api/calls/metric_reads.h"
#include "jaco/sim/cluster/api/calls/probe_calls.h"
#include "jaco/sim/cluster/api/calls/variable_calls.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/route_rules.h"
#include "jaco/sim/cluster/api/row_rules.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {
namespace {

TEST(RouteRulesTest, TheModelKnowsExactlyTheRoutesOfTheServer) {
  std::set<std::string> served;
  for (const net::RouteList& list : net::ServerRoutes().lists()) {
    for (const net::Route& route : list.routes) {
      std::string path(route.path);
      const size_t open = path.find('{');
      if (open != std::string::npos)
        path.erase(open + 1, path.find('}') - open - 1);
      served.insert(absl::StrCat(route.method, " ", path));
    }
  }
  for (const RouteRule& rule : AllRouteRules()) {
    EXPECT_EQ(served.erase(std::string(rule.route)), 1) << rule.route;
    if (!rule.AcceptsPost()) continue;
    EXPECT_EQ(served.erase(absl::StrCat("POST ", rule.path())), 1)
        << rule.route;
  }
  EXPECT_EQ(served, std::set<std::string>()) << "add these to route_rules.cc";
}

TEST(JsonPatternTest, NamesTheFirstDifference) {
  const json::value actual = ParseJson(R"({"a":[1,2],"b":"x"})");
  EXPECT_EQ(Mismatch(ParseJson(R"({"a":"$any","c":null})"), actual), "");
  EXPECT_EQ(Mismatch(ParseJson(R"({"a":[1,3]})"), actual),
            ".a[1] is 2, expected 3");
  EXPECT_EQ(Mismatch(Closed(json::object{{"a", kAny}}), actual),
            ".b should be absent");
  EXPECT_EQ(Mismatch(InRange(1, 2), 2), "");
  EXPECT_NE(Mismatch(InRange(1, 2), 3), "");
}

// The log has a token at index 1, its policy at 2, a variable at 3, a change of
// that variable at 4, and the token's revocation at 5.
class ResponseCheckerTest : public ::testing::Test {
 protected:
  ResponseCheckerTest() {
    fsm::Token token;
    token.set_identity("acl1");
    token.set_hash(server::HashToken("secret"));
    token.mutable_scope()->add_policies("acl-a");
    access_.AddSecret("secret", token);
    Put(1, token);
    PolicySpec spec;
    spec.namespaces["*"].policy = "write";
    spec.namespaces["default"].paths["api/*"].insert("read");
    spec.namespaces["default"].paths["api/b"].insert("deny");
    fsm::Policy policy;
    policy.set_name("acl-a");
    policy.set_source("rules");
    access_.AddPolicy("rules", spec);
    Put(2, policy);
    Put(3, VariableAt(3));
    Put(4, VariableAt(4));
    token.set_revoked_at_unix_ms(1);
    Put(5, token);
  }

  static fsm::Variable VariableAt(uint64_t index) {
    fsm::Variable variable;
    variable.set_path("api/a");
    variable.set_modify_index(index);
    return variable;
  }

  static std::string VariableJson(uint64_t index, absl::string_view more = "") {
    return absl::StrCat(
        R"({"Namespace":"default","Path":"api/a","CreateIndex":0,)",
        R"("CreateTime":0,"ModifyTime":0,"ModifyIndex":)", index, more, "}");
  }

  static ApiResponse ReadAt(uint64_t index) {
    return {200,
            {{"x-nomad-index", absl::StrCat(index)}},
            VariableJson(index, R"(,"Items":{})")};
  }

  static std::string EventAt(uint64_t index) {
    return absl::StrCat(R"({"Index":)", index,
                        R"(,"Events":[{"Topic":"Variable","Key":"api/a",)",
                        R"("Type":"VariableUpdated","Index":)", index,
                        R"(,"Payload":{"Variable":)", VariableJson(index),
                        "}}]}\n");
  }

  template <typename Row>
  void Put(uint64_t index, const Row& row) {
    history_.Record(
        index, {fsm::RowChange{
                   nullptr, std::make_shared<fsm::SharedRow::element_type>(
                                fsm::RowKey(row), row.SerializeAsString())}});
  }

  // Returns the invariant that a call from index `low` to `high` violates.
  absl::string_view Violated(CallPlan plan, uint64_t low, uint64_t high,
                             ApiResponse response) {
    Exchange exchange(std::move(plan));
    exchange.before.member = exchange.before.caught_up = true;
    exchange.before.committed = exchange.before.applied = low;
    exchange.after = exchange.before;
    exchange.after.committed = exchange.after.applied = high;
    exchange.body = ParseJson(response.body);
    exchange.response = std::move(response);
    return CheckResponse(exchange, history_, access_).invariant;
  }

  StateHistory history_;
  AccessModel access_;
  VariableCalls variables_;
  Prng prng_{1};
};

TEST_F(ResponseCheckerTest, AnUnusedEncryptionKeyMustGo) {
  for (const uint64_t index : {6, 7}) {
    fsm::VariableKey key;
    key.set_create_index(index);
    Put(index, key);
    EXPECT_EQ(WrongRowChange({history_, index}, 0).empty(), index == 6);
  }
}

TEST_F(ResponseCheckerTest, AVariableHasTheTimeOfItsEntry) {
  EXPECT_EQ(WrongRowChange({history_, 4}, 0), "");
  EXPECT_NE(WrongRowChange({history_, 4}, 1), "");
}

TEST_F(ResponseCheckerTest, ARevokedTokenStaysFor90Days) {
  fsm::Token token;
  token.set_identity("acl1");
  history_.Record(
      6, {fsm::RowChange{std::make_shared<fsm::SharedRow::element_type>(
                             fsm::RowKey(token), ""),
                         nullptr}});
  constexpr int64_t kDayMs = 86'400'000;
  EXPECT_NE(WrongRowChange({history_, 6}, 89 * kDayMs), "");
  EXPECT_EQ(WrongRowChange({history_, 6}, 91 * kDayMs), "");
}

TEST_F(ResponseCheckerTest, NomadsNodeListChecksTheTokenAgain) {
  fsm::Token token;
  token.set_identity("acl2");
  token.set_hash(server::HashToken("operator"));
  access_.AddSecret("operator", token);
  Put(6, token);
  token.set_revoked_at_unix_ms(1);
  Put(7, token);
  const auto refused = [this](bool as_nomad, uint64_t low) {
    CallPlan plan("GET /v1/nodes");
    plan.Expect(200, kAny);
    plan.request.local = false;
    plan.request.token = "operator";
    plan.request.as_nomad = as_nomad;
    return Violated(std::move(plan), low, 7,
                    {403, {}, R"("ACL token not found")"});
  };
  EXPECT_EQ(refused(true, 6), "");
  EXPECT_EQ(refused(true, 7), "api_access");
  EXPECT_EQ(refused(false, 6), "api_access");
}

TEST_F(ResponseCheckerTest, TheMostSpecificPatternApplies) {
  const Principal caller = access_.Identify("secret", {history_, 2}, 0);
  EXPECT_FALSE(caller.Has("read-job"));
  EXPECT_TRUE(caller.MayUse("list", "api/a"));
  EXPECT_FALSE(caller.MayUse("write", "api/a"));
  EXPECT_FALSE(caller.MayUse("read", "api/b"));
}

TEST_F(ResponseCheckerTest, AReadMustShowAStateFromDuringTheCall) {
  const CallPlan plan = variables_.Read("api/a");
  EXPECT_EQ(Violated(plan, 3, 5, ReadAt(3)), "");
  EXPECT_EQ(Violated(plan, 4, 5, ReadAt(3)), "api_read");
  EXPECT_EQ(Violated(plan, 4, 5, {500, {}, "No cluster leader"}), "");
}

TEST_F(ResponseCheckerTest, AccessMustFollowTheTokenAndItsPolicies) {
  CallPlan plan = variables_.Read("api/a");
  plan.request.local = false;
  plan.request.token = "secret";
  EXPECT_EQ(Violated(plan, 4, 5, ReadAt(4)), "");
  EXPECT_EQ(Violated(plan, 5, 5, ReadAt(4)), "api_access");
  EXPECT_EQ(Violated(plan, 1, 4, {403, {}, "Permission denied"}), "");
  EXPECT_EQ(Violated(plan, 2, 4, {403, {}, "Permission denied"}), "api_access");
}

TEST_F(ResponseCheckerTest, EventsMustArriveOnceAndInOrder) {
  const CallPlan plan = Subscribe({{{"Variable", "api/*"}}, 1});
  EXPECT_EQ(Violated(plan, 5, 5, {200, {}, EventAt(3) + EventAt(4)}), "");
  for (const std::string& body :
       {EventAt(4), EventAt(2), EventAt(3) + EventAt(3)}) {
    EXPECT_EQ(Violated(plan, 5, 5, {200, {}, body}), "api_events");
  }
}

TEST_F(ResponseCheckerTest, AnEmptySuccessSatisfiesNoModel) {
  const ApiResponse empty{200, {{"x-nomad-index", "5"}}, "{}"};
  MetricReads metrics;
  for (int i = 0; i < 50; ++i) {
    EXPECT_EQ(
        Violated(variables_.DrawWrite({history_, 4}, true, prng_), 4, 5, empty),
        "api_write");
    EXPECT_EQ(Violated(DrawJobRead({history_, 4}, prng_), 4, 5, empty),
              "api_read");
    // As in Nomad, forcing an unknown server to leave succeeds.
    const CallPlan bad = DrawBadRequest(prng_);
    const bool succeeds =
        bad.request.target == "/v1/agent/force-leave?node=missing.global";
    EXPECT_EQ(Violated(bad, 4, 5, empty), succeeds ? "" : "api_errors");
    EXPECT_EQ(Violated(DrawClusterRead(true, prng_), 4, 5, empty),
              "api_status");
    EXPECT_EQ(Violated(metrics.Draw(1, prng_), 4, 5, empty), "api_status");
  }
}

TEST_F(ResponseCheckerTest, ReencryptionMustNotUndoAWrite) {
  ChangeLedger ledger(history_);
  Put(6, VariableAt(4));
  ledger.OnCommit(6);
  EXPECT_EQ(ledger.violation(), "");
  Put(7, VariableAt(3));
  ledger.OnCommit(7);
  EXPECT_NE(ledger.violation(), "");
}

TEST_F(ResponseCheckerTest, ARefusedWriteMustChangeNothing) {
  ChangeLedger ledger(history_);
  const std::string object = ChangeLedger::VariableObject("api/a");
  ledger.OnRequest(object);
  ledger.OnCommit(3);
  ledger.OnResponse(object, 3);
  ledger.OnRequest(object);
  ledger.OnResponse(object, 0);
  EXPECT_EQ(ledger.violation(), "");
  ledger.OnCommit(4);
  EXPECT_NE(ledger.violation(), "");
}

}  // namespace

}  // namespace jaco::sim::api
