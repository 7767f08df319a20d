#include "jaco/env/posix/space_reclaimer.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::env {
namespace {

using ::testing::ElementsAre;

class SpaceReclaimerTest : public testing::Test {
 protected:
  static constexpr int64_t kStep = SpaceReclaimer::kStepBytesMin;
  static constexpr int64_t kBytes = 2 * kStep + 100;

  void SetUp() override {
    const Descriptor file = Open(O_WRONLY | O_CREAT | O_TRUNC);
    ASSERT_TRUE(WriteAll(file.get(), std::string(kBytes, 'x')));
    struct statfs info = {};
    ASSERT_EQ(fstatfs(file.get(), &info), 0);
    if (info.f_type != EXT4_SUPER_MAGIC && info.f_type != XFS_SUPER_MAGIC) {
      GTEST_SKIP() << "this needs ext4 or XFS";
    }
  }
  void TearDown() override {
    std::filesystem::remove(path_);
    std::filesystem::remove(link_);
  }

  Descriptor Open(int flags) const {
    return Descriptor(open(path_.c_str(), flags, 0600));
  }

  // Deletes the file. Returns its size at each pause and at the end.
  std::vector<int64_t> Delete(uint64_t free_bytes_min = 0) {
    // A descriptor with O_PATH does not count as an open file.
    const Descriptor observer = Open(O_PATH);
    std::vector<int64_t> sizes;
    const auto record_size = [&] {
      struct stat info = {};
      EXPECT_EQ(fstat(observer.get(), &info), 0);
      sizes.push_back(info.st_size);
    };
    Descriptor file = Open(O_RDONLY);
    std::filesystem::remove(path_);
    SpaceReclaimer(record_size, free_bytes_min).Close(std::move(file));
    record_size();
    return sizes;
  }

  const std::string path_ =
      testing::TempDir() + "/reclaimed" + std::to_string(getpid());
  const std::string link_ = path_ + ".link";
};

TEST_F(SpaceReclaimerTest, TruncatesADeletedFileInSteps) {
  EXPECT_THAT(Delete(), ElementsAre(kBytes, 2 * kStep, kStep, 0));
}

TEST_F(SpaceReclaimerTest, KeepsAFileThatHasAnotherName) {
  std::filesystem::create_hard_link(path_, link_);
  EXPECT_THAT(Delete(), ElementsAre(kBytes));
}

TEST_F(SpaceReclaimerTest, KeepsAFileThatIsBeingRead) {
  const Descriptor reader = Open(O_RDONLY);
  Delete();
  EXPECT_TRUE(ReadRest(reader.get(), 2 * kBytes) == std::string(kBytes, 'x'));
}

TEST_F(SpaceReclaimerTest, DoesNotPauseIfSpaceIsShort) {
  EXPECT_THAT(Delete(std::numeric_limits<uint64_t>::max()),
              ElementsAre(kBytes));
}

TEST_F(SpaceReclaimerTest, DoesNotPauseForSmallOrHugeFiles) {
  for (const int64_t bytes :
       {kStep / 2, SpaceReclaimer::kPendingBytesMax + 1}) {
    SetUp();
    std::filesystem::resize_file(path_, static_cast<uint64_t>(bytes));
    EXPECT_THAT(Delete(), ElementsAre(bytes));
  }
}

}  // namespace
}  // namespace jaco::env
