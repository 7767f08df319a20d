#include "jaco/agent/inspect/merged_log.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/agent/task/log_times.h"

namespace jaco::agent {
namespace {

class MergedLogTest : public testing::Test {
 protected:
  static constexpr int64_t kMillisecond = 1'000'000;

  MergedLogTest() {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    place_ = {root_, root_ + "/control", "web"};
    std::filesystem::create_directories(root_ + "/alloc/logs");
    std::filesystem::create_directories(place_.control_path);
  }
  ~MergedLogTest() override {
    for (auto& writer : writers_) writer.reset();
    std::filesystem::remove_all(root_);
  }

  // Starts an attempt. Without `marks_max`, the supervisor is an older one.
  void Start(std::optional<uint64_t> marks_max, uint64_t file_bytes = 1 << 20) {
    for (const size_t i : {0, 1}) {
      LogLocation place = place_;
      place.is_stderr = i == 1;
      writers_[i].reset();
      writers_[i].emplace(place, 2, file_bytes);
    }
    times_.reset();
    if (marks_max) times_.emplace(place_.control_path, *marks_max * 24, Ends());
  }
  LogOffsets Ends() const { return {writers_[0]->end(), writers_[1]->end()}; }
  void Write(int64_t ms, size_t stream, const std::string& text) {
    if (times_) times_->Mark(ms * kMillisecond, stream == 1, Ends());
    writers_[stream]->Append(text);
  }

  // Returns the chunks as "MS>stdout" and "MS!stderr".
  std::string Read(const inspect::LogQuery& query = {}) const {
    std::string text;
    const inspect::LogPage page = ReadMergedLog(place_, query);
    for (const inspect::LogChunk& chunk : page.chunks()) {
      absl::StrAppend(&text, chunk.unix_ns() / kMillisecond,
                      chunk.is_stderr() ? "!" : ">", chunk.data());
    }
    return text;
  }
  std::string Tail(uint64_t lines) const {
    inspect::LogQuery query;
    query.set_tail_lines(lines);
    return Read(query);
  }
  std::string Since(int64_t ms) const {
    inspect::LogQuery query;
    query.set_since_unix_ns(ms * kMillisecond);
    return Read(query);
  }

  std::string root_ = testing::TempDir() + "/merged-XXXXXX";
  LogLocation place_;
  std::array<std::optional<LogWriter>, 2> writers_;
  std::optional<LogTimesWriter> times_;
};

TEST_F(MergedLogTest, KeepsTheOrderWithinOneMillisecond) {
  EXPECT_EQ(Read(), "");
  Start(100);
  Write(1, 0, "a\n");
  Write(1, 0, "b\n");
  Write(1, 1, "c\n");
  Write(1, 0, "d\n");
  Write(2, 1, "e\n");
  EXPECT_EQ(Read(), "1>a\nb\n1!c\n1>d\n2!e\n");
  EXPECT_EQ(LogTimes(place_.control_path).size(), 3U);
  inspect::LogQuery query;
  query.set_omits_stdout(true);
  EXPECT_EQ(Read(query), "1!c\n2!e\n");
}

TEST_F(MergedLogTest, TailAndSinceSelectWholeLinesOfBothStreams) {
  Start(100);
  Write(1, 0, "a\nlo");
  Write(2, 1, "b\n\n");
  Write(3, 0, "ng\n");
  Write(4, 1, "end");
  EXPECT_EQ(Tail(0), "");
  EXPECT_EQ(Tail(1), "4!end");
  EXPECT_EQ(Tail(2), "1>lo3>ng\n4!end");
  EXPECT_EQ(Tail(3), "1>lo2!\n3>ng\n4!end");
  EXPECT_EQ(Tail(99), Read());
  EXPECT_EQ(Since(1), Read());
  EXPECT_EQ(Since(3), Tail(2));
}

TEST_F(MergedLogTest, OutputOfOlderSupervisorsHasNoTime) {
  Start(std::nullopt);
  Write(1, 0, "a\n");
  Start(100);
  Write(5, 0, "b\n");
  times_->Finish(6 * kMillisecond, Ends());
  Start(std::nullopt);
  Write(7, 0, "c\n");
  Start(100);
  Write(9, 0, "d\n");
  EXPECT_EQ(Read(), "0>a\n5>b\n0>c\n9>d\n");
  EXPECT_EQ(Since(4), Read());
  EXPECT_EQ(Since(8), "0>c\n9>d\n");
  EXPECT_EQ(Since(10), "");
}

TEST_F(MergedLogTest, WithoutTimesTheTailHasTheEndOfEachStream) {
  Start(std::nullopt);
  Write(1, 1, "a\nb\n");
  Write(2, 0, "c\nd\n");
  EXPECT_EQ(Tail(1), "0>d\n0!b\n");
}

TEST_F(MergedLogTest, LogsAndTimesRotateIndependently) {
  Start(/*marks_max=*/2, /*file_bytes=*/6);
  for (int i = 1; i <= 9; ++i) Write(i, 0, absl::StrCat(i, "\n"));
  EXPECT_EQ(Read(), "0>4\n5\n6\n7>7\n8>8\n9>9\n");
  EXPECT_EQ(LogTimes(place_.control_path).size(), 3U);
  EXPECT_EQ(Since(8), "8>8\n9>9\n");
  EXPECT_EQ(Tail(99), Read());
  inspect::LogQuery behind;
  behind.set_stdout_offset(2);
  EXPECT_EQ(ReadMergedLog(place_, behind).skipped_bytes(), 4U);
}

TEST_F(MergedLogTest, AMarkThatCannotBeWrittenLosesNoOutput) {
  Start(100);
  rlimit before = {};
  getrlimit(RLIMIT_FSIZE, &before);
  const rlimit two_marks = {.rlim_cur = 50, .rlim_max = before.rlim_max};
  const auto handler = signal(SIGXFSZ, SIG_IGN);
  setrlimit(RLIMIT_FSIZE, &two_marks);
  for (int i = 1; i <= 4; ++i) Write(i, 0, absl::StrCat(i, "\n"));
  setrlimit(RLIMIT_FSIZE, &before);
  signal(SIGXFSZ, handler);
  Write(5, 0, "5\n");
  EXPECT_EQ(Read(), "1>1\n0>2\n3\n4\n5>5\n");
}

TEST_F(MergedLogTest, MarksOfOutputThatACrashHasLostAreDropped) {
  Start(100);
  Write(1, 0, "a\n");
  times_->Mark(2 * kMillisecond, false, {50, 0});
  std::filesystem::resize_file(place_.control_path + "/times", 100);
  Start(100);
  Write(3, 0, "b\n");
  EXPECT_EQ(Read(), "1>a\n3>b\n");
}

TEST_F(MergedLogTest, PagesContinueEachOther) {
  Start(1 << 20);
  std::string written, read;
  for (int i = 1; i <= kLogPageChunksMax + 500; ++i) {
    const std::string text(i % 500 == 0 ? 100'000 : 1,
                           static_cast<char>('a' + i % 26));
    Write(i, i % 3 == 0 ? 1 : 0, text);
    written += text;
  }
  inspect::LogQuery query;
  for (uint64_t remaining = 1; remaining > 0;) {
    const inspect::LogPage page = ReadMergedLog(place_, query);
    for (const inspect::LogChunk& chunk : page.chunks()) read += chunk.data();
    query.set_stdout_offset(page.stdout_offset());
    query.set_stderr_offset(page.stderr_offset());
    remaining = page.remaining_bytes();
    ASSERT_EQ(read.size() + remaining, written.size());
  }
  EXPECT_TRUE(read == written);
}

}  // namespace
}  // namespace jaco::agent
