// Tests the commands for nodes and individual allocations.

#include <deque>
#include <string>

#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::jobs::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

constexpr char kDrain[] = "PUT /v1/node/n2/drain";
constexpr char kResources[] =
    "'AllocatedResources':{'Tasks':{'t':{'Cpu':{'CpuShares':100},'Memory':{"
    "'MemoryMB':300}}},'Shared':{'Ports':[{'Label':'http','Value':20001,"
    "'HostIP':'::1'}]}}";

class HostCommandsTest : public cmd::JobCliTest {
 protected:
  HostCommandsTest() {
    On(kHosts, {List({Host(2), Host(1)})});
    On(kDrain, {"{}"});
    On("GET /v1/allocations?task_states=false&prefix=ab",
       {"[{'ID':'ab1','Name':'one'},{'ID':'ab2','Name':'two'}]"});
    On("GET /v1/allocation/ab1", {Alloc("ab1", 0, 1, "running", kResources)});
  }
};

TEST_F(HostCommandsTest, TheLoadIsThatOfUnfinishedAllocations) {
  On("GET /v1/allocations?resources=true&task_states=false&namespace=%2A",
     {List({Alloc("a", 0, 2, "running", kResources),
            Alloc("b", 1, 2, "pending", kResources),
            Alloc("c", 2, 1, "failed", kResources)})});
  EXPECT_EQ(Run({"node", "status"}), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "NAME    ID  DATACENTER  STATUS  ELIGIBILITY  ALLOCATIONS  CPU     "
            "      MEMORY\n"
            "node-1  n1  dc1         ready   eligible     0            0/4000 "
            "MHz    0/1000 MB\n"
            "node-2  n2  dc1         ready   eligible     2            "
            "200/4000 MHz  600/2000 MB\n");
}

TEST_F(HostCommandsTest, OptionsOfADrain) {
  for (const char* const option :
       {"--enable", "--deadline=1d", "--no-deadline", "--force", "--disable"}) {
    EXPECT_EQ(Run({"node", "drain", "node-2", "--detach", option}), 0)
        << option;
  }
  EXPECT_EQ(Run({"node", "drain", "n2", "--force", "--no-deadline"}), 1);
  EXPECT_EQ(Run({"node", "drain", "n2", "--deadline", "0s"}), 1);
  EXPECT_EQ(Run({"node", "drain", "n"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("\"n\" matches 2 nodes"));
  EXPECT_EQ(Run({"node", "drain", ""}), 1);
  EXPECT_THAT(Sent(kDrain),
              ElementsAre(R"({"DrainSpec":{"Deadline":3600000000000}})",
                          R"({"DrainSpec":{"Deadline":86400000000000}})",
                          R"({"DrainSpec":{"Deadline":0}})",
                          R"({"DrainSpec":{"Deadline":-1}})",
                          R"({"DrainSpec":null,"MarkEligible":true})"));
}

TEST_F(HostCommandsTest, ADrainIsFollowedUntilTheTasksHaveEnded) {
  On("GET /v1/node/n2", {"{'DrainStrategy':{}}", "{}"});
  On("GET /v1/node/n2/allocations",
     {List({Alloc("a", 0, 2, "running"), Alloc("old", 1, 2, "complete")}),
      List({Alloc("a", 0, 2, "running", "'DesiredStatus':'stop'")}),
      List({Alloc("a", 0, 2, "complete")})});
  On("GET /v1/job/web", {kWeb});
  On(kAllocs, {"[]"});
  On(kEvals, {"[{'Status':'blocked','FailedTGAllocs':{'g':{}}}]"});
  EXPECT_EQ(Run({"node", "drain", "node-2"}), 0) << err_.str();
  for (const char* const line :
       {"(a) on node-2 waits for its turn", "(a) on node-2 is stopping",
        "(a) on node-2 has stopped", "1 allocation cannot be placed",
        "Drained node node-2."}) {
    EXPECT_THAT(out_.str(), HasSubstr(line));
  }
  EXPECT_THAT(out_.str(), testing::Not(HasSubstr("(old)")));
  On("GET /v1/node/n2", {"{'LastDrain':{'Status':'canceled'}}"});
  EXPECT_EQ(Run({"node", "drain", "node-2"}), 1);
}

TEST_F(HostCommandsTest, ADrainThatLeavesDataBehindSaysSo) {
  const std::string plan = "GET /v1/node/n2/drain/plan";
  On("GET /v1/node/n2", {"{}"});
  On("GET /v1/node/n2/allocations", {"[]"});
  EXPECT_EQ(Run({"node", "drain", "n2", "--move-volumes"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("upgrade the servers"));
  for (const char* query : {"", "?move_volumes=true"})
    On(plan + query,
       {"{'Dependents':[{'Kind':'repository','Text':'backups'}]}"});
  EXPECT_EQ(Run({"node", "drain", "n2"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("still depends on it for:\n  backups\n"));
  EXPECT_EQ(Run({"node", "drain", "n2", "--move-volumes"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("still holds data"));
}

TEST_F(HostCommandsTest, ADrainNamesWhatHoldsItUp) {
  // The command checks the jobs only after several polls.
  std::deque<std::string> host(
      50,
      "{'DrainStrategy':{'Deadline':60,'ForceDeadline':"
      "'2999-01-01T00:00:00Z'}}");
  host.emplace_back("{'LastDrain':{'Status':'canceled'}}");
  On("GET /v1/node/n2", host);
  const std::string stays = Alloc("a", 0, 2, "running");
  On("GET /v1/node/n2/allocations", {List({stays})});
  On("GET /v1/job/web", {kWeb});
  On(kEvals, {"[]"});
  On(kAllocs,
     {List({stays, Alloc("b", 1, 1, "pending"),
            Alloc("c", 2, 1, "failed", "'FollowupEvalID':'e'"),
            Alloc("d", 3, 1, "failed"),
            Alloc("e", 4, 1, "running", "'DeploymentStatus':{'Healthy':true}"),
            Alloc("f", 5, 1, "pending", "'TaskGroup':'other'")})});
  EXPECT_EQ(Run({"node", "drain", "node-2"}), 1);
  EXPECT_EQ(out_.str(),
            "Draining node node-2\n"
            "web.g[0] (a) on node-2 waits for its turn to move\n"
            "The deadline is 2999-01-01T00:00:00Z: any remaining allocations "
            "will be stopped then.\n"
            "Job \"web\":\n"
            "The drain waits for web.g[1] (b) on node-1, which is not healthy "
            "yet\n"
            "The drain waits for web.g[2] (c) on node-1, which has failed and "
            "is yet to be replaced\n");
}

TEST_F(HostCommandsTest, NameMayMatchOldAndNewNode) {
  const std::string former = Host(1, "'Name':'node-2','Status':'down'");
  On(kHosts, {List({former, Host(2)})});
  On("PUT /v1/node/n1/purge", {"{}"});
  EXPECT_EQ(Run({"node", "drain", "node-2", "--detach"}), 0) << err_.str();
  EXPECT_EQ(Run({"node", "purge", "node-2"}), 0) << err_.str();
  EXPECT_EQ(Run({"node", "purge", "n"}), 1);
  On(kHosts, {List({former, Host(2), Host(3, "'Name':'node-2'")})});
  EXPECT_EQ(Run({"node", "drain", "node-2", "--detach"}), 1);
  EXPECT_THAT(err_.str(),
              HasSubstr("\n  n1  node-2  down\n  n2  node-2  ready\n"));
}

TEST_F(HostCommandsTest, Eligibility) {
  On("PUT /v1/node/n1/eligibility", {"{}", "!conflict it drains"});
  EXPECT_EQ(Run({"node", "eligibility", "node-1"}), 1);
  EXPECT_EQ(Run({"node", "eligibility", "node-1", "--disable"}), 0);
  EXPECT_EQ(Run({"node", "eligibility", "node-1", "--enable"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("`jaco node drain node-1 --disable`"));
  EXPECT_THAT(Sent("PUT /v1/node/n1/eligibility"),
              ElementsAre(R"({"Eligibility":"ineligible"})",
                          R"({"Eligibility":"eligible"})"));
}

TEST_F(HostCommandsTest, AnAllocationIsNamedByAUniquePrefix) {
  EXPECT_EQ(Run({"alloc", "status", "AB1"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("http   [::1]:20001\n"));
  EXPECT_EQ(Run({"alloc", "status", "ab"}), 1);
  EXPECT_THAT(err_.str(),
              HasSubstr("\"ab\" matches 2 allocations; use a longer ID "
                        "prefix:\n  ab1  one\n  ab2  two\n"));
  EXPECT_EQ(Run({"alloc", "status", "ab3"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("not_found"));
}

TEST_F(HostCommandsTest, ASignalIsSentOnce) {
  const std::string request = "PUT /v1/client/allocation/ab1/signal";
  On(request, {"!timeout lost", "{}"});
  EXPECT_EQ(Run({"alloc", "signal", "ab1", "t", "-s", "hup"}), 1);
  EXPECT_THAT(Sent(request), ElementsAre(R"({"Task":"t","Signal":"SIGHUP"})"));
  EXPECT_EQ(Run({"alloc", "signal", "ab1"}), 1);
  EXPECT_THAT(Sent(request), SizeIs(1));
}

}  // namespace
}  // namespace jaco::jobs::cli
