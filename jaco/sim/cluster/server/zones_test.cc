// Tests zones and explicit nonvoters on simulated servers, and their checker.

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/cluster/membership/own_zone.h"
#include "jaco/ops/overview/overview.h"
#include "jaco/ops/redis/bootstrap_api.h"
#include "jaco/sim/cluster/members/voter_spread.h"
#include "jaco/sim/cluster/members/zone_workload.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/cluster/server/testing/bootstrap_cluster.h"
#include "jaco/sim/cluster/server/testing/joining_cluster.h"

namespace jaco::server {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Not;

// Returns the numbers of the voters, as in "135".
std::string VoterNumbers(const Server& server) {
  std::string numbers;
  for (const raft::NodeId id : server.raft()->configuration().voters)
    numbers += server.state().nodes().at(id.value()).name().back();
  std::ranges::sort(numbers);
  return numbers;
}

class ZonesTest : public TokenJoinTest {
 protected:
  void Adjust(NodeNumber node, ServerOptions* options) override {
    TokenJoinTest::Adjust(node, options);
    if (node <= zones_.size()) options->zone = zones_.substr(node - 1, 1);
    options->non_voter = nonvoters_.contains(node);
  }

  void Admit(const std::string& peer, const std::string& fingerprint,
             const std::string& token, AdmitRequest request,
             Reply<AdmitResponse> reply) override {
    if (knows_zones_ || request.zone.empty()) {
      return TokenJoinTest::Admit(peer, fingerprint, token, std::move(request),
                                  std::move(reply));
    }
    reply(MakeError(ErrorCode::kValidationFailed, "unknown field \"zone\""));
  }

  absl::Status Init() {
    auto result = std::make_shared<absl::Status>();
    Start(1);
    At(1).Get<ClusterApi>().Init(
        {}, {}, [result](const auto& made) { *result = made.status(); });
    Run(Seconds(2));
    return *result;
  }
  std::string Add(NodeNumber node) {
    Start(node);
    return Join(node, 1, NewJoinToken());
  }
  void Form(NodeNumber servers) {
    ASSERT_TRUE(Init().ok());
    for (NodeNumber node = 2; node <= servers; ++node)
      ASSERT_EQ(Add(node), "ok");
    Run(Seconds(3));
  }
  void Restart(NodeNumber node) {
    PowerLoss(node);
    Start(node);
    Run(Seconds(8));
  }
  std::string Voters() { return VoterNumbers(At(Leader())); }
  std::vector<std::string> Doctor() {
    auto codes = std::make_shared<std::vector<std::string>>();
    At(Leader()).Get<Overview>().Look([codes](const auto& view) {
      for (const Problem& one : ProblemsOf(*view)) codes->push_back(one.code);
    });
    Run(Seconds(2));
    return *codes;
  }
  BootstrapStatus Bootstrap(NodeNumber node, BootstrapRequest request) {
    request.username = "admin";
    request.password = "secret";
    auto& api = At(node).Get<BootstrapApi>();
    EXPECT_TRUE(api.Begin(Caller::Local(), std::move(request)).ok());
    Run(Seconds(4));
    auto status = std::make_shared<BootstrapStatus>();
    api.Report([status](const auto& report) { *status = report->status; });
    Run(Milliseconds(10));
    return *status;
  }

  std::string zones_;  // One letter for each server.
  std::set<NodeNumber> nonvoters_;
  bool knows_zones_ = true;
};

TEST_F(ZonesTest, AZoneFailsAndReturns) {
  zones_ = "aaAbc";
  Form(5);
  EXPECT_EQ(Voters(), "145");
  EXPECT_THAT(Doctor(), ElementsAre("zones"));
  for (const NodeNumber node : {1, 2, 3}) PowerLoss(node);
  Run(Seconds(5));
  Issue(1);
  EXPECT_EQ(acknowledged_.size(), 1);
  EXPECT_THAT(Doctor(), Contains("zone_loss"));
  for (const NodeNumber node : {1, 2, 3}) Start(node);
  Run(Seconds(5));
  PowerLoss(5);
  Run(Seconds(5));
  EXPECT_EQ(Voters(), "12345");
  Start(5);
  Run(Seconds(5));
  EXPECT_THAT(Voters(), ::testing::MatchesRegex("[123]45"));
}

TEST_F(ZonesTest, ANewZoneTakesEffectAfterARestart) {
  zones_ = "aaab";
  Form(4);
  zones_ = "aacb";
  Restart(3);
  EXPECT_EQ(Voters(), "134");
}

TEST_F(ZonesTest, ANonvoterIsNeverPromotedAfterItJoins) {
  // These rules promote a member before its first periodic announcement.
  tune_ = [](ServerOptions& options) { options.etcd_membership = true; };
  nonvoters_ = {3};
  Form(2);
  Start(3);
  const auto outcome = std::make_shared<std::string>();
  BeginJoin(3, 1, NewJoinToken(), outcome);
  for (int i = 0; i < 3000; ++i) {
    Run(Milliseconds(1));
    ASSERT_EQ(Voters(), "1");
  }
  EXPECT_EQ(*outcome, "ok");
  EXPECT_EQ(Add(4), "ok");
  EXPECT_EQ(Voters(), "124");
}

TEST_F(ZonesTest, TheLastVoterKeepsItsVoteUntilAnotherCanTakeIt) {
  nonvoters_ = {2};
  Form(2);
  auto removed = std::make_shared<absl::Status>();
  At(1).Get<LeaveApi>().Remove(
      {}, {.node_name = "n1"},
      [removed](const auto& response) { *removed = response.status(); });
  Run(Seconds(8));
  EXPECT_EQ(CodeOf(*removed), ErrorCode::kConflict);
  nonvoters_ = {1, 2};
  Restart(1);
  EXPECT_EQ(Voters(), "1");
  EXPECT_THAT(Doctor(), Contains("nonvoter_votes"));
  nonvoters_ = {1};
  Restart(2);
  EXPECT_EQ(Voters(), "2");
}

TEST_F(ZonesTest, ALeaderThatMustNotVoteStepsDown) {
  // Raft's priorities do not help if all are the lowest.
  tune_ = [](ServerOptions& options) { options.raft.priority = 0; };
  nonvoters_ = {2, 3, 4};
  Form(4);
  nonvoters_ = {1, 2, 3, 4};
  Restart(1);
  nonvoters_ = {1};
  for (const NodeNumber node : {2, 3, 4}) PowerLoss(node);
  for (const NodeNumber node : {2, 3, 4}) Start(node);
  Run(Seconds(15));
  EXPECT_EQ(Voters(), "234");
}

TEST_F(ZonesTest, ANonvoterCannotCreateACluster) {
  nonvoters_ = {1};
  EXPECT_EQ(CodeOf(Init()), ErrorCode::kConfigMismatch);
}

TEST_F(ZonesTest, SettingsWaitForTheLastOldServer) {
  zones_ = "abcd";
  nonvoters_ = {4};
  levels_[1] = 9;
  knows_zones_ = false;
  Form(3);
  EXPECT_EQ(Add(4), "config_mismatch");
  knows_zones_ = true;
  EXPECT_EQ(Join(4, 1, NewJoinToken()), "config_mismatch");
  EXPECT_THAT(Doctor(), Contains("zone_pending"));
  for (const auto& [id, row] : At(1).state().nodes()) EXPECT_EQ(row.zone(), "");
  levels_.clear();
  Restart(1);
  EXPECT_THAT(Doctor(), ElementsAre("zones"));
  EXPECT_EQ(Join(4, 1, NewJoinToken()), "ok");
}

TEST_F(ZonesTest, ARackAwareClusterRequiresARackId) {
  zones_ = "a";
  for (const NodeNumber node : {1, 2, 3}) Start(node);
  EXPECT_EQ(Bootstrap(1, {.rack_id = "b"}).error_code, "node_config_mismatch");
  EXPECT_EQ(Bootstrap(2, {.rack_aware = true}).error_code, "rack_id_required");
  EXPECT_EQ(Bootstrap(1, {.rack_aware = true}).error_code, "");
  BootstrapRequest join{.action = BootstrapAction::kJoin, .nodes = {"1"}};
  EXPECT_THAT(Bootstrap(2, join).current_rack_ids, ElementsAre("a"));
  join.rack_id = "Rack-2";
  EXPECT_EQ(Bootstrap(2, join).state, BootstrapState::kCompleted);
  PowerLoss(2);
  EXPECT_EQ(LoadRackId(*files_[2], "/data").value_or(""), "rack-2");
  join.rack_id.clear();
  const BootstrapStatus refused = Bootstrap(3, join);
  EXPECT_EQ(refused.error_code, "rack_id_required");
  EXPECT_THAT(refused.current_rack_ids, ElementsAre("a", "rack-2"));
}

TEST_F(ZonesTest, RackIdsAloneDoNotMakeAClusterRackAware) {
  Start(1);
  EXPECT_EQ(Bootstrap(1, {.rack_id = "a"}).state, BootstrapState::kCompleted);
  EXPECT_EQ(Add(2), "ok");
  EXPECT_THAT(Doctor(), Contains("zone_missing"));
  EXPECT_THAT(Doctor(), Not(Contains("zones")));
}

class NonvoterBootstrapTest : public BootstrapCluster {
 protected:
  void Adjust(NodeNumber node, ServerOptions* options) override {
    BootstrapCluster::Adjust(node, options);
    options->non_voter = node == 1;
  }
};

TEST_F(NonvoterBootstrapTest, ANonvoterDoesNotCountTowardBootstrapExpect) {
  for (const NodeNumber node : {1, 2, 3}) Start(node);
  Run(Seconds(20));
  EXPECT_EQ(Members(), 0);
  Start(4);
  Run(Seconds(20));
  ASSERT_EQ(Members(), 4) << AllProgress();
  EXPECT_EQ(VoterNumbers(At(Leader())), "234");
}

TEST(VoterSpreadTest, ReportsEachDefect) {
  const auto defect = [](absl::string_view zones, absl::string_view roles) {
    std::vector<sim::ZoneMember> members;
    members.reserve(zones.size());
    for (size_t i = 0; i < zones.size(); ++i) {
      members.push_back(
          {{std::string(1, zones[i]), roles[i] == '!'}, roles[i] != '.'});
    }
    return sim::SpreadDefect(members);
  };
  EXPECT_EQ(defect("aaabc", "v..vv"), "");
  EXPECT_EQ(defect("aaabc", "vvvvv"),
            "the voters are in the zones aaabc, but could be in abc");
  EXPECT_NE(defect("aabbc", "v.v.v"), "");
  EXPECT_EQ(defect("abc", "vv!"), "an explicit nonvoter votes");
}

TEST(VoterSpreadTest, ReportsThePromotionOfANonvoter) {
  sim::Trace trace(nullptr);
  sim::World world(/*seed=*/1, {.servers = 7, .voter_policy = true, .zones = 3},
                   trace);
  sim::ZoneWorkload workload(world, {});
  const auto run_until = [&](Duration time) {
    while (world.now() < Instant() + time && world.Step())
      workload.AfterEvent();
  };
  run_until(Seconds(10));
  ASSERT_EQ(sim::SpreadDefectOf(world), "");
  Server& leader = *world.node(world.Leader()).server();
  raft::Configuration all = leader.raft()->configuration();
  all.voters = all.Members();
  all.learners.clear();
  leader.ChangeConfiguration(all, [](const absl::Status&) {});
  run_until(Seconds(11));
  EXPECT_EQ(world.findings().first().value_or(sim::Violation()).invariant,
            "voter_spread");
}

TEST(VoterSpreadTest, WorldsWithZonesPass) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    const sim::RunResult result = sim::Run(seed,
                                           {.servers = 5,
                                            .voter_policy = true,
                                            .zones = 3,
                                            .clients = 1,
                                            .fault_time = Seconds(5)},
                                           nullptr);
    EXPECT_EQ(result.violation.value_or(sim::Violation()).detail, "") << seed;
  }
}

}  // namespace
}  // namespace jaco::server
