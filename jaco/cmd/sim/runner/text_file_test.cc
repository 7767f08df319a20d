#include "jaco/cmd/sim/runner/text_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

using ::testing::HasSubstr;

class TextFileTest : public ::testing::Test {
 protected:
  TextFileTest() {
    std::filesystem::remove_all(directory_);
    std::filesystem::create_directories(directory_);
  }
  std::string Path(const std::string& name) const {
    return absl::StrCat(directory_, "/", name);
  }
  size_t CountFiles() const {
    size_t count = 0;
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
      static_cast<void>(entry);
      ++count;
    }
    return count;
  }

  const std::string directory_ = absl::StrCat(
      ::testing::TempDir(), "/",
      ::testing::UnitTest::GetInstance()->current_test_info()->name());
};

TEST_F(TextFileTest, AFileThatIsReplacedKeepsItsMode) {
  ASSERT_TRUE(SaveText("old", Path("a")).ok());
  ASSERT_EQ(chmod(Path("a").c_str(), 0640), 0);
  ASSERT_TRUE(SaveText("new", Path("a")).ok());
  EXPECT_EQ(*LoadText(Path("a")), "new");
  struct stat info = {};
  ASSERT_EQ(stat(Path("a").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0640u);
  EXPECT_EQ(CountFiles(), 1u);
}

TEST_F(TextFileTest, PreservesSymlink) {
  ASSERT_TRUE(SaveText("old", Path("a")).ok());
  std::filesystem::create_symlink("a", Path("link"));
  ASSERT_TRUE(SaveText("new", Path("link")).ok());
  EXPECT_TRUE(std::filesystem::is_symlink(Path("link")));
  EXPECT_EQ(*LoadText(Path("a")), "new");
}

// The name is too long to add a suffix for the temporary file. This has the
// same effect as a directory in which no file can be created.
TEST_F(TextFileTest, WritesInPlaceWithoutTemporaryFile) {
  const std::string path = Path(std::string(255, 'a'));
  ASSERT_TRUE(SaveText("old", path).ok());
  ASSERT_TRUE(SaveText("new", path).ok());
  EXPECT_EQ(*LoadText(path), "new");
}

TEST_F(TextFileTest, AnErrorNamesThePathBeforeARunAndAfterIt) {
  for (const std::string& bad : {Path("no/such"), directory_, Path("")}) {
    EXPECT_THAT(CheckSavable(bad).ToString(),
                HasSubstr(bad + ": cannot be written"));
    EXPECT_THAT(SaveText("a", bad).ToString(),
                HasSubstr(bad + ": cannot be written"));
  }
  EXPECT_TRUE(CheckSavable("/dev/full").ok());
  EXPECT_THAT(SaveText("a", "/dev/full").ToString(), HasSubstr("No space"));
}

TEST_F(TextFileTest, StreamsAreKnown) {
  EXPECT_EQ(PlaceOf("-"), Place::kStream);
  EXPECT_EQ(PlaceOf("/dev/stdout"), Place::kStream);
  EXPECT_EQ(PlaceOf("/dev/full"), Place::kStream);
  EXPECT_EQ(PlaceOf(Path("a")), Place::kFree);
  ASSERT_TRUE(SaveText("a", Path("a")).ok());
  EXPECT_EQ(PlaceOf(Path("a")), Place::kFile);
  EXPECT_EQ(MessageStreamFor("-"), stderr);
  EXPECT_EQ(MessageStreamFor(Path("a")), stdout);
}

TEST_F(TextFileTest, NewTextsGetNewNames) {
  EXPECT_EQ(*SaveAsNew("1", Path("7"), ".scenario"), Path("7.scenario"));
  EXPECT_EQ(*SaveAsNew("2", Path("7"), ".scenario"), Path("7-2.scenario"));
  EXPECT_EQ(*SaveAsNew("3", Path("7"), ".scenario"), Path("7-3.scenario"));
  EXPECT_EQ(*SaveAsNew("2", Path("7"), ".scenario"), Path("7-2.scenario"));
  EXPECT_EQ(*LoadText(Path("7.scenario")), "1");
  EXPECT_FALSE(SaveAsNew("1", Path("no/7"), ".scenario").ok());
}

}  // namespace
}  // namespace jaco::sim
