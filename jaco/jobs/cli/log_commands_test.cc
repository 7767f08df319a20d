#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "jaco/cmd/client/testing/command_testing.h"
#include "jaco/jobs/cli/exec_forward.h"
#include "jaco/jobs/cli/log_flags.h"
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

std::string Merged(absl::string_view id, absl::string_view more = "") {
  return absl::StrCat("GET /v1/client/fs/logs/", id,
                      "?task=t&type=merged&only=stdout", more);
}

// Each chunk has its time in seconds.
std::string Page(absl::string_view cursor,
                 const std::vector<std::pair<int64_t, std::string>>& chunks,
                 int remaining = 0, int64_t now = 100) {
  constexpr int64_t kSecond = 1'000'000'000;
  std::vector<std::string> items;
  items.reserve(chunks.size());
  for (const auto& [time, data] : chunks) {
    items.push_back(absl::StrCat("{'Time':", time * kSecond, ",'Data':'",
                                 absl::Base64Escape(data), "'}"));
  }
  return absl::StrCat("{'Cursor':'", cursor, "','Remaining':", remaining,
                      ",'Now':", now * kSecond, ",'Chunks':[",
                      absl::StrJoin(items, ","), "]}");
}

TEST(LogTimeTest, TakesDurationsTimesAndUnixSeconds) {
  const auto seconds = [](const std::string& text) {
    const auto time = ParseLogTime(text, absl::FromUnixSeconds(100'000),
                                   absl::FixedTimeZone(3600));
    return time ? absl::ToUnixSeconds(*time) : -1;
  };
  EXPECT_EQ(seconds("1d1m"), 13'540);
  EXPECT_EQ(seconds("1234.5"), 1234);
  EXPECT_EQ(seconds("1970-01-02T00:00:01Z"), 86'401);
  EXPECT_EQ(seconds("1970-01-02"), 82'800);
  for (const char* bad : {"", "-5m", "inf", "5 minutes", "1970-13-01"})
    EXPECT_EQ(seconds(bad), -1) << bad;
}

TEST(PortMappingTest, TheLocalPortIsOptional) {
  EXPECT_EQ(ParsePortMapping("80")->local, 80);
  EXPECT_EQ(ParsePortMapping("8080:http")->local, 8080);
  EXPECT_EQ(ParsePortMapping(":80")->local, 0);
  for (const char* bad :
       {"", "80:", "1:0", "65536:1", "a:1", "1:2:3", "53/udp"})
    EXPECT_FALSE(ParsePortMapping(bad)) << bad;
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
  On(Merged("a1"), {"!peer_unreachable no path"});
  On(Merged("c1"), {Page("1", {{1, "one\ntw"}, {2, "o"}})});
  EXPECT_EQ(Run({"job", "logs", "web"}), 1);
  EXPECT_EQ(out_.str(), "[web.g[2]@node-2] one\n[web.g[2]@node-2] two\n");
  EXPECT_EQ(err_.str(),
            "Warning: no log of web.g[0] (a1) on node-1: no path\n"
            "Warning: no log of web.g[1] (b1) on node-1: no path\n");
  EXPECT_THAT(Sent(Merged("b1")), SizeIs(0));
}

TEST_F(JobLogsTest, AStoppedJobShowsItsLastAllocations) {
  On(kAllocs, {List({Alloc("a0", 0, 1, "complete", "'DesiredStatus':'stop'"),
                     Alloc("a1", 0, 2, "complete",
                           "'DesiredStatus':'stop','CreateIndex':9")})});
  On(Merged("a1"), {Page("1", {{1, "bye\n"}})});
  EXPECT_EQ(Run({"job", "logs", "web"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "[web.g[0]@node-2] bye\n");
}

TEST_F(JobLogsTest, FollowingAJobTakesUpNewAllocations) {
  On("GET /v1/job/web", {kWeb, "{'Status':'dead'}"});
  On(kAllocs,
     {List({Alloc("a1", 0, 1, "running")}),
      List({Alloc("a1", 0, 1, "failed"), Alloc("b1", 1, 2, "complete")})});
  On(Merged("a1"), {Page("1", {{1, "ha"}})});
  On(Merged("a1", "&cursor=1"), {Page("2", {{2, "lf\n"}})});
  On(Merged("b1"), {Page("1", {{3, "new\n"}})});
  EXPECT_EQ(Run({"job", "logs", "web", "-f"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "[web.g[0]@node-1] half\n[web.g[1]@node-2] new\n");
}

TEST_F(JobLogsTest, WithoutOptionsForTimesOneLogFollowsTheOther) {
  On(kAllocs,
     {List({Alloc("a1", 0, 1, "running"), Alloc("b1", 1, 2, "running")})});
  On(Merged("a1"), {Page("1", {{2, "a\n"}})});
  On(Merged("b1"), {Page("1", {{1, "b\n"}})});
  EXPECT_EQ(Run({"job", "logs", "web"}), 0);
  EXPECT_EQ(out_.str(), "[web.g[0]@node-1] a\n[web.g[1]@node-2] b\n");
}

TEST_F(JobLogsTest, MergesThePagesOfAllAllocationsByTime) {
  On(kAllocs,
     {List({Alloc("a1", 0, 1, "running"), Alloc("b1", 1, 2, "running")})});
  const std::string since = "&since=2000000000";
  On(Merged("a1", since), {Page("1", {{1, "old\n"}, {2, "a\n"}}, 9)});
  On(Merged("a1", "&cursor=1"), {Page("2", {{4, "c\n"}, {9, "late\n"}}, 9)});
  On(Merged("b1", since), {Page("1", {{3, "b\n"}, {5, "d\n"}})});
  EXPECT_EQ(Run({"job", "logs", "web", "--no-log-prefix", "--since", "2",
                 "--until", "8"}),
            0);
  EXPECT_EQ(out_.str() + err_.str(), "a\nb\nc\nd\n");
}

TEST_F(JobLogsTest, ALineWrittenDuringARoundWaitsForOlderOnes) {
  On("GET /v1/job/web", {kWeb, "{'Status':'dead'}"});
  On(kAllocs,
     {List({Alloc("a1", 0, 1, "running"), Alloc("b1", 1, 2, "running")}),
      List({Alloc("a1", 0, 1, "failed"), Alloc("b1", 1, 2, "failed")})});
  On(Merged("a1"), {Page("1", {}, 0, /*now=*/10)});
  On(Merged("b1"), {Page("1", {{12, "b\n"}}, 0, /*now=*/13)});
  On(Merged("a1", "&cursor=1"), {Page("2", {{11, "a\n"}})});
  On(Merged("b1", "&cursor=1"), {Page("1", {})});
  EXPECT_EQ(Run({"job", "logs", "web", "-ft", "--no-log-prefix"}), 0);
  EXPECT_EQ(out_.str(),
            "1970-01-01T00:00:11.000000000Z a\n"
            "1970-01-01T00:00:12.000000000Z b\n");
}

TEST_F(JobLogsTest, LogsWithoutTimesArePrintedWithAWarning) {
  On(kAllocs,
     {List({Alloc("a1", 0, 1, "running"), Alloc("b1", 1, 2, "running")})});
  const std::string since = "&since=2000000000";
  On(Merged("a1", since), {"!validation_failed must provide log type"});
  On(Log("a1", 0), {Frame(0, "a\n")});
  On(Merged("b1", since), {Page("1", {{0, "b\n"}})});
  EXPECT_EQ(Run({"job", "logs", "web", "--since", "2"}), 0);
  EXPECT_EQ(out_.str(), "[web.g[0]@node-1] a\n[web.g[1]@node-2] b\n");
  EXPECT_THAT(err_.str(), HasSubstr("(a1) on node-1 have no times"));
  EXPECT_THAT(err_.str(), HasSubstr("(b1) on node-2 have no times"));
}

}  // namespace
}  // namespace jaco::jobs::cli
