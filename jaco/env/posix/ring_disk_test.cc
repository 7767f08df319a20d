#include "jaco/env/posix/ring_disk.h"

#include <liburing.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"

namespace jaco::env {
namespace {

bool HostHasRingWrites(const std::string& directory) {
  io_uring ring = {};
  if (io_uring_queue_init(/*entries=*/2, &ring, /*flags=*/0) != 0) return false;
  io_uring_queue_exit(&ring);
  struct statfs info = {};
  return statfs(directory.c_str(), &info) == 0 &&
         (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC);
}

class RingDiskTest : public testing::Test {
 protected:
  static constexpr size_t kFileBytes = 1'000'000;

  void SetUp() override {
    ASSERT_NE(mkdtemp(directory_.data()), nullptr);
    file_ = files_.Open(directory_ + "/log", OpenMode::kCreate).value();
    ASSERT_TRUE(file_->Preallocate(kFileBytes).ok());
    ASSERT_TRUE(file_->Sync().ok());
    if (!HostHasRingWrites(directory_)) {
      GTEST_SKIP() << "this needs io_uring, and ext4 or XFS";
    }
    ASSERT_EQ(Append("head"), absl::OkStatus());
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  LogAppend Describe(const std::string& data) {
    const size_t offset = content_.size();
    const size_t preceding = offset % LogAppend::kBlockBytes;
    const absl::string_view all = content_ += data;
    return {file_.get(), offset, all.substr(offset),
            all.substr(offset - preceding, preceding), kFileBytes};
  }
  absl::Status Append(const std::string& data) {
    absl::Status result;
    disk_->Append(Describe(data), [&](const absl::Status& status) {
      result = status;
      loop_.Stop();
    });
    loop_.Run();
    return result;
  }
  void Write(const std::string& data) {
    EXPECT_TRUE(file_->WriteAt(content_.size(), data).ok());
    content_ += data;
  }
  bool HasContent() {
    std::string found(kFileBytes + 1, 'x');
    const auto file = files_.Open(directory_ + "/log", OpenMode::kRead).value();
    found.resize(file->ReadAt(0, found.size(), found.data()).value());
    return found == content_ + std::string(kFileBytes - content_.size(), '\0');
  }

  std::string directory_ = testing::TempDir() + "/jaco-ring-XXXXXX";
  std::string content_;
  PosixEventLoop loop_;
  PosixFileSystem files_;
  std::unique_ptr<File> file_;
  std::optional<RingDisk> disk_{std::in_place, &loop_, &files_};
};

TEST_F(RingDiskTest, AppendsMixWithReadsAndWrites) {
  for (size_t i = 1; i < 60; ++i) {
    const std::string data(i % 10 == 0 ? LogAppend::kDataBytesMax : i * 131,
                           static_cast<char>(i));
    ASSERT_EQ(Append(data), absl::OkStatus());
    if (i % 3 == 0) Write("mark");
    ASSERT_TRUE(i % 4 != 3 || HasContent()) << i;
  }
}

TEST_F(RingDiskTest, LeavesAPartialLastBlockToAJob) {
  Write(std::string(kFileBytes - 100, 'a'));
  EXPECT_TRUE(absl::IsUnavailable(Append("b")));
  EXPECT_EQ(file_->Size().value(), kFileBytes);
  EXPECT_TRUE(disk_->CanAppend());
}

TEST_F(RingDiskTest, OpensNoRingUntilAWriteCanUseIt) {
  const auto count_rings = [] {
    int rings = 0;
    for (const auto& open : std::filesystem::directory_iterator("/dev/fd")) {
      rings += std::filesystem::read_symlink(open) == "anon_inode:[io_uring]";
    }
    return rings;
  };
  EXPECT_EQ(count_rings(), 1);
  disk_.emplace(&loop_, &files_);
  Write(std::string(kFileBytes - 100, 'a'));
  EXPECT_TRUE(absl::IsUnavailable(Append("b")));
  EXPECT_EQ(count_rings(), 0);
}

TEST_F(RingDiskTest, AppendsAndLogJobsExcludeEachOther) {
  std::string order;
  const auto submit = [&](char name) {
    disk_->Submit(
        Lane::kLog,
        [&, name](FileSystem&) {
          order += name;
          return absl::OkStatus();
        },
        [&, name](const absl::Status&) {
          EXPECT_EQ(disk_->CanAppend(), name == 'c');
          if (name == 'c') loop_.Stop();
        });
  };
  disk_->Append(Describe("entry"), [&](const absl::Status&) {
    order += 'a';
    EXPECT_FALSE(disk_->CanAppend());
    submit('c');
  });
  EXPECT_FALSE(disk_->CanAppend());
  submit('b');
  loop_.Run();
  EXPECT_EQ(order, "abc");
}

TEST_F(RingDiskTest, TheDestructorFinishesAnAppend) {
  disk_->Append(Describe("entry"), [](const absl::Status&) { ADD_FAILURE(); });
  disk_.reset();
  EXPECT_TRUE(HasContent());
}

TEST_F(RingDiskTest, RecoveryWaitsUntilTheFileIsReleased) {
  auto waited = std::async(std::launch::async,
                           [this] { return files_.AwaitAppends(directory_); });
  EXPECT_EQ(waited.wait_for(std::chrono::milliseconds(50)),
            std::future_status::timeout);
  file_.reset();
  EXPECT_TRUE(waited.get().ok());
}

}  // namespace
}  // namespace jaco::env
