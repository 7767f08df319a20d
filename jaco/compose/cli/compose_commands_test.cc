#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::compose::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

class ComposeCommandsTest : public cmd::JobCliTest {
 protected:
  static constexpr char kJob[] = "GET /v1/job/web";
  static constexpr char kMissing[] = "!not_found job not found";

  ComposeCommandsTest() {
    std::ofstream(overlay_) << "deployment: web";
    std::ofstream(root_ + "/compose.yaml") << "services: {g: {image: i}}";
    On(kJob, {Composed(1)});
    On("PUT /v1/jobs/images", {"[]"});
    On("PUT /v1/jobs", {"{'EvalID':'e'}"});
  }

  static std::string Composed(int version, absl::string_view more = "") {
    return absl::StrCat(
        "{'ID':'web','Type':'service','Meta':{'jaco.compose':'true'},"
        "'TaskGroups':[{'Name':'g'},{'Name':'h'}],'JobModifyIndex':",
        10 + version, ",'Version':", version, more, "}");
  }
  static std::string Replica(absl::string_view id, int slot,
                             absl::string_view status) {
    return Alloc(id, slot, slot + 1, status,
                 "'JobVersion':1,'TaskStates':{'g':{'Restarts':2}}");
  }

  const std::string overlay_ = root_ + "/jaco.yaml";
};

TEST_F(ComposeCommandsTest, ApplySaysTheRevision) {
  On(kJob, {kMissing, Composed(0)});
  EXPECT_EQ(Run({"apply", overlay_}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Applied revision: 1\n");
  EXPECT_THAT(Sent("PUT /v1/jobs"), ElementsAre(HasSubstr(R"("image":"i")")));
  EXPECT_EQ(Run({"apply", overlay_}), 0);
  EXPECT_EQ(out_.str(), "No changes\n");
}

TEST_F(ComposeCommandsTest, ADryRunWarnsOnlyOfUnusualLosses) {
  On("PUT /v1/job/web/plan",
     {R"({'Annotations':{'DesiredTGUpdates':{'g':{'DestructiveUpdate':1}}},
          'DataWarnings':[
              'Group \'g\' of job \'web\' has no volume, so it will be lost.',
              'Group \'h\' of job \'web\' leaves \'v\' behind.']})"});
  EXPECT_EQ(Run({"apply", overlay_, "--dry-run"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"(Service "g": 1 to replace.
Service "g" gets new containers, which keep only what is in volumes.
Warning: service "h" leaves "v" behind.
)"));
}

TEST_F(ComposeCommandsTest, OtherJobsAreLeftAlone) {
  On(kJob, {kWeb});
  EXPECT_EQ(Run({"apply", overlay_}), 1);
  EXPECT_THAT(err_.str(), StartsWith("Error: conflict: there is a job"));
  EXPECT_EQ(Run({"delete", "web"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("was not created from a compose file"));
  EXPECT_THAT(Sent("PUT /v1/jobs"), IsEmpty());
}

TEST_F(ComposeCommandsTest, AnUnknownHostChangesNothing) {
  std::ofstream(overlay_) << "deployment: web\nservices: [{name: g, placement: "
                             "hosts, hosts: [node-1, node-9]}]";
  On(kHosts, {List({Host(1)})});
  EXPECT_EQ(Run({"apply", overlay_}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("lists the host \"node-9\", but no node"));
  EXPECT_THAT(Sent("PUT /v1/jobs"), IsEmpty());
}

TEST_F(ComposeCommandsTest, ValidateNeedsNoOverlay) {
  EXPECT_EQ(Run({"validate", "--compose", root_ + "/compose.yaml"}), 0);
  EXPECT_EQ(out_.str(), "Valid: 1 service\n");
  EXPECT_EQ(Run({"validate", "--compose", overlay_}), 1);
  EXPECT_THAT(err_.str(),
              HasSubstr("jaco.yaml: a compose file needs the key services"));
}

TEST_F(ComposeCommandsTest, ApplyNeedsNoOverlay) {
  std::filesystem::remove(overlay_);
  std::ofstream(root_ + "/compose.override.yaml") << "name: web";
  On(kJob, {kMissing, Composed(0)});
  EXPECT_EQ(Run({"apply", "--project-directory", root_}), 0) << err_.str();
  EXPECT_THAT(Sent("PUT /v1/jobs"), ElementsAre(HasSubstr(R"("ID":"web")")));
}

TEST_F(ComposeCommandsTest, ConfigPrintsWhatCannotRun) {
  std::ofstream(root_ + "/more")
      << "services: {g: {ports: [$P:80], profiles: [x]}}";
  std::ofstream(root_ + "/env") << "P=81";
  EXPECT_EQ(Run({"compose", "config", "-f", root_ + "/compose.yaml", "-f",
                 root_ + "/more", "--env-file", root_ + "/env", "--profile",
                 "x", "-p", "mine"}),
            0)
      << err_.str();
  EXPECT_THAT(out_.str(), StartsWith("name: \"mine\"\n"));
  EXPECT_THAT(out_.str(), HasSubstr("published: \"81\"\n"));
}

TEST_F(ComposeCommandsTest, ValidateTakesTheOverlayAsApplyDoes) {
  EXPECT_EQ(Run({"validate", overlay_}), 0) << err_.str();
  EXPECT_EQ(Run({"validate", "--jaco", overlay_}), 0) << err_.str();
  EXPECT_EQ(Run({"validate", overlay_, "--jaco", overlay_}), 1);
}

TEST_F(ComposeCommandsTest, RollbackSkipsRestartsUnlessARevisionIsNamed) {
  const std::string marked =
      ",'TaskGroups':[{'Name':'g','Meta':{'jaco.recreated':'3'}},"
      "{'Name':'h'}]";
  On("GET /v1/job/web/versions",
     {absl::StrCat("{'Versions':",
                   List({Composed(2, marked), Composed(1),
                         Composed(0, ",'TaskGroups':[]")}),
                   "}")});
  On("PUT /v1/job/web/revert", {"{}"});
  EXPECT_EQ(Run({"rollback", "web"}), 0);
  EXPECT_EQ(Run({"rollback", "web", "--revision", "2"}), 0);
  EXPECT_EQ(Run({"rollback", "web", "--revision", "3"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("--revision takes 2, 1"));
  EXPECT_THAT(Sent("PUT /v1/job/web/revert"),
              ElementsAre(HasSubstr(R"("JobVersion":0)"),
                          HasSubstr(R"("JobVersion":1)")));
}

TEST_F(ComposeCommandsTest, RollbackSeeksAnotherRevisionThatWasHealthy) {
  const auto roll_back = [&](const std::vector<std::string>& all) {
    On("GET /v1/job/web/versions",
       {absl::StrCat("{'Versions':", List(all), "}")});
    return Run({"rollback", "web"});
  };
  const std::string other = ",'TaskGroups':[]", stable = ",'Stable':true";
  On("PUT /v1/job/web/revert", {"{}"});
  EXPECT_EQ(roll_back({Composed(4), Composed(3, other), Composed(2, stable),
                       Composed(1, other + stable + ",'Stop':true"),
                       Composed(0, other + stable)}),
            0);
  EXPECT_EQ(out_.str(), "Rolled back to revision: 1\n");
  EXPECT_EQ(err_.str(), "No service's settings change.\n");
  EXPECT_EQ(roll_back({Composed(0)}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("has no previous revision"));
  EXPECT_THAT(
      Sent("PUT /v1/job/web/revert"),
      ElementsAre(R"({"JobID":"web","JobVersion":0,"EnforcePriorVersion":4})"));
  EXPECT_EQ(roll_back({Composed(2), Composed(1, other), Composed(0, other)}),
            0);
  EXPECT_THAT(err_.str(), HasSubstr("revision 2 was never healthy"));
}

TEST_F(ComposeCommandsTest, ADryRunOfARollbackOnlyNamesTheChanges) {
  const auto with_image = [](int version, const char* image) {
    return Composed(
        version,
        absl::StrCat(",'Stable':true,'TaskGroups':[{'Tasks':[{'Name':'g',"
                     "'Config':{'image':'",
                     image, "'}}]}]"));
  };
  On("GET /v1/job/web/versions",
     {absl::StrCat("{'Versions':",
                   List({with_image(1, "i:2"), with_image(0, "i:1")}), "}")});
  EXPECT_EQ(Run({"rollback", "web", "--dry-run"}), 0) << err_.str();
  EXPECT_EQ(
      out_.str(),
      "Would roll back to revision 1\ng: the image (i:1) of revision 1\n");
  EXPECT_THAT(Sent("PUT /v1/job/web/revert"), IsEmpty());
}

TEST_F(ComposeCommandsTest, RollbackTakesAJob) {
  On("GET /v1/job/web/versions",
     {"{'Versions':[{'Version':2,'Meta':{'a':'2'}},"
      "{'Version':1,'Meta':{'a':'2'},'Stable':true},"
      "{'Version':0,'Meta':{'a':'1'},'Stable':true}]}"});
  On("PUT /v1/job/web/revert", {"{}"});
  EXPECT_EQ(Run({"rollback", "web"}), 0) << err_.str();
  EXPECT_EQ(out_.str() + err_.str(), "Rolled back to version: 0\n");
  EXPECT_EQ(Run({"rollback", "web", "--revision", "1"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("`jaco job revert web VERSION`"));
  EXPECT_THAT(
      Sent("PUT /v1/job/web/revert"),
      ElementsAre(R"({"JobID":"web","JobVersion":0,"EnforcePriorVersion":2})"));
}

TEST_F(ComposeCommandsTest, StatusNeverHidesAFailingJob) {
  const auto status = [this](const char* name_space, const char* health) {
    On("GET /v1/jobs/health?namespace=%2A",
       {absl::StrCat("{'jobs':[{'id':'hello','namespace':'", name_space, "',",
                     health, "}]}")});
    EXPECT_EQ(Run({"status"}), 0) << err_.str();
    return out_.str();
  };
  On("GET /v1/jobs?meta=true&prefix=",
     {"[{'ID':'hello','Namespace':'default','Type':'service','Status':'running'"
      "}]"});
  EXPECT_THAT(status("default", "'health':'healthy'"),
              StartsWith("No deployments\n\nJobs\n"));
  EXPECT_EQ(status("default",
                   "'health':'failing','problems':[{'severity':'broken','what':"
                   "'down'}]"),
            R"(Jobs
JOB    TYPE     STATUS   HEALTH
hello  service  running  failing

Problems of hello
BROKEN: down
)");
  EXPECT_EQ(Run({"status", "-o", "json"}), 0);
  EXPECT_EQ(out_.str(), "[]\n");
  On("GET /v1/jobs?meta=true&prefix=", {"[]"});
  EXPECT_EQ(
      status("team", "'health':'failing'"),
      "Problems in other namespaces\nhello in namespace team is failing\n");
}

TEST_F(ComposeCommandsTest, StatusHasTheCheckThatFails) {
  On("GET /v1/jobs?meta=true&prefix=", {List({Composed(1)})});
  On(kJob,
     {Composed(1,
               ",'TaskGroups':[{'Services':[{'Name':'g','Checks':[{}]}]}]")});
  On(kAllocs, {List({Replica("a1", 0, "running")})});
  On(kEvals, {"[]"});
  On("GET /v1/service/g", {"[{'AllocID':'a1','Checks':[{'Check':'c','Status':'"
                           "failure','Output':'no'}]}]"});
  EXPECT_EQ(Run({"status"}), 0) << err_.str();
  EXPECT_THAT(out_.str(),
              HasSubstr("web-g-0 (a1) on node-1: check \"c\" fails: no\n"));
}

TEST_F(ComposeCommandsTest, AWatchShowsEachChangeOnce) {
  const std::string jobs = List({Composed(1)});
  On("GET /v1/jobs?meta=true&prefix=",
     {jobs, jobs, "[]", "!permission_denied no more"});
  On(kAllocs, {List({Replica("a1", 0, "running")})});
  On(kEvals, {"[]"});
  EXPECT_EQ(Run({"status", "-w"}), 1);
  EXPECT_EQ(out_.str(), R"(Deployments
DEPLOYMENT  REVISION  STATUS
web         2         active

Replicas
REPLICA  ALLOCATION  HOST    REVISION  STATE    HEALTH  RESTARTS
web-g-0  a1          node-1  2         running  -       2
---
No deployments
)");
}

}  // namespace
}  // namespace jaco::compose::cli
