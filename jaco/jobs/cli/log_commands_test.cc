#include <string>

#include "absl/strings/escaping.h"
#include "jaco/cmd/client/testing/command_testing.h"
#include "jaco/jobs/cli/output/command_frames.h"

namespace jaco::jobs::cli {
namespace {

using testing::HasSubstr;
using testing::SizeIs;

std::string Frame(size_t start, absl::string_view data) {
  return absl::StrCat("{'Offset':", start + data.size(), ",'Data':'",
                      absl::Base64Escape(data), "'}");
}

std::string Log(absl::string_view id, size_t offset,
                absl::string_view origin = "start") {
  return absl::StrCat("GET /v1/client/fs/logs/", id,
                      "?task=t&type=stdout&origin=", origin,
                      "&offset=", offset);
}

TEST(LogFramesTest, FramesMayBeCutAnywhere) {
  const absl::string_view bytes =
      R"({} {"File":"a\"}{\\","Offset":2,"Data":"aGk="})";
  for (size_t cut = 0; cut < bytes.size(); ++cut) {
    LogFrames frames;
    EXPECT_THAT(*frames.Take(bytes.substr(0, cut)), SizeIs(0));
    EXPECT_EQ(frames.Take(bytes.substr(cut))->at(0).data, "hi");
  }
  EXPECT_FALSE(LogFrames().Take("plain}"));
  EXPECT_FALSE(
      LogFrames().Take(std::string(LogFrames::kFrameBytesMax + 1, '{')));
}

TEST(LastLinesTest, CountsFromTheEnd) {
  EXPECT_EQ(LastLines("a\nb\nc\n", 2), "b\nc\n");
  EXPECT_EQ(LastLines("a\n\nc", 2), "\nc");
  EXPECT_EQ(LastLines("\n\n", 1), "\n");
  EXPECT_EQ(LastLines("a\n", 5), "a\n");
  EXPECT_EQ(LastLines("a\n", 0), "");
}

class JobLogsTest : public cmd::JobCliTest {
 protected:
  JobLogsTest() {
    On("GET /v1/job/web", {kWeb});
    On("GET /v1/allocations?task_states=false&prefix=a1", {"[{'ID':'a1'}]"});
    On("GET /v1/allocation/a1", {Full("running")});
  }
  static std::string Full(absl::string_view status) {
    return Alloc("a1", 0, 1, status, absl::StrCat("'Job':", kWeb));
  }
};

TEST_F(JobLogsTest, FollowingLosesAndDoublesNoByte) {
  On("GET /v1/allocation/a1",
     {Full("running"), Full("running"), Full("complete")});
  On(Log("a1", 0), {Frame(10, "\x1b[") + Frame(12, "1m")});
  On(Log("a1", 14),
     {"!timeout late",
      absl::StrCat("{'Offset':14,'FileEvent':'log broken off','Data':'",
                   absl::Base64Escape("\nno path\n"), "'}"),
      Frame(14, "end")});
  EXPECT_EQ(Run({"alloc", "logs", "a1", "--follow"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "\x1b[1mend");
  EXPECT_EQ(err_.str(), "late, retrying\nno path, retrying\n");
  EXPECT_EQ(Run({"alloc", "logs", "a1", "other"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("no task \"other\"; the tasks are: t"));
}

TEST_F(JobLogsTest, TheTailIsLookedForFartherBack) {
  const std::string line = std::string(20000, 'x') + "\n";
  On(Log("a1", 16 << 10, "end"), {Frame(3621, line.substr(3617))});
  On(Log("a1", 256 << 10, "end"), {Frame(0, "one\n" + line)});
  EXPECT_EQ(Run({"alloc", "logs", "a1", "--tail", "1"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), line);
}

TEST_F(JobLogsTest, UnresponsiveNodeDoesNotHideOtherLogs) {
  On(kAllocs, {List({Alloc("a1", 0, 1, "running"), Alloc("b1", 1, 1, "running"),
                     Alloc("c0", 2, 2, "failed"),
                     Alloc("c1", 2, 2, "running", "'CreateIndex':9")})});
  On(Log("a1", 0), {"!peer_unreachable no path"});
  On(Log("c1", 0), {Frame(0, "one\ntw") + Frame(6, "o")});
  EXPECT_EQ(Run({"job", "logs", "web"}), 1);
  EXPECT_EQ(out_.str(), "[web.g[2]@node-2] one\n[web.g[2]@node-2] two\n");
  EXPECT_EQ(err_.str(),
            "Warning: no log of web.g[0] (a1) on node-1: no path\n"
            "Warning: no log of web.g[1] (b1) on node-1: no path\n");
  EXPECT_THAT(Sent(Log("b1", 0)), SizeIs(0));
}

TEST_F(JobLogsTest, AStoppedJobShowsItsLastAllocations) {
  On(kAllocs, {List({Alloc("a0", 0, 1, "complete", "'DesiredStatus':'stop'"),
                     Alloc("a1", 0, 2, "complete",
                           "'DesiredStatus':'stop','CreateIndex':9")})});
  On(Log("a1", 0), {Frame(0, "bye\n")});
  EXPECT_EQ(Run({"job", "logs", "web"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "[web.g[0]@node-2] bye\n");
}

TEST_F(JobLogsTest, FollowingAJobTakesUpNewAllocations) {
  On("GET /v1/job/web", {kWeb, "{'Status':'dead'}"});
  On(kAllocs,
     {List({Alloc("a1", 0, 1, "running")}),
      List({Alloc("a1", 0, 1, "failed"), Alloc("b1", 1, 2, "complete")})});
  On(Log("a1", 0), {Frame(0, "ha")});
  On(Log("a1", 2), {Frame(2, "lf\n")});
  On(Log("b1", 0), {Frame(0, "new\n")});
  EXPECT_EQ(Run({"job", "logs", "web", "-f"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "[web.g[0]@node-1] half\n[web.g[1]@node-2] new\n");
}

}  // namespace
}  // namespace jaco::jobs::cli
