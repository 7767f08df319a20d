#include <string>

#include "absl/strings/escaping.h"
#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::compose::cli {
namespace {

class StackLogsTest : public cmd::JobCliTest {
 protected:
  StackLogsTest() {
    On("GET /v1/job/web",
       {"{'ID':'web','Type':'service','Meta':{'jaco.compose':'true'},"
        "'TaskGroups':[{'Name':'g'},{'Name':'h'}]}"});
    On(kAllocs, {List({Replica("a1", 0), Replica("a2", 9)})});
  }

  static std::string Replica(absl::string_view id, int slot,
                             absl::string_view status = "running",
                             absl::string_view more = "") {
    return Alloc(id, slot, 1, status,
                 absl::StrCat("'TaskStates':{'g':{}}", more));
  }
  void OnLog(absl::string_view id, absl::string_view query,
             const std::string& response) {
    On(absl::StrCat("GET /v1/client/fs/logs/", id, "?task=g&type=", query),
       {response});
  }
  void OnPage(absl::string_view id, int time, absl::string_view data) {
    OnLog(id, "merged",
          absl::StrCat("{'Cursor':'1','Chunks':[{'Time':", time, ",'Data':'",
                       absl::Base64Escape(data), "'}]}"));
  }
  // Returns the output and the messages of a command that must succeed.
  std::string ComposeLogs() {
    EXPECT_EQ(Run({"compose", "logs", "--project-name", "web"}), 0);
    return out_.str() + err_.str();
  }
};

TEST_F(StackLogsTest, AnOlderServerSendsTheStreamsSeparately) {
  OnLog("a1", "merged", "!validation_failed must provide log type");
  OnLog("a1", "stdout&origin=start&offset=0",
        "{'Offset':7,'Data':'" + absl::Base64Escape("one\ntwo") + "'}");
  OnLog("a1", "stderr&origin=start&offset=0",
        "{'Offset':5,'Data':'" + absl::Base64Escape("oops\n") + "'}");
  EXPECT_EQ(Run({"logs", "web/g"}), 1);
  EXPECT_EQ(
      out_.str(),
      "[web-g-0@node-1] one\n[web-g-0@node-1] two\n[web-g-0@node-1] oops\n");
  EXPECT_THAT(err_.str(), testing::StartsWith("Warning: no log of web.g[9]"));
  EXPECT_EQ(Run({"logs", "web/h"}), 0);
  EXPECT_EQ(out_.str(), "");
  EXPECT_EQ(Run({"logs", "web/x"}), 1);
  EXPECT_THAT(
      err_.str(),
      testing::HasSubstr("there is no service \"x\"; the services are: g, h"));
}

TEST_F(StackLogsTest, ComposeAlignsNamesThatCountFromOne) {
  OnPage("a1", 2, "second\n");
  OnPage("a2", 1, "first\n");
  EXPECT_EQ(ComposeLogs(), "g-10  | first\ng-1   | second\n");
}

TEST_F(StackLogsTest, NoLineGoesOnAcrossAnExitOrAGap) {
  On(kAllocs, {List({Alloc("a1", 0, 1, "running",
                           "'TaskStates':{'g':{'Events':[{'Type':'Terminated','"
                           "Time':2000000000}]}}")})});
  const auto chunk = [](int64_t second, absl::string_view data) {
    return absl::StrCat("{'Time':", second, "000000000,'Data':'",
                        absl::Base64Escape(data), "'}");
  };
  OnLog("a1", "merged",
        absl::StrCat("{'Cursor':'1','Remaining':2,'Chunks':[", chunk(1, "one"),
                     ",", chunk(3, "two"), "]}"));
  OnLog("a1", "merged&cursor=1",
        absl::StrCat("{'Cursor':'2','Skipped':9,'Chunks':[", chunk(4, "3\n"),
                     "]}"));
  EXPECT_THAT(ComposeLogs(),
              ::testing::StartsWith(
                  "g-1  | one\ng-1  | two\ng-1  | 3\nWarning: 9 bytes"));
}

TEST_F(StackLogsTest, IncludesEarlierRunsThatTheNodeStillHas) {
  const auto stopped = [](absl::string_view id) {
    return Replica(id, 0, "complete", ",'DesiredStatus':'stop'");
  };
  On(kAllocs, {List({Replica("a1", 0, "running", ",'CreateIndex':99"),
                     stopped("a2"), stopped("a3"), stopped("a4")})});
  On("GET /v1/allocation/a1", {"{'EarlierRuns':['a2','a3']}"});
  OnPage("a1", 3, "after\n");
  OnPage("a2", 2, "before\n");
  OnLog("a3", "merged", "!not_found Unknown allocation");
  OnPage("a4", 1, "another container\n");
  EXPECT_EQ(ComposeLogs(), "g-1  | before\ng-1  | after\n");
}

TEST_F(StackLogsTest, AStoppedServiceShowsItsLastReplicas) {
  On(kAllocs,
     {List({Replica("a1", 0, "complete", ",'DesiredStatus':'stop'")})});
  OnPage("a1", 1, "bye\n");
  EXPECT_EQ(ComposeLogs(), "g-1  | bye\n");
}

}  // namespace
}  // namespace jaco::compose::cli
