#include <fstream>
#include <string>

#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::jobs::cli {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

constexpr char kJob[] = "GET /v1/job/web";
constexpr char kDispatch[] = "PUT /v1/job/web/dispatch";
constexpr char kPeriodic[] =
    "{'ID':'web','Type':'batch','Periodic':{'Enabled':true,'Specs':['@daily'],"
    "'ProhibitOverlap':true},'NextLaunch':'2999-01-01T00:00:00Z',"
    "'LastSkippedLaunch':'2020-01-01T00:00:00Z'}";
constexpr char kParameterized[] =
    "{'ID':'web','Type':'batch','ParameterizedJob':{'Payload':'required',"
    "'MetaRequired':['size']}}";
constexpr char kFamily[] =
    "[{'ID':'web','Type':'batch','Periodic':true},"
    "{'ID':'web/old','ParentID':'web','Status':'dead','CreateIndex':1},"
    "{'ID':'web/new','ParentID':'web','Status':'running','CreateIndex':2},"
    "{'ID':'web/stranger','Status':'running'}]";

class JobKindsTest : public cmd::JobCliTest {
 protected:
  JobKindsTest() {
    std::ofstream(file_) << R"(job "web" {
      task "t" {
        driver = "raw_exec"
        config { command = "a" }
      }
    })";
    On(kAllocs, {"[]"});
    On(kEvals, {"[]"});
    On("GET /v1/jobs?prefix=web%2F", {kFamily});
    On("GET /v1/evaluation/e1", {"{'Status':'complete','JobID':'c'}"});
    On("GET /v1/job/c", {"{'ID':'c','Type':'batch','Status':'dead'}"});
    On("GET /v1/job/c/allocations", {List({Alloc("a1", 0, 1, "complete")})});
    On("GET /v1/job/c/evaluations", {"[]"});
  }

  const std::string file_ = root_ + "/web.nomad";
};

TEST_F(JobKindsTest, RunOfAParentSaysHowItGetsChildren) {
  On("PUT /v1/jobs", {"{'EvalID':''}"});
  On(kJob, {kPeriodic, kParameterized});
  EXPECT_EQ(Run({"job", "run", file_}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("next launch is at 2999-01-01T00:00:00Z"));
  EXPECT_EQ(Run({"job", "run", file_}), 0);
  EXPECT_EQ(out_.str(),
            "Registered job \"web\"\n"
            "`jaco job dispatch web --meta size=VALUE FILE` runs it.\n");
}

TEST_F(JobKindsTest, AParentShowsItsChildrenWhichOutliveIt) {
  On(kJob, {kPeriodic});
  EXPECT_EQ(Run({"job", "status", "web"}), 0) << err_.str();
  const std::string status = out_.str();
  EXPECT_THAT(status, HasSubstr("@daily (UTC, without overlap)\n"));
  EXPECT_THAT(status, HasSubstr("Skipped launch:  2020-01-01T00:00:00Z"));
  EXPECT_LT(status.find("web/new"), status.find("web/old"));
  EXPECT_THAT(status, Not(HasSubstr("stranger")));
  EXPECT_EQ(Run({"job", "status", "web", "-o", "json"}), 0);
  EXPECT_THAT((*cmd::Json::Parse(out_.str()))["Children"].Items(), SizeIs(2));
  On("GET /v1/jobs", {kFamily});
  EXPECT_EQ(Run({"job", "status"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("batch/periodic"));
  EXPECT_THAT(out_.str(), Not(HasSubstr("web/old")));
  EXPECT_EQ(Run({"job", "logs", "web", "--follow"}), 1);
  On("DELETE /v1/job/web", {"{}"});
  EXPECT_EQ(Run({"job", "stop", "web"}), 0);
  EXPECT_THAT(out_.str(), EndsWith("stops one:\n  web/new\n"));
}

TEST_F(JobKindsTest, DispatchSendsBytesAndMeta) {
  On(kJob, {kParameterized});
  On(kDispatch, {"{'DispatchedJobID':'c','EvalID':'e1'}"});
  EXPECT_EQ(Run({"job", "dispatch", "web", "--meta", "size"}), 1);
  EXPECT_EQ(Run({"job", "dispatch", "web", "--meta=a=1", "--meta=a=2"}), 1);
  std::ofstream(file_) << std::string(20'000, 'a');
  EXPECT_EQ(Run({"job", "dispatch", "web", file_}), 1);
  EXPECT_THAT(Sent(kDispatch), IsEmpty());
  in_.str(std::string("\0\xff\r\n", 4));
  EXPECT_EQ(Run({"job", "dispatch", "web", "-", "--meta", "a=b=\",", "--wait"}),
            0)
      << err_.str();
  EXPECT_THAT(out_.str(), EndsWith("Job \"c\" is complete.\n"));
  EXPECT_THAT(Sent(kDispatch),
              ElementsAre(R"({"Payload":"AP8NCg==","Meta":{"a":"b=\","},)"
                          R"("IdPrefixTemplate":""})"));
}

TEST_F(JobKindsTest, OnlyADispatchWithATokenIsRepeated) {
  On(kJob, {kParameterized});
  On(kDispatch, {"!timeout lost", "{'DispatchedJobID':'c'}"});
  EXPECT_EQ(Run({"job", "dispatch", "web"}), 1);
  On("PUT /v1/job/web/dispatch?idempotency_token=t",
     {"!timeout lost", "{'DispatchedJobID':'c'}"});
  EXPECT_EQ(Run({"job", "dispatch", "web", "--idempotency-token=t"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("already dispatched"));
}

TEST_F(JobKindsTest, ForceNamesTheChild) {
  On(kJob, {kPeriodic});
  On("PUT /v1/job/web/periodic/force", {"{'EvalID':'e1'}"});
  EXPECT_EQ(Run({"job", "periodic", "force", "web", "--detach"}), 0);
  EXPECT_EQ(out_.str(), "Launched job \"c\"\n");
}

TEST_F(JobKindsTest, EachNodeOfASystemJobCounts) {
  On(kJob, {"{'ID':'web','Type':'system'}"});
  On("GET /v1/job/web/summary", {"{}"});
  On(kAllocs,
     {List({Alloc("a1", 0, 1, "failed", "'JobType':'system'"),
            Alloc("a2", 0, 2, "pending", "'JobType':'system','CreateIndex':8"),
            Alloc("a3", 0, 3, "running",
                  "'JobType':'system','CreateIndex':9")})});
  EXPECT_EQ(Run({"job", "status", "web"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("(a1) on node-1 has failed"));
  EXPECT_THAT(out_.str(), HasSubstr("(a2) on node-2 has not started yet."));
}

TEST_F(JobKindsTest, ADrainMayLeaveSystemJobs) {
  On(kHosts, {List({Host(1)})});
  On("PUT /v1/node/n1/drain", {"{}"});
  On("GET /v1/node/n1", {"{}"});
  On("GET /v1/node/n1/allocations",
     {List({Alloc("a", 0, 1, "running", "'Job':{'Type':'system'}")})});
  EXPECT_EQ(Run({"node", "drain", "n1", "--ignore-system", "--disable"}), 1);
  EXPECT_EQ(Run({"node", "drain", "n1", "--ignore-system"}), 0);
  EXPECT_THAT(Sent("PUT /v1/node/n1/drain"),
              ElementsAre(HasSubstr(R"("IgnoreSystemJobs":true)")));
}

TEST_F(JobKindsTest, PlanShowsCanariesVictimsAndTheLaunch) {
  On("PUT /v1/job/web/plan",
     {absl::StrCat("{'NextPeriodicLaunch':'2999-01-01T00:00:00Z','Annotations':"
                   "{'DesiredTGUpdates':{'g':{'DestructiveUpdate':3,'Canary':1}"
                   "},'PreemptedAllocs':[",
                   Alloc("a1", 0, 1, "running"), "]}}")});
  EXPECT_EQ(Run({"job", "plan", file_}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("would be at 2999-01-01T00:00:00Z"));
  EXPECT_THAT(out_.str(), HasSubstr("3 to replace; 1 canary comes first.\n"
                                    "It preempts web.g[0] (a1) on node-1.\n"));
}

TEST_F(JobKindsTest, ANodeReportsWhyItCannotIsolate) {
  const std::string host =
      Host(1,
           "'Drivers':{'exec':{'HealthDescription':'ISOLATION_UNAVAILABLE: no "
           "runc'},'raw_exec':{'Healthy':true}}");
  On(kHosts, {List({host})});
  On("GET /v1/allocations?resources=true&task_states=false&namespace=%2A",
     {"[]"});
  On("GET /v1/node/n1", {host});
  On("GET /v1/node/n1/allocations", {"[]"});
  EXPECT_EQ(Run({"node", "status"}), 0);
  EXPECT_THAT(out_.str(), EndsWith("\n\nnode-1 gets no exec tasks: "
                                   "ISOLATION_UNAVAILABLE: no runc\n"));
  EXPECT_EQ(Run({"node", "status", "n1"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("  ISOLATION_UNAVAILABLE: no runc\n"));
}

TEST_F(JobKindsTest, SettingsOfTheSchedulerThatAreNotGivenStay) {
  constexpr char kSet[] = "PUT /v1/operator/scheduler/configuration?cas=7";
  On("GET /v1/operator/scheduler/configuration",
     {"{'SchedulerConfig':{'SchedulerAlgorithm':'binpack','ModifyIndex':7,"
      "'PreemptionConfig':{'SystemSchedulerEnabled':true}}}"});
  On(kSet, {"{'Updated':true}", "{'Updated':false}"});
  EXPECT_EQ(Run({"operator", "scheduler", "set-config"}), 1);
  EXPECT_EQ(
      Run({"operator", "scheduler", "set-config", "--preempt-batch=true"}), 0);
  EXPECT_THAT(
      Sent(kSet),
      ElementsAre(R"({"SchedulerAlgorithm":"binpack","PreemptionConfig":{)"
                  R"("SystemSchedulerEnabled":true,)"
                  R"("SysBatchSchedulerEnabled":false,)"
                  R"("ServiceSchedulerEnabled":false,)"
                  R"("BatchSchedulerEnabled":true}})"));
  EXPECT_EQ(Run({"operator", "scheduler", "set-config", "--algorithm=spread"}),
            1);
  EXPECT_THAT(err_.str(), HasSubstr("another client"));
}

}  // namespace
}  // namespace jaco::jobs::cli
