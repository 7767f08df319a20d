#include "jaco/jobs/files/copy_stage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "absl/strings/str_join.h"
#include "jaco/jobs/files/copy_paths.h"

namespace jaco::jobs::files {
namespace {

class CopyStageTest : public testing::Test {
 protected:
  CopyStageTest() {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    root_ = std::filesystem::canonical(root_);
    std::filesystem::create_directories(root_ + "/dir");
    std::ofstream(root_ + "/file") << "old";
    std::filesystem::create_symlink("dir", root_ + "/link");
  }
  ~CopyStageTest() override { std::filesystem::remove_all(root_); }

  // Returns the place below the root, or the error.
  template <typename Place>
  std::string Show(const absl::StatusOr<Place>& place) const {
    if (!place.ok()) return std::string(place.status().message());
    return place->directory.substr(root_.size()) + " " + place->name;
  }
  std::string Target(const std::string& path, bool is_directory) const {
    return Show(FindCopyTarget(root_ + path, "x", is_directory));
  }
  std::string Listing() const {
    std::set<std::string> paths;
    for (const auto& entry :
         std::filesystem::recursive_directory_iterator(root_))
      paths.insert(entry.path().string().substr(root_.size()));
    return absl::StrJoin(paths, " ");
  }

  std::string root_ = testing::TempDir() + "/copy-XXXXXX";
};

TEST_F(CopyStageTest, PathsFollowDockersRules) {
  using testing::HasSubstr;
  EXPECT_EQ(Target("/new", false), " new");
  EXPECT_EQ(Target("/new/", true), " new");
  EXPECT_THAT(Target("/new/", false), HasSubstr("does not exist"));
  EXPECT_THAT(Target("/new/deeper", true), HasSubstr("parent directory"));
  EXPECT_EQ(Target("/file", false), " file");
  EXPECT_THAT(Target("/file", true), HasSubstr("cannot replace a file"));
  EXPECT_EQ(Target("/link", true), "/dir x");
  ASSERT_EQ(mkfifo((root_ + "/fifo").c_str(), 0600), 0);
  EXPECT_THAT(Target("/fifo", false), HasSubstr("not a regular file"));
  EXPECT_EQ(Show(FindCopySource(root_ + "/link", false)), " link");
  EXPECT_EQ(Show(FindCopySource(root_ + "/link", true)), " dir");
  EXPECT_EQ(Show(FindCopySource(root_ + "/link/.", false)), "/dir .");
  EXPECT_EQ(NameOfCopy("a/b//"), "b");
  EXPECT_EQ(NameOfCopy("/"), ".");
}

TEST_F(CopyStageTest, ASymlinkToAMissingFileLeadsToThatFile) {
  using std::filesystem::create_symlink;
  create_symlink(root_ + "/dir/inner", root_ + "/outer");
  create_symlink("../link/new", root_ + "/dir/inner");
  create_symlink("missing/new", root_ + "/lost");
  create_symlink("loop", root_ + "/loop");
  EXPECT_EQ(Target("/outer", false), "/dir new");
  EXPECT_EQ(Target("/outer/", true), "/dir new");
  EXPECT_THAT(Target("/lost", false), testing::HasSubstr("parent directory"));
  EXPECT_THAT(Target("/loop", false), testing::HasSubstr("symbolic links"));
}

TEST_F(CopyStageTest, RefusesASourceThatTheKernelGenerates) {
  for (const char* path : {"/proc/meminfo", "/sys/fs/cgroup/."}) {
    EXPECT_THAT(FindCopySource(path, false).status().message(),
                testing::HasSubstr("would be empty"));
  }
}

TEST_F(CopyStageTest, RefusesADestinationThatIsASymlink) {
  for (const char* path : {"/link", "/link/", "/link/.", "/link//././"}) {
    EXPECT_THAT(CopyStage(root_ + path, false).Create().status().message(),
                testing::HasSubstr("it is a symlink"))
        << path;
  }
  EXPECT_TRUE(CopyStage(root_ + "/dir/.", false).Create().ok());
  EXPECT_TRUE(CopyStage(root_ + "/link/new", false).Create().ok());
}

TEST_F(CopyStageTest, RefusesASymlinkThatAppearsDuringTheCopy) {
  CopyStage stage(root_ + "/late", /*keeps_owners=*/false);
  std::ofstream(*stage.Create() + "/x") << "a";
  std::filesystem::create_symlink("dir", root_ + "/late");
  EXPECT_THAT(stage.Install("x").status().message(),
              testing::HasSubstr("it is a symlink"));
  EXPECT_FALSE(std::filesystem::exists(root_ + "/dir/x"));
}

TEST_F(CopyStageTest, DoesNotCreateTheTargetOfALinkFromAnEarlierCopy) {
  std::filesystem::create_symlink("dir/new", root_ + "/planted");
  for (const char* path : {"/planted", "/planted/", "/planted//", "/planted/."})
    EXPECT_FALSE(CopyStage(root_ + path, false).Create().ok()) << path;
}

TEST_F(CopyStageTest, InstallsOnlyTheRequestedName) {
  {
    CopyStage stage(root_ + "/dir", /*keeps_owners=*/false);
    const std::string directory = *stage.Create();
    std::ofstream(directory + "/wanted") << "a";
    std::ofstream(directory + "/extra") << "b";
    chmod((directory + "/wanted").c_str(), 04755);
    EXPECT_TRUE(stage.Install("wanted").ok());
  }
  EXPECT_EQ(Listing(), "/dir /dir/wanted /file /link");
  EXPECT_EQ(std::filesystem::status(root_ + "/dir/wanted").permissions(),
            std::filesystem::perms{0755});
}

TEST_F(CopyStageTest, DoesNotWriteThroughALinkFromAnEarlierCopy) {
  {
    CopyStage stage(root_, /*keeps_owners=*/false);
    const std::string directory = *stage.Create();
    std::filesystem::create_directories(directory + "/link");
    std::ofstream(directory + "/link/planted") << "a";
    EXPECT_FALSE(stage.Install(".").ok());
  }
  EXPECT_EQ(Listing(), "/dir /file /link");
}

}  // namespace
}  // namespace jaco::jobs::files
