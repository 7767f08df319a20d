#include "jaco/agent/inspect/alloc_files.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <thread>

#include "absl/strings/str_cat.h"
#include "jaco/agent/inspect/disk_meter.h"

namespace jaco::agent {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class AllocFilesTest : public testing::Test {
 protected:
  AllocFilesTest() {
    Write("t/local/a", "0123456789");
    Write("t/secrets/a", "hidden");
    Write("../outside/a", "hidden");
  }
  ~AllocFilesTest() override { fs::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) const {
    fs::create_directories((top_ / path).parent_path());
    std::ofstream(top_ / path) << text;
  }
  // Returns the bytes or the error message.
  std::string Read(const std::string& path, uint64_t offset = 0,
                   bool from_end = false) const {
    inspect::FileRead read;
    read.set_path(path);
    read.set_offset(offset);
    read.set_from_end(from_end);
    read.set_bytes_max(6);
    const auto chunk = ReadAllocFile(top_, read);
    return chunk.ok() ? chunk->data() : std::string(chunk.status().message());
  }
  uint64_t Size() const {
    return TreeMeter().Update({top_.string()}, {})[top_];
  }

  const fs::path root_ = absl::StrCat(testing::TempDir(), "/files", getpid());
  const fs::path top_ = root_ / "top";
};

TEST_F(AllocFilesTest, ReadsRanges) {
  EXPECT_EQ(Read("/t/./local//a"), "012345");
  EXPECT_EQ(Read("t/local/a", 8), "89");
  EXPECT_EQ(Read("t/local/a", UINT64_MAX), "");
  EXPECT_EQ(Read("t/local/a", 3, true), "789");
  EXPECT_EQ(Read("t/local/a", 99, true), "012345");
  EXPECT_THAT(Read("t/b"), HasSubstr("no such file"));
}

TEST_F(AllocFilesTest, FollowsOnlyLinksThatStayInside) {
  fs::create_symlink("../t/local", top_ / "t/in");
  fs::create_symlink("../../outside", top_ / "t/out");
  fs::create_symlink(root_ / "outside", top_ / "t/absolute");
  fs::create_symlink("loop", top_ / "t/loop");
  EXPECT_EQ(Read("t/in/a"), "012345");
  EXPECT_THAT(Read("../outside/a"), HasSubstr("escapes"));
  EXPECT_THAT(Read("t/out/a"), HasSubstr("escapes"));
  EXPECT_THAT(Read("t/absolute/a"), HasSubstr("not followed"));
  EXPECT_THAT(Read("t/loop"), HasSubstr("symbolic links"));
  fs::permissions(root_ / "outside/a", fs::perms::owner_read);
  fs::create_hard_link(root_ / "outside/a", top_ / "t/hard");
  EXPECT_THAT(Read("t/hard"), HasSubstr("hard link"));
}

TEST_F(AllocFilesTest, HidesSecretsByAnyPath) {
  fs::create_symlink("../secrets", top_ / "t/local/link");
  for (const char* path :
       {"t/secrets/a", "t/local/../secrets/missing", "t/local/link/a",
        "t/./secrets", "t/private/a", "t/SECRETS/a"}) {
    EXPECT_THAT(Read(path), HasSubstr("prohibited"));
    EXPECT_FALSE(StatAllocFile(top_, path).ok()) << path;
    EXPECT_FALSE(ListAllocFiles(top_, path).ok()) << path;
  }
  EXPECT_THAT(Read(std::string("t/secrets\0/a", 12)), HasSubstr("Invalid"));
  Write("t/local/secrets/a", "plain");
  EXPECT_EQ(Read("t/local/secrets/a"), "plain");
}

TEST_F(AllocFilesTest, StaysInsideWhileADirectoryBecomesALink) {
  const fs::path real = top_ / "t/local", link = top_ / "t/link";
  fs::create_symlink("../../outside", link);
  const std::jthread swapper([&](const std::stop_token& stop) {
    while (!stop.stop_requested())
      renameat2(AT_FDCWD, real.c_str(), AT_FDCWD, link.c_str(),
                RENAME_EXCHANGE);
  });
  for (int i = 0; i < 3000; ++i) ASSERT_NE(Read("t/local/a"), "hidden");
}

TEST_F(AllocFilesTest, DescribesButDoesNotOpenAFifo) {
  ASSERT_EQ(mkfifo((top_ / "t/fifo").c_str(), 0600), 0);
  EXPECT_THAT(Read("t/fifo"), HasSubstr("not a regular file"));
  EXPECT_FALSE(ListAllocFiles(top_, "t/fifo").ok());
  EXPECT_EQ(StatAllocFile(top_, "t/fifo")->mode(), "prw-------");
  EXPECT_EQ(ListAllocFiles(top_, "t")->files(0).name(), "fifo");
}

TEST_F(AllocFilesTest, DoesNotEnterABindMount) {
  if (unshare(CLONE_NEWNS) != 0 ||
      mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
    GTEST_SKIP() << "needs a mount namespace";
  }
  Write("../outside/large", std::string(1 << 20, 'x'));
  const fs::path point = top_ / "t/local";
  ASSERT_EQ(mount((root_ / "outside").c_str(), point.c_str(), nullptr, MS_BIND,
                  nullptr),
            0);
  EXPECT_THAT(Read("t/local/a"), HasSubstr("mount point"));
  EXPECT_EQ(ListAllocFiles(top_, "t")->files_size(), 2);
  EXPECT_LT(Size(), 1U << 20);
  umount(point.c_str());
}

TEST_F(AllocFilesTest, ALargeDirectoryIsTruncatedAndWalkedRarely) {
  for (int i = 0; i < kListedFilesMax; ++i)
    fs::create_hard_link(top_ / "t/local/a",
                         top_ / absl::StrCat("t/local/", i));
  const auto listing = ListAllocFiles(top_, "t/local");
  EXPECT_EQ(listing->files_size(), kListedFilesMax);
  EXPECT_TRUE(listing->truncated());
  TreeMeter meter;
  const std::vector<std::string> paths = {top_.string()};
  const auto first = meter.Update(paths, Instant());
  Write("t/more", std::string(1 << 20, 'x'));
  EXPECT_EQ(meter.Update(paths, Instant() + Milliseconds(50)), first);
  EXPECT_GT(meter.Update(paths, Instant() + Seconds(86'400)), first);
}

TEST_F(AllocFilesTest, LinksAndHolesTakeNoSpace) {
  Write("t/large", std::string(1 << 20, 'x'));
  const uint64_t before = Size();
  fs::create_hard_link(top_ / "t/large", top_ / "t/hard");
  fs::create_symlink("large", top_ / "t/soft");
  fs::resize_file(top_ / "t/local/a", 1 << 30);
  EXPECT_LT(Size(), before + (64 << 10));
}

}  // namespace
}  // namespace jaco::agent
