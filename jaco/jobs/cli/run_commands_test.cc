#include <cstdlib>
#include <fstream>
#include <string>

#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::jobs::cli {
namespace {

using cmd::JobCliTest;

using testing::HasSubstr;
using testing::Not;
using testing::SizeIs;
using testing::StartsWith;

constexpr char kFile[] = R"(variable "word" { default = "plain" }
job "web" {
  group "g" {
    task "t" {
      driver = "raw_exec"
      config { command = var.word }
    }
  }
})";
constexpr char kRegister[] = "PUT /v1/jobs";
constexpr char kEval[] = "GET /v1/evaluation/e1";
constexpr char kPlan[] = "PUT /v1/job/web/plan";
constexpr char kNoHosts[] = "'FailedTGAllocs':{'g':{'CoalescedFailures':1}}";
constexpr char kHealthy[] = "'DeploymentStatus':{'Healthy':true}";
constexpr char kNoFile[] =
    "'TaskStates':{'t':{'State':'pending','Events':[{'Type':'Driver Failure',"
    "'DisplayMessage':'no file'}]}}";

class JobRunTest : public cmd::JobCliTest {
 protected:
  JobRunTest() {
    std::ofstream(file_) << kFile;
    On(kRegister, {"{'EvalID':'e1'}"});
    On(kEval, {"{'Status':'pending'}", "{'Status':'complete'}"});
    On("GET /v1/job/web", {kWeb});
    On(kAllocs, {"[]"});
    On(kEvals, {"[]"});
    On(kHosts, {List({Host(1), Host(2)})});
  }

  static std::string New(absl::string_view status,
                         absl::string_view more = "") {
    return List(
        {Alloc("a1", 0, 1, status,
               absl::StrCat("'JobVersion':1", more.empty() ? "" : ",", more))});
  }
  static std::string Batch(absl::string_view status) {
    return absl::StrCat("{'ID':'web','Type':'batch','Version':1,'Status':'",
                        status, "'}");
  }
  std::string Unplaced(absl::string_view metric) {
    On(kEval, {absl::StrCat("{'Status':'complete','FailedTGAllocs':{'g':{",
                            metric, "}}}")});
    EXPECT_EQ(Run({"job", "run", file_}), 2) << err_.str();
    return out_.str();
  }

  const std::string file_ = root_ + "/web.nomad";
};

TEST_F(JobRunTest, SaysWhereAllocationsWentAndWaitsForThem) {
  On(kAllocs, {"!not_found job not found", New("pending"), New("pending"),
               New("running")});
  in_.str(kFile);
  EXPECT_EQ(Run({"job", "run", "-"}), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "Registered job \"web\", evaluation e1\n"
            "Placed web.g[0] (a1) on node-1\n"
            "web.g[0] (a1) on node-1 is running\n");
}

TEST_F(JobRunTest, NamesTheCauseOfTheTaskThatFailedFirst) {
  for (const char* type :
       {"Driver Failure", "Setup Failure", "Failed Artifact Download"}) {
    On(kAllocs,
       {"[]",
        New("failed",
            absl::StrCat("'TaskStates':{'a':{'State':'pending','Events':[{'"
                         "Type':'Sibling Task "
                         "Failed'}]},'t':{'Failed':true,'Events':[{'Type':'",
                         type, "','DisplayMessage':'the cause'}]}}"))});
    EXPECT_EQ(Run({"job", "run", file_}), 1);
    EXPECT_THAT(out_.str(), HasSubstr("task \"t\" did not start: the cause"));
  }
}

TEST_F(JobRunTest, ValidationAsksAServerThatResponds) {
  On("PUT /v1/validate/job?namespace=%2A",
     {"{'ValidationErrors':['upgrade all servers']}"});
  EXPECT_EQ(Run({"job", "validate", file_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("cannot run it: upgrade all servers"));
}

TEST_F(JobRunTest, VariablesComeFromThreePlaces) {
  const auto command = [&](std::vector<std::string> more) {
    more.insert(more.begin(), {"job", "run", "--detach"});
    more.push_back(file_);
    EXPECT_EQ(Run(more), 0) << err_.str();
    const cmd::Json group =
        (*cmd::Json::Parse(Sent(kRegister).back()))["Job"]["TaskGroups"]
            .Items()[0];
    return group["Tasks"].Items()[0]["Config"]["command"].Text();
  };
  EXPECT_EQ(command({}), "plain");
  setenv("NOMAD_VAR_word", "outer", 1);
  world_.environment = [](const char* name) -> std::optional<std::string> {
    if (name != std::string("NOMAD_VAR_word")) return std::nullopt;
    return "outer";
  };
  EXPECT_EQ(command({}), "outer");
  std::ofstream(root_ + "/vars") << "word = \"filed\"\n";
  EXPECT_EQ(command({"--var-file", root_ + "/vars"}), "filed");
  EXPECT_EQ(command({"--var", "word=a,b=c", "--var-file", root_ + "/vars"}),
            "a,b=c");
  unsetenv("NOMAD_VAR_word");
  EXPECT_THAT(Sent(kEval), SizeIs(0));
  EXPECT_EQ(Run({"job", "run", "--var", "word", file_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("--var \"word\" is not NAME=VALUE"));
}

TEST_F(JobRunTest, ABadFileNeverReachesTheServer) {
  EXPECT_EQ(Run({"job", "validate", file_}), 0);
  EXPECT_EQ(out_.str(), "Job \"web\" is valid.\n");
  std::ofstream(file_) << "job \"web\" {\n  colour = 1\n}\n";
  EXPECT_EQ(Run({"job", "run", file_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("web.nomad:2:"));
  std::ofstream(file_) << "job \"web\" {}\n";
  EXPECT_EQ(Run({"job", "validate", file_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("task groups"));
  EXPECT_THAT(Sent(kRegister), SizeIs(0));
}

TEST_F(JobRunTest, ExplainsPlacementFailure) {
  EXPECT_THAT(
      Unplaced("'NodesInPool':3,'NodesEvaluated':3,'CoalescedFailures':1,"
               "'ConstraintFiltered':{'${meta.a} = b':1},"
               "'DimensionExhausted':{'memory':2}"),
      HasSubstr("Group \"g\": 2 allocations cannot be placed.\n"
                "  The constraint \"${meta.a} = b\" rules out 1 of 3 nodes.\n"
                "  Not enough free memory on 2 of 3 nodes: an allocation needs "
                "5000 MB, and the largest node has 2000 MB in total.\n"));
  EXPECT_THAT(
      Unplaced("'NodesInPool':2"),
      HasSubstr("in datacenter \"dc9\"; there are 2 nodes in \"dc1\"."));
  On(kEvals, {absl::StrCat("[{'Status':'blocked',", kNoHosts, "}]")});
  On(kHosts, {List({Host(1, "'Status':'down'"),
                    Host(2, "'SchedulingEligibility':'ineligible'")})});
  EXPECT_THAT(Unplaced(""), HasSubstr("of 2 nodes, 1 down and 1 ineligible"));
  On(kHosts, {"[]"});
  EXPECT_THAT(Unplaced(""), HasSubstr("no agent has registered"));
}

TEST_F(JobRunTest, WaitsForTheFirstAgent) {
  On(kEval, {absl::StrCat("{'Status':'complete',", kNoHosts, "}")});
  On(kHosts, {"[]"});
  const std::string blocked =
      absl::StrCat("[{'Status':'blocked',", kNoHosts, "}]");
  On(kEvals, {blocked, blocked, "[{'Status':'complete'}]"});
  On(kAllocs, {"[]", New("running")});
  EXPECT_EQ(Run({"job", "run", file_}), 0) << out_.str();
  EXPECT_THAT(out_.str(), HasSubstr("is running"));
}

TEST_F(JobRunTest, ReportsWhyATaskFailsRightAfterItsStart) {
  On(kAllocs,
     {"[]", New("running"),
      New("pending",
          "'TaskStates':{'t':{'State':'pending','Events':[{'Type':'Terminated',"
          "'DisplayMessage':'code 3\\u001b[2J'},{'Type':'Restarting',"
          "'DisplayMessage':'again in 15s'}]}}")});
  EXPECT_EQ(Run({"job", "run", file_}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("on node-1: task \"t\" ended: code "
                                    "3\\x1b[2J (again in 15s)\n"));
  EXPECT_THAT(out_.str(), HasSubstr("`jaco job logs web --stderr`"));
}

TEST_F(JobRunTest, ATaskThatDidNotStartHasNoLogs) {
  On(kAllocs, {"[]", New("failed", kNoFile)});
  EXPECT_EQ(Run({"job", "run", file_}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("no file\nNext: `jaco job status web`"));
}

TEST_F(JobRunTest, FailuresFromBeforeCount) {
  On(kAllocs, {New("failed", kNoFile)});
  EXPECT_EQ(Run({"job", "run", file_}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("No allocation changes."));
  On(kAllocs, {New("pending", "'JobVersion':0"), New("pending", kNoFile)});
  EXPECT_EQ(Run({"job", "run", file_}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("(a1) on node-1: task \"t\" did not"));
  // One failed allocation was replaced, and the other belongs to an older
  // version with a higher count.
  On(kAllocs,
     {List({Alloc("a0", 0, 1, "failed", "'JobVersion':1"),
            Alloc("a1", 0, 1, "running", "'JobVersion':1,'CreateIndex':9"),
            Alloc("c0", 2, 1, "failed")})});
  EXPECT_EQ(Run({"job", "run", file_}), 0) << out_.str();
}

TEST_F(JobRunTest, ABatchJobThatHasEndedKeepsItsResult) {
  On("GET /v1/job/web", {Batch("dead")});
  On(kAllocs, {New("complete")});
  EXPECT_EQ(Run({"job", "run", file_}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("After `jaco job stop web` it can run"));
  On(kAllocs, {New("failed")});
  EXPECT_EQ(Run({"job", "run", file_}), 1);
}

TEST_F(JobRunTest, AnUpdateIsStuckWhileItsVersionFails) {
  On("GET /v1/job/web/summary", {"{}"});
  const auto status = [&](const std::string& successor) {
    On(kAllocs, {List({Alloc("a1", 0, 1, "failed", "'JobVersion':1"),
                       Alloc("b0", 1, 2, "running"), successor})});
    EXPECT_EQ(Run({"job", "status", "web"}), 0);
    return out_.str();
  };
  const std::string newer = "'JobVersion':1,'CreateIndex':9";
  EXPECT_THAT(status(Alloc("a2", 0, 2, "failed", newer)),
              HasSubstr("is stuck because the new version fails. To roll back, "
                        "submit the previous job file."));
  EXPECT_THAT(status(Alloc("a2", 0, 2, "running", newer)), HasSubstr("stuck"));
  EXPECT_THAT(status(Alloc("a2", 0, 2, "running", newer + "," + kHealthy)),
              HasSubstr("The update continues"));
}

TEST_F(JobRunTest, WaitsUntilAServiceIsHealthy) {
  const std::string good = absl::StrCat("'JobVersion':1,", kHealthy);
  const auto with = [&](absl::string_view status, absl::string_view more) {
    return List(
        {Alloc("a1", 0, 1, "running", good), Alloc("b", 1, 1, status, more)});
  };
  const std::string old = with("running", kHealthy);
  On(kAllocs, {"[]", old, old, old, New("running", kHealthy),
               with("running", "'JobVersion':1"), with("running", good)});
  EXPECT_EQ(Run({"job", "run", "--wait", file_}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("Job \"web\" is healthy.\n"));
  EXPECT_THAT(Sent(kAllocs), SizeIs(7));
  On(kAllocs, {"[]", old, old, old, with("failed", "'JobVersion':1")});
  EXPECT_EQ(Run({"job", "run", "--wait", file_}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("(b) on node-1 has failed"));
  On(kAllocs, {"[]", old});
  On(kEvals, {absl::StrCat("[{'Status':'blocked',", kNoHosts, "}]")});
  EXPECT_EQ(Run({"job", "run", "--wait", file_}), 2);
  On("GET /v1/job/web", {kWeb, "{'ID':'web','JobModifyIndex':8}"});
  EXPECT_EQ(Run({"job", "run", "--wait", file_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("changed or stopped while waiting"));
  EXPECT_EQ(Run({"job", "run", "--wait", "--detach", file_}), 1);
}

TEST_F(JobRunTest, TheFailureOfAnAwaitedBatchJobIsReportedOnce) {
  On("GET /v1/job/web", {Batch("dead")});
  On(kAllocs, {"[]", New("failed")});
  EXPECT_EQ(Run({"job", "run", "--wait", file_}), 1);
  const std::string out = out_.str();
  for (const char* word : {"failed", "Next:"}) {
    EXPECT_THAT(out, HasSubstr(word));
    EXPECT_EQ(out.find(word), out.rfind(word)) << out;
  }
}

TEST_F(JobRunTest, WaitsThroughTheRestartsOfABatchJob) {
  for (const std::string end : {"complete", "failed"}) {
    On("GET /v1/job/web", {Batch("running"), Batch("running"), Batch("dead")});
    On(kAllocs,
       {"[]", New("pending", kNoFile), New("pending", kNoFile), New(end)});
    EXPECT_EQ(Run({"job", "run", "--wait", file_}), end == "failed" ? 1 : 0);
    EXPECT_THAT(out_.str(),
                HasSubstr(end == "failed" ? "has failed" : "is complete."));
  }
}

TEST_F(JobRunTest, AnUpdateTellsWhatItStopsAndWhatWaits) {
  const std::string old = Alloc("a0", 0, 2, "running");
  const std::string other = Alloc("b0", 1, 2, "running");
  On(kAllocs,
     {List({old, other}),
      List({Alloc("a0", 0, 2, "running", "'DesiredStatus':'stop'"), other,
            Alloc("a1", 0, 1, "pending", "'JobVersion':1,'CreateIndex':9")})});
  EXPECT_EQ(Run({"job", "run", file_}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("Stopping web.g[0] (a0) on node-2\n"));
  EXPECT_THAT(out_.str(), HasSubstr("the previous allocation, a0 on node-2,"));
  EXPECT_THAT(out_.str(), HasSubstr("earlier version: 1 allocation."));
  EXPECT_THAT(out_.str(), Not(HasSubstr("b0")));
}

TEST_F(JobRunTest, SurvivesLeaderFailure) {
  On(kRegister, {"!timeout lost", "!no_leader none", "{'EvalID':'e1'}"});
  On(kEval, {"!timeout lost", "{'Status':'complete'}"});
  On(kAllocs, {"[]", New("running")});
  EXPECT_EQ(Run({"job", "run", file_}), 0) << err_.str();
  EXPECT_THAT(Sent(kRegister), SizeIs(3));
  On(kRegister, {"!timeout lost"});
  EXPECT_EQ(Run({"job", "run", file_}), 1);
}

TEST_F(JobRunTest, ACheckedIndexIsNotUpsetByItsOwnWrite) {
  const std::vector<std::string> run = {"job",      "run",           file_,
                                        "--detach", "--check-index", "7"};
  On(kPlan, {"{'JobModifyIndex':9,'Diff':{'Type':'None'}}"});
  On(kRegister, {"!conflict other index", "{'EvalID':'e1'}"});
  EXPECT_EQ(Run(run), 1);
  EXPECT_THAT(Sent(kRegister).back(),
              HasSubstr(R"("EnforceIndex":true,"JobModifyIndex":7)"));
  On(kRegister, {"!timeout lost", "!conflict other index", "{'EvalID':'e1'}"});
  EXPECT_EQ(Run(run), 0);
  EXPECT_THAT(Sent(kRegister).back(), HasSubstr(R"("JobModifyIndex":9)"));
  On(kPlan, {"{'JobModifyIndex':9,'Diff':{'Type':'Edited'}}"});
  On(kRegister, {"!timeout lost", "!conflict other index", "{'EvalID':'e1'}"});
  EXPECT_EQ(Run(run), 1);
}

TEST_F(JobRunTest, PlanHasThreeExitCodes) {
  On(kPlan, {"{'Diff':{'Type':'None','ID':'web'},'Annotations':{"
             "'DesiredTGUpdates':{'g':{'Ignore':2}}}}"});
  EXPECT_EQ(Run({"job", "plan", file_}), 0);
  On(kPlan,
     {"{'JobModifyIndex':7,'Diff':{'Type':'Edited','ID':'web','TaskGroups':[{"
      "'Type':'Edited','Name':'g','Fields':[{'Type':'Edited','Name':'Count',"
      "'Old':'2','New':'3'},{'Type':'None','Name':'Same'}],'Tasks':[{'Type':"
      "'Added','Name':'u','Annotations':['forces create']}]}]},'Annotations':{"
      "'DesiredTGUpdates':{'g':{'Place':1,'DestructiveUpdate':2}}}}"});
  EXPECT_EQ(Run({"job", "plan", file_}), 1);
  EXPECT_THAT(out_.str(),
              StartsWith("~ Job \"web\"\n"
                         "  ~ Group \"g\"\n"
                         "    ~ Count: \"2\" => \"3\"\n"
                         "    + Task \"u\" (forces create)\n\n"
                         "Group \"g\": 1 to place, 2 to replace.\n\n"
                         "`jaco job run --check-index 7 "));
  EXPECT_EQ(Run({"job", "plan", file_, "-o", "yaml"}), 1);
  EXPECT_THAT(out_.str(), StartsWith("JobModifyIndex: 7\n"));
  EXPECT_EQ(Run({"job", "plan", root_ + "/none"}), 255);
  EXPECT_EQ(Run({"job", "plan", file_, "--colour"}), 255);
  EXPECT_EQ(Run({"job", "plan", file_, "--var="}), 255);
  EXPECT_EQ(Run({"job", "plan", file_, "--server", "nowhere"}), 255);
}

TEST_F(JobRunTest, StopWaitsForTheTasksBeforeItPurges) {
  On("DELETE /v1/job/web", {"{}"});
  On("DELETE /v1/job/web?purge=true", {"{}"});
  On(kAllocs,
     {New("running"), New("running"),
      List({Alloc("a1", 0, 1, "complete"), Alloc("later", 0, 1, "running")})});
  EXPECT_EQ(Run({"job", "stop", "web", "--purge"}), 0) << err_.str();
  EXPECT_THAT(out_.str(),
              HasSubstr("Stopped job \"web\"\nPurged job \"web\"\n"));
  EXPECT_THAT(Sent(kAllocs), SizeIs(3));
}

TEST_F(JobRunTest, StartRegistersOnlyAStoppedJobAgain) {
  constexpr char kStart[] = "PUT /v1/job/web";
  On(kStart, {"{'EvalID':'e1'}"});
  EXPECT_EQ(Run({"job", "start", "web"}), 0) << err_.str();
  EXPECT_THAT(Sent(kStart), SizeIs(0));
  On("GET /v1/job/web",
     {"{'ID':'web','Stop':true,'Version':2,'JobModifyIndex':7}"});
  On("GET /v1/job/web/submission?version=2", {"{'Source':'text'}"});
  EXPECT_EQ(Run({"job", "start", "web", "--detach"}), 0) << err_.str();
  EXPECT_THAT(Sent(kStart),
              testing::ElementsAre(
                  R"({"EnforceIndex":true,"JobModifyIndex":7,)"
                  R"("Submission":{"Source":"text"},)"
                  R"("Job":{"ID":"web","Version":2,"JobModifyIndex":7}})"));
}

TEST_F(JobRunTest, OnlyReadsTakeTheBeginningOfAnId) {
  On("GET /v1/job/we", {"!not_found job not found"});
  On("GET /v1/jobs?prefix=we", {List({kWeb})});
  On("GET /v1/job/web/summary", {"{}"});
  EXPECT_EQ(Run({"job", "status", "we"}), 0) << err_.str();
  EXPECT_EQ(Run({"job", "stop", "we"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("no job \"we\" in this namespace; these "
                                    "jobs have that prefix:\n  web"));
}

TEST_F(JobRunTest, StatusSaysFirstWhatIsWrong) {
  On("GET /v1/job/web/summary", {"{'Summary':{'g':{'Failed':2}}}"});
  On(kAllocs,
     {List({Alloc("a0", 0, 2, "failed"),
            Alloc("a1", 0, 1, "failed",
                  "'CreateIndex':9,'TaskStates':{'t':{'Failed':true,'Events':[{"
                  "'Type':'Driver Failure','DisplayMessage':'no file'}]}}"),
            Alloc("b0", 1, 2, "running", "'JobVersion':1")})});
  On(kEvals, {"[{'Status':'pending','WaitUntil':'2999-01-01T00:00:00Z'}]"});
  EXPECT_EQ(Run({"job", "status", "web"}), 0) << err_.str();
  EXPECT_THAT(
      out_.str(),
      StartsWith("web.g[0] (a1) on node-1 has failed: task \"t\" did "
                 "not start: no file\n  The next reschedule is due in "));
  On(kEvals, {"[]"});
  EXPECT_EQ(Run({"job", "status", "web"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("does not replace it.\n\nID:"));
  EXPECT_EQ(Run({"job", "status", "web", "-o", "json"}), 0);
  EXPECT_THAT((*cmd::Json::Parse(out_.str()))["Allocations"].Items(),
              SizeIs(3));
}

TEST_F(JobRunTest, EscapesTerminalControlCharacters) {
  On("GET /v1/jobs", {"[{'ID':'a\\u001b\\n\\u009b'}]", "!internal b\x1b"});
  EXPECT_EQ(Run({"job", "status"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("\na\\x1b\\n\\xc2\\x9b  "));
  EXPECT_EQ(Run({"job", "status"}), 1);
  EXPECT_EQ(err_.str(), "Error: internal: b\\x1b\n");
}

TEST_F(JobCliTest, AnOlderServerDoesNotKnowJobs) {
  On(kHosts, {"{'nodes':[]}"});
  for (const char* const group : {"job", "alloc", "node"}) {
    EXPECT_EQ(Run({group, "status", "web"}), 1);
    EXPECT_THAT(err_.str(), HasSubstr("does not support jobs")) << group;
  }
}

}  // namespace
}  // namespace jaco::jobs::cli
