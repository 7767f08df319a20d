#include <fstream>
#include <string>

#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::jobs::cli {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::SizeIs;
using testing::StartsWith;

constexpr char kDeployment[] = "GET /v1/deployment/d1";
constexpr char kMembers[] = "GET /v1/deployment/allocations/d1";
constexpr char kLatest[] = "GET /v1/job/web/deployment";
constexpr char kChecks[] = "GET /v1/client/allocation/a1/checks";
constexpr char kFailing[] =
    "{'Service':'www','Check':'alive','Status':'failure','Output':'500 no\\n'}";
constexpr char kJob[] =
    "{'ID':'web','Type':'service','Version':1,'TaskGroups':[{'Name':'g',"
    "'Count':2,'Update':{'HealthyDeadline':9},'Services':[{'Name':'www',"
    "'Checks':[{}]}]}]}";
constexpr char kCanary[] = "'DesiredCanaries':1,'HealthyAllocs':1";

class DeploymentCommandsTest : public cmd::JobCliTest {
 protected:
  DeploymentCommandsTest() {
    std::ofstream(file_) << R"(job "web" {
      task "t" {
        driver = "raw_exec"
        config { command = "a" }
      }
    })";
    On("PUT /v1/jobs", {"{'EvalID':'e1'}"});
    On("GET /v1/evaluation/e1", {"{'Status':'complete','DeploymentID':'d1'}"});
    On("GET /v1/job/web", {kJob});
    On("GET /v1/deployments?prefix=d1", {"[{'ID':'d1'}]"});
    On(kAllocs, {"[]", List({Alloc("a1", 0, 1, "running")})});
    On(kMembers, {List({Alloc("a1", 0, 1, "running")})});
    On(kEvals, {"[]"});
    On(kChecks, {"{}"});
    On(kLatest, {"null"});
  }

  // Returns a deployment's JSON. `group` has extra members for its group, and
  // `more` for the deployment itself.
  static std::string Deployment(absl::string_view status,
                                absl::string_view group = "'HealthyAllocs':0",
                                absl::string_view more = "'JobVersion':1") {
    return absl::StrCat("{'ID':'d1','JobID':'web','JobVersion':1,'Status':'",
                        status, "','TaskGroups':{'g':{'DesiredTotal':2,", group,
                        "}},", more, "}");
  }
  static std::string Failed(absl::string_view why) {
    return Deployment("failed", "'UnhealthyAllocs':1",
                      absl::StrCat("'StatusDescription':'", why, "'"));
  }
  int RunFile() { return Run({"job", "run", file_}); }

  const std::string file_ = root_ + "/web.nomad";
};

TEST_F(DeploymentCommandsTest, RunTellsEachStepOnce) {
  const std::string half = Deployment("running", "'HealthyAllocs':1");
  On(kDeployment, {Deployment("running"), half, half,
                   Deployment("successful", "'HealthyAllocs':2")});
  EXPECT_EQ(RunFile(), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "Registered job \"web\", evaluation e1\n"
            "Placed web.g[0] (a1) on node-1\n"
            "Deployment d1 of version 1 is running.\n"
            "Group \"g\": 0 of 2 healthy\n"
            "Group \"g\": 1 of 2 healthy\n"
            "Group \"g\": 2 of 2 healthy\n"
            "Deployment d1 of version 1 is successful.\n"
            "Job \"web\" is healthy.\n");
}

TEST_F(DeploymentCommandsTest, AFailureKeepsItsReasonThroughTheRevert) {
  On(kDeployment, {Deployment("running"),
                   Failed("Too slow - rolling back to job version 0")});
  On(kChecks, {absl::StrCat("{'c':", kFailing, "}"), "{}"});
  const std::string back =
      Deployment("successful", "'HealthyAllocs':2", "'ID':'d2','JobVersion':2");
  On(kLatest, {back});
  On("GET /v1/deployment/d2", {back});
  EXPECT_EQ(RunFile(), 1);
  EXPECT_THAT(
      out_.str(),
      HasSubstr("has failed: Too slow - rolling back to job version 0\n"
                "  web.g[0] (a1) on node-1: check \"alive\" fails: 500 no\n"));
  EXPECT_THAT(out_.str(), EndsWith("Deployment d2 of version 2 is successful.\n"
                                   "Job \"web\" was reverted to version 0.\n"));
}

TEST_F(DeploymentCommandsTest, AStackHasServicesRevisionsAndReplicas) {
  // After five intervals without progress, the check would be reported early.
  world_.follow_every = absl::Seconds(1);
  On("GET /v1/job/web", {"{'ID':'web','Meta':{'jaco.compose':'true'}}"});
  On(kDeployment, {Deployment("running"),
                   Failed("Too slow - rolling back to job version 0")});
  On(kChecks, {absl::StrCat("{'c':", kFailing, "}"), "{}"});
  On(kLatest, {Deployment("running")});
  EXPECT_EQ(Run({"deployment", "status", "web", "--follow"}), 1) << err_.str();
  EXPECT_EQ(out_.str(),
            "Deployment d1 of revision 2 is running.\n"
            "Service \"g\": 0 of 2 healthy\n"
            "Service \"g\": 0 of 2 healthy, 1 unhealthy\n"
            "Deployment d1 of revision 2 has failed: Too slow - rolling back "
            "to revision 1\n"
            "  web-g-0 (a1) on node-1: check \"alive\" fails: 500 no\n"
            "Stack \"web\" was reverted to revision 1.\n");
}

TEST_F(DeploymentCommandsTest, AFailingTaskIsReportedAtOnce) {
  On(kDeployment,
     {Deployment("running", "'RequireProgressBy':'2999-01-01T00:00:00Z'"),
      Failed("Bad - not rolling back to stable job version 0 as it is this")});
  On(kMembers, {List({Alloc("a1", 0, 1, "failed",
                            "'TaskStates':{'t':{'Failed':true,'Events':[{'Type'"
                            ":'Terminated','DisplayMessage':'code 3'}]}}")})});
  EXPECT_EQ(RunFile(), 1);
  EXPECT_THAT(out_.str(), HasSubstr("task \"t\" ended: code 3\nWithout "
                                    "progress the deployment fails in "));
  EXPECT_THAT(out_.str(), HasSubstr("Nothing was reverted."));
}

TEST_F(DeploymentCommandsTest, AMissingKeyIsTheReason) {
  On(kDeployment, {Failed("Too slow")});
  On(kMembers, {List({Alloc("a1", 0, 1, "pending",
                            "'TaskStates':{'t':{'Events':[{'Type':'Template',"
                            "'DisplayMessage':'Missing: key a'},{'Type':'Alloc "
                            "Unhealthy','DisplayMessage':'Late'}]}}")})});
  EXPECT_EQ(RunFile(), 1);
  EXPECT_THAT(out_.str(), HasSubstr("node-1: task \"t\": Missing: key a\n"));
}

TEST_F(DeploymentCommandsTest, OnlyAPromotionByHandEndsTheRun) {
  On(kDeployment, {Deployment("running", "'DesiredCanaries':1"),
                   Deployment("running", kCanary)});
  EXPECT_EQ(RunFile(), 0);
  EXPECT_THAT(out_.str(), HasSubstr("1 of 1 canaries healthy\n"));
  EXPECT_THAT(out_.str(), HasSubstr("Next: `jaco job promote web`"));
  On(kDeployment,
     {Deployment("running", absl::StrCat(kCanary, ",'AutoPromote':true")),
      Deployment("paused", kCanary), Deployment("cancelled")});
  EXPECT_EQ(RunFile(), 1);
  EXPECT_THAT(out_.str(), HasSubstr("`jaco deployment resume d1`"));
  EXPECT_THAT(out_.str(), Not(HasSubstr("promote")));
}

TEST_F(DeploymentCommandsTest, AVersionThatHasFailedFailsAgain) {
  On("PUT /v1/jobs", {"{'EvalID':'e1','Unchanged':true}"});
  On("GET /v1/evaluation/e1", {"{'Status':'complete'}"});
  On(kAllocs, {List({Alloc("a1", 0, 1, "running")})});
  On(kLatest, {Failed("Too slow")});
  EXPECT_EQ(RunFile(), 1);
  EXPECT_THAT(out_.str(), StartsWith("Registered job \"web\" (unchanged),"));
  EXPECT_THAT(out_.str(), HasSubstr("has failed: Too slow\nNext: "));
}

TEST_F(DeploymentCommandsTest, PromoteNeedsADeploymentAndFollowsIt) {
  constexpr char kPromote[] = "PUT /v1/deployment/promote/d1";
  On(kPromote, {"{}"});
  EXPECT_EQ(Run({"job", "promote", "web"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("no active deployment"));
  On(kLatest, {Deployment("running", kCanary)});
  On(kDeployment, {Deployment("running"), Deployment("successful")});
  EXPECT_EQ(Run({"job", "promote", "web"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), EndsWith("is healthy.\n"));
  EXPECT_EQ(Run({"deployment", "promote", "d1"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("deployment d1 has ended"));
  On(kDeployment, {Deployment("running")});
  EXPECT_EQ(Run({"deployment", "promote", "D1", "--group=a,b", "--detach"}), 0);
  EXPECT_THAT(Sent(kPromote),
              ElementsAre(R"({"DeploymentID":"d1","All":true})",
                          R"({"DeploymentID":"d1","Groups":["a,b"]})"));
}

TEST_F(DeploymentCommandsTest, PauseResumeFailAndVerdicts) {
  constexpr char kPause[] = "PUT /v1/deployment/pause/d1";
  constexpr char kSetHealth[] = "PUT /v1/deployment/allocation-health/d1";
  for (const char* put : {kPause, kSetHealth, "PUT /v1/deployment/fail/d1"}) {
    On(put, {"{}"});
  }
  On(kDeployment, {Deployment("running")});
  EXPECT_EQ(Run({"deployment", "pause", "d1"}), 0);
  EXPECT_EQ(Run({"deployment", "resume", "d1", "--detach"}), 0);
  EXPECT_THAT(Sent(kPause),
              ElementsAre(HasSubstr(":true"), HasSubstr(":false")));
  On("GET /v1/allocations?task_states=false&prefix=a1", {"[{'ID':'a12'}]"});
  On("GET /v1/allocation/a12", {"{'ID':'a12'}"});
  EXPECT_EQ(Run({"deployment", "health", "d1"}), 1);
  EXPECT_EQ(Run({"deployment", "health", "d1", "--unhealthy", "a1"}), 0);
  EXPECT_THAT(
      Sent(kSetHealth),
      ElementsAre(EndsWith(R"(:[],"UnhealthyAllocationIDs":["a12"]})")));
  On(kDeployment, {Deployment("running"), Failed("By hand")});
  EXPECT_EQ(Run({"deployment", "fail", "d1"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("By hand\nNothing was reverted."));
}

TEST_F(DeploymentCommandsTest, ScaleNamesWhatItLacks) {
  constexpr char kScale[] = "PUT /v1/job/web/scale";
  On(kScale, {"!timeout lost", "{'EvalID':'e1'}"});
  On(kDeployment, {Deployment("successful")});
  for (const char* count : {"many", "1.5", "99999999999"}) {
    EXPECT_EQ(Run({"job", "scale", "web", count}), 1);
    EXPECT_THAT(err_.str(), HasSubstr("is not COUNT or GROUP COUNT"));
  }
  EXPECT_EQ(Run({"job", "scale", "web", "h", "3"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("no group \"h\"; the groups are: g"));
  EXPECT_EQ(Run({"job", "scale", "web", "g", "3"}), 1);
  EXPECT_THAT(Sent(kScale), SizeIs(1));
  EXPECT_EQ(Run({"job", "scale", "web", "3"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("from 2 to 3\n"));
  EXPECT_THAT(out_.str(), EndsWith("is healthy.\n"));
  EXPECT_EQ(Sent(kScale).back(),
            R"({"Count":3,"Target":{"Group":"g"},"Message":""})");
  On(kLatest, {Deployment("paused")});
  EXPECT_EQ(Run({"job", "scale", "web", "3"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("`jaco deployment resume d1`"));
  On(kLatest, {Deployment("running")});
  EXPECT_EQ(Run({"job", "scale", "web", "3"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("`jaco deployment status d1 --follow`"));
  On(kLatest, {Deployment("running", kCanary)});
  EXPECT_EQ(Run({"job", "scale", "web", "3"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("`jaco job promote web`"));
}

TEST_F(DeploymentCommandsTest, StatusNamesTheTrueCause) {
  On("GET /v1/job/web/summary", {"{}"});
  On("GET /v1/service/www", {"[]"});
  const auto status_with = [&](absl::string_view status,
                               absl::string_view task) {
    On(kAllocs, {List({Alloc("a1", 0, 1, status,
                             absl::StrCat("'JobVersion':1,'DeploymentStatus':{'"
                                          "Canary':true,'Healthy':true},"
                                          "'TaskStates':{'t':{",
                                          task, "}}"))})});
    EXPECT_EQ(Run({"job", "status", "web"}), 0) << err_.str();
    return out_.str();
  };
  On(kLatest, {Deployment("running", "'DesiredCanaries':1,'HealthyAllocs':0")});
  EXPECT_THAT(
      status_with(
          "running",
          "'Events':[{'Type':'Template','DisplayMessage':'Missing: key a'}]"),
      StartsWith("web.g[0] (a1) on node-1: task \"t\": Missing: key a\n"
                 "Deployment d1 of version 1 is running.\n"));
  On(kLatest, {Failed("Bad")});
  EXPECT_THAT(
      status_with(
          "failed",
          "'Failed':true,'Events':[{'Type':'Terminated'},{'Type':'Template','"
          "FailsTask':true,'DisplayMessage':'Template failed: x'}]"),
      HasSubstr("did not start: Template failed: x\n  It is not replaced, "
                "because its deployment has failed.\n"));
}

TEST_F(DeploymentCommandsTest, JobStatusCountsAFailingAllocationAsUnhealthy) {
  On("GET /v1/job/web/summary", {"{}"});
  On("GET /v1/service/www", {"[]"});
  On(kLatest, {Deployment("successful", "'PlacedAllocs':2,'HealthyAllocs':2")});
  On(kAllocs, {List({Alloc("a1", 0, 1, "running", "'JobVersion':1")})});
  On("GET /v1/jobs/health?job=web",
     {"{'jobs':[{'replicas':[{'allocation':'a1','health':'failing'}]}]}"});
  EXPECT_EQ(Run({"job", "status", "web"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), testing::ContainsRegex("g +2 +- +2 +1 +1 +no"));
}

TEST_F(DeploymentCommandsTest, AnUpdateWithoutCapacityIsNotToBeStopped) {
  On("GET /v1/evaluation/e1", {"{'FailedTGAllocs':{'g':{'NodesEvaluated':1,'"
                               "NodesAvailable':{'dc1':1}}}}"});
  On(kHosts, {List({Host(1)})});
  On(kAllocs, {List({Alloc("a1", 0, 1, "running")})});
  EXPECT_EQ(RunFile(), 2) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("`jaco job revert web VERSION`"));
}

TEST_F(DeploymentCommandsTest, HistoryAndRevert) {
  const std::string versions =
      "{'Versions':[{'Version':1},{'Version':0,'Stable':true}],'Diffs':[{"
      "'Type':'Edited','ID':'web','Fields':[{'Type':'Edited','Name':'Stagger','"
      "Old':'500000000','New':'90000000000'}]}]}";
  On("GET /v1/job/web/versions", {versions});
  On("GET /v1/job/web/versions?diffs=true", {versions});
  On("GET /v1/job/web/deployments", {List({Failed("")})});
  EXPECT_EQ(Run({"job", "history", "web", "--diff"}), 0);
  EXPECT_EQ(out_.str(),
            "VERSION  STABLE  SUBMITTED  DEPLOYMENT\n"
            "1        no      -          failed (d1)\n"
            "0        yes     -          -\n\n"
            "From version 0 to 1\n~ Job \"web\"\n"
            "  ~ Stagger: \"500ms\" => \"1m30s\"\n");
  EXPECT_EQ(Run({"job", "revert", "web", "7"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("no version 7; its versions are: 1, 0"));
  On("PUT /v1/job/web/revert", {"{'EvalID':'e1'}"});
  On(kDeployment, {Failed("Too slow")});
  EXPECT_EQ(Run({"job", "revert", "web", "0"}), 1);
  EXPECT_EQ(Run({"job", "revert", "web", "0", "--detach"}), 0);
  EXPECT_EQ(Sent("PUT /v1/job/web/revert").back(),
            R"({"JobID":"web","JobVersion":0})");
}

TEST_F(DeploymentCommandsTest, StatusHasChecksCanariesAndTheDeployment) {
  On("GET /v1/job/web/summary", {"{}"});
  On(kLatest, {Deployment("running", kCanary)});
  On(kAllocs,
     {List({Alloc("a0", 0, 1, "running"),
            Alloc("a1", 0, 2, "running",
                  "'DeploymentStatus':{'Canary':true,'Healthy':true}")})});
  On("GET /v1/service/www",
     {absl::StrCat("[{'AllocID':'a0','Address':'::1','Port':80,'Checks':[",
                   kFailing, "]},{'AllocID':'a1','Healthy':true}]")});
  EXPECT_EQ(Run({"job", "status", "web"}), 0) << err_.str();
  EXPECT_THAT(
      out_.str(),
      StartsWith("web.g[0] (a0) on node-1: check \"alive\" fails: 500 "
                 "no\nDeployment d1 of version 1 has healthy canaries"));
  EXPECT_THAT(out_.str(), HasSubstr("of version 1: running\nGROUP  DESIRED"));
  EXPECT_THAT(out_.str(), HasSubstr("running  canary, healthy"));
  EXPECT_EQ(Run({"service", "info", "www"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("\n[::1]:80  "));
  EXPECT_THAT(out_.str(), HasSubstr("fails: 500 no\n"));
  On("GET /v1/service/www?passing=true", {"[]"});
  EXPECT_EQ(Run({"service", "info", "www", "--passing"}), 1);
}

TEST_F(DeploymentCommandsTest, AnAllocationShowsChecksAndWhatEndedIt) {
  On("GET /v1/allocations?task_states=false&prefix=a1", {"[{'ID':'a1'}]"});
  On("GET /v1/allocation/a1",
     {Alloc(
         "a1", 0, 1, "running",
         absl::StrCat("'PreemptedByAllocation':'b7','TaskStates':{'t':{"
                      "'Events':[{'Details':{'oom_killed':'true'}}]}},'Job':",
                      kJob))});
  On(kChecks, {absl::StrCat("{'c':", kFailing, "}")});
  EXPECT_EQ(Run({"alloc", "status", "a1"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("Preempted by:  b7\n"));
  EXPECT_THAT(out_.str(), HasSubstr("www      alive  failing  500 no\n"));
  EXPECT_THAT(out_.str(), HasSubstr("killed for using more memory"));
}

}  // namespace
}  // namespace jaco::jobs::cli
