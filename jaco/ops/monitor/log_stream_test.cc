#include "jaco/ops/monitor/log_stream.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace jaco::net {
namespace {

// A short log that notifies its watchers.
class FakeTail final : public LogTail {
 public:
  LogPage Read(const LogRequest& request) override {
    asked = request;
    LogPage page;
    page.next = 1 + lines.size();
    page.lost = std::exchange(lost, 0);
    for (const LogLine& line : lines) {
      if (line.number > request.after && line.level >= request.least) {
        page.lines.push_back(line);
      }
    }
    return page;
  }
  Watcher Watch(absl::AnyInvocable<void()> changed) override {
    auto watcher =
        std::make_shared<absl::AnyInvocable<void()>>(std::move(changed));
    watching = watcher;
    return watcher;
  }

  void Write(LogLevel level, const std::string& text) {
    lines.push_back({2 + lines.size(), level, text});
    if (const auto watcher = watching.lock()) (*watcher)();
  }

  std::vector<LogLine> lines;
  std::weak_ptr<absl::AnyInvocable<void()>> watching;
  LogRequest asked;
  uint64_t lost = 0;
};

std::string Frame(const std::string& lines) {
  return absl::StrCat(R"({"Data":")", absl::Base64Escape(lines),
                      R"(","FileEvent":"log"})");
}

TEST(LogStreamTest, FramesAsNomadsClientsWantThem) {
  FakeTail tail;
  tail.Write(LogLevel::kInfo, "before");
  const auto stream = StreamLog(&tail, {});
  int ready = 0;
  const auto next = [&] { return stream->Next([&] { ++ready; }); };
  // The stream starts with a heartbeat, which confirms the connection to the
  // client.
  EXPECT_EQ(next(), "{}" + Frame("before\n"));
  EXPECT_EQ(tail.asked.limit, kLogStreamHistory);
  EXPECT_EQ(next(), "");
  EXPECT_EQ(ready, 0);
  tail.Write(LogLevel::kDebug, "not wanted");
  tail.Write(LogLevel::kError, "a");
  tail.Write(LogLevel::kInfo, "b");
  EXPECT_EQ(ready, 3);
  EXPECT_EQ(next(), Frame("a\nb\n"));
  EXPECT_EQ(next(), "");
  EXPECT_EQ(stream->Heartbeat(), "{}");
  tail.lost = 3;
  EXPECT_EQ(next(), Frame("[WARN] 3 lines are lost\n"));
}

TEST(LogStreamTest, PlainLines) {
  FakeTail tail;
  const auto stream =
      StreamLog(&tail, {.least = LogLevel::kWarning, .plain = true});
  EXPECT_EQ(stream->Next([] {}), "");
  EXPECT_EQ(stream->Heartbeat(), "");
  tail.Write(LogLevel::kWarning, "w");
  tail.Write(LogLevel::kInfo, "i");
  EXPECT_EQ(stream->Next([] {}), "w\n");
}

TEST(LogStreamTest, LinesAsJson) {
  FakeTail tail;
  tail.Write(LogLevel::kWarning,
             "2026-01-02T03:04:05.678Z warn  raft: a: \"b\"");
  const auto stream = StreamLog(&tail, {.plain = true, .json = true});
  EXPECT_EQ(stream->Next([] {}),
            R"({"@level":"warn","@message":"a: \"b\"","@module":"raft",)"
            R"("@timestamp":"2026-01-02T03:04:05.678Z"})"
            "\n");
}

TEST(LogStreamTest, AStreamThatIsGoneWatchesNothing) {
  FakeTail tail;
  auto stream = StreamLog(&tail, {});
  stream->Next([] { FAIL(); });
  stream.reset();
  EXPECT_TRUE(tail.watching.expired());
  tail.Write(LogLevel::kError, "a");
}

TEST(LogStreamTest, RequestsOfNomadsClients) {
  const auto read = [](const std::string& query) {
    return ReadLogStreamRequest(*Query::Of("/?" + query));
  };
  // The query that `nomad monitor` sends without flags.
  const auto request =
      read("log_json=false&log_level=&node_id=&server_id=&stale=");
  ASSERT_TRUE(request.ok());
  EXPECT_EQ(request->least, LogLevel::kInfo);
  EXPECT_FALSE(request->plain || request->json);
  EXPECT_EQ(read("log_level=DEBUG")->least, LogLevel::kDebug);
  EXPECT_EQ(read("log_level=Warn")->least, LogLevel::kWarning);
  EXPECT_EQ(read("log_level=TRACE")->least, LogLevel::kDebug);
  EXPECT_TRUE(read("plain=true&log_json=1")->json);
  EXPECT_EQ(read("log_level=loud").status().message(),
            "Unknown log level: loud");
  EXPECT_FALSE(read("plain=perhaps").ok());
}

}  // namespace
}  // namespace jaco::net
