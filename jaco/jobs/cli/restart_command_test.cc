#include <string>

#include "absl/time/clock.h"
#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::jobs::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class RestartCommandTest : public cmd::JobCliTest {
 protected:
  static constexpr char kFirst[] = "PUT /v1/client/allocation/a1/restart";
  static constexpr char kSecond[] = "PUT /v1/client/allocation/a2/restart";
  static constexpr char kHealth[] = "GET /v1/jobs/health?job=web";

  RestartCommandTest() {
    On("GET /v1/job/web", {kWeb});
    On("GET /v1/job/web/deployment", {"null"});
    On(kHealth, {"{}"});
    On(kFirst, {"{}"});
    On(kSecond, {"{}"});
    On(kAllocs, {Restarted(0)});
  }

  // Returns two allocations, of which `count` have restarted.
  static std::string Restarted(int count) {
    const char* const again =
        "'TaskStates':{'t':{'State':'running','StartedAt':'later'}}";
    return List({Alloc("a1", 0, 1, "running", count > 0 ? again : ""),
                 Alloc("a2", 1, 2, "running", count > 1 ? again : "")});
  }
  static std::string HealthOfFirst(const char* health) {
    return absl::StrCat("{'jobs':[{'replicas':[{'allocation':'a1','health':'",
                        health, "'}]}]}");
  }
};

TEST_F(RestartCommandTest, RestartsEachAllocationOnce) {
  On(kAllocs, {Restarted(0), Restarted(0), Restarted(0), Restarted(1),
               Restarted(1), Restarted(2)});
  EXPECT_EQ(Run({"job", "restart", "web", "--task", "t"}), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "Restarting web.g[0] (a1) on node-1\n"
            "Restarting web.g[1] (a2) on node-2\n"
            "Restarted 2 allocations of job \"web\".\n");
  EXPECT_THAT(Sent(kSecond), ElementsAre(R"({"TaskName":"t"})"));
}

TEST_F(RestartCommandTest, StopsIfAnAllocationDoesNotBecomeHealthyAgain) {
  On(kAllocs, {Restarted(0), Restarted(0), Restarted(1)});
  On(kHealth, {HealthOfFirst("healthy"), HealthOfFirst("healthy"),
               HealthOfFirst("starting")});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-timeout", "20ms"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("(a1) on node-1 has not recovered"));
  EXPECT_THAT(Sent(kSecond), IsEmpty());
}

TEST_F(RestartCommandTest, StopsIfARestartedAllocationFailsLater) {
  On(kAllocs, {Restarted(0), Restarted(0), Restarted(1)});
  const std::string healthy = HealthOfFirst("healthy");
  On(kHealth, {healthy, healthy, healthy, HealthOfFirst("failing")});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-timeout", "20ms"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("(a1) on node-1 has not recovered"));
  EXPECT_THAT(Sent(kSecond), IsEmpty());
}

TEST_F(RestartCommandTest, StopsIfATaskRunsAgainAfterALateCrash) {
  const char* const crashed =
      "'TaskStates':{'t':{'State':'running','StartedAt':'latest'}}";
  On(kAllocs, {Restarted(0), Restarted(0), Restarted(1),
               List({Alloc("a1", 0, 1, "running", crashed),
                     Alloc("a2", 1, 2, "running")})});
  On(kHealth, {HealthOfFirst("healthy")});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-timeout", "0s"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("do not keep running"));
  EXPECT_THAT(Sent(kSecond), IsEmpty());
}

class MinHealthyTimeTest : public RestartCommandTest {
 protected:
  MinHealthyTimeTest() {
    On("GET /v1/job/web",
       {"{'ID':'web','Type':'service','TaskGroups':[{'Name':'g','Update':{"
        "'MinHealthyTime':500000000},'Tasks':[{'Name':'t'}]}]}"});
    On(kHealth, {HealthOfFirst("healthy")});
    On(kAllocs, {Restarted(0), Restarted(0), Restarted(2)});
  }
};

TEST_F(MinHealthyTimeTest, WatchesTheLastBatch) {
  const absl::Time begun = absl::Now();
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-size", "2"}), 0);
  EXPECT_GE(absl::Now() - begun, absl::Milliseconds(500));

  On(kAllocs, {Restarted(0), Restarted(0), Restarted(2), Restarted(2),
               List({Alloc("a1", 0, 1, "failed")})});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-size", "2"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("(a1) on node-1 is no longer running"));
}

TEST_F(MinHealthyTimeTest, StopsIfABatchDoesNotStayHealthy) {
  const std::string healthy = HealthOfFirst("healthy");
  On(kHealth, {healthy, healthy, healthy, healthy, HealthOfFirst("starting")});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-timeout", "20ms"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("stay healthy for 500ms"));
  EXPECT_THAT(Sent(kSecond), IsEmpty());
}

TEST_F(MinHealthyTimeTest, OnlyABatchJobMayComplete) {
  const std::string exited =
      List({Alloc("a1", 0, 1, "complete"), Alloc("a2", 1, 2, "complete")});
  On(kAllocs, {Restarted(0), Restarted(0), Restarted(1), Restarted(1), exited});
  EXPECT_EQ(Run({"job", "restart", "web"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("(a1) on node-1 is no longer running"));
  EXPECT_THAT(Sent(kSecond), IsEmpty());

  On("GET /v1/job/web", {"{'ID':'web','Type':'batch'}"});
  On(kAllocs, {Restarted(0), Restarted(0), exited});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-size", "2"}), 0);
}

TEST_F(RestartCommandTest, ATaskThatHasCrashedAgainIsNotBack) {
  const std::string before = List({Alloc("a1", 0, 1, "running")});
  const char* const crashed =
      "'TaskStates':{'t':{'State':'pending','StartedAt':'later'}}";
  On(kAllocs, {before, before, List({Alloc("a1", 0, 1, "pending", crashed)})});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-timeout", "20ms"}), 1);
}

TEST_F(RestartCommandTest, RestartsNothingIfHealthCannotBeRead) {
  On(kHealth, {"not JSON"});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-timeout", "20ms"}), 1);
  EXPECT_THAT(Sent(kFirst), IsEmpty());
}

TEST_F(RestartCommandTest, RoundsAPercentageUpAndReportsAFailure) {
  On(kAllocs,
     {Restarted(0), Restarted(0), List({Alloc("a1", 0, 1, "failed")})});
  EXPECT_EQ(Run({"job", "restart", "web", "--batch-size", "51%"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("is no longer running"));
  EXPECT_THAT(Sent(kSecond), SizeIs(1));
}

TEST_F(RestartCommandTest, WaitsForAReplacement) {
  const std::string before = List({Alloc("a1", 0, 1, "running")});
  const std::string old = Alloc("a1", 0, 1, "complete",
                                "'DesiredStatus':'stop','NextAllocation':'b1'");
  On("PUT /v1/allocation/a1/stop", {"{}"});
  On(kAllocs,
     {before, before, before, List({old, Alloc("b1", 0, 2, "pending")}),
      List({old, Alloc("b1", 0, 2, "running")})});
  EXPECT_EQ(Run({"job", "restart", "web", "--reschedule"}), 0) << err_.str();
  EXPECT_THAT(Sent(kAllocs), SizeIs(5));
}

TEST_F(RestartCommandTest, RefusesBadOptionsAndAnActiveDeployment) {
  for (const char* flag :
       {"--group", "--task", "--batch-size", "--batch-wait"}) {
    EXPECT_EQ(Run({"job", "restart", "web", flag, "x"}), 1);
    EXPECT_THAT(err_.str(), HasSubstr("\"x\"")) << flag;
  }
  On("GET /v1/job/web/deployment", {"{'Status':'running'}"});
  EXPECT_EQ(Run({"job", "restart", "web"}), 1);
  EXPECT_THAT(Sent(kFirst), IsEmpty());
}

}  // namespace
}  // namespace jaco::jobs::cli
