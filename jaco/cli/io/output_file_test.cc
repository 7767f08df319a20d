#include "jaco/cli/io/output_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

class OutputFileTest : public testing::Test {
 protected:
  OutputFileTest() {
    std::string name = absl::StrCat(testing::TempDir(), "/output-XXXXXX");
    directory_ = mkdtemp(name.data());
  }
  ~OutputFileTest() override { std::filesystem::remove_all(directory_); }

  std::string PathOf(absl::string_view name) const {
    return absl::StrCat(directory_, "/", name);
  }
  static std::string Read(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }
  size_t CountFiles() const {
    size_t count = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_)) {
      count += file.exists() ? 1 : 0;
    }
    return count;
  }

  std::string directory_;
};

TEST_F(OutputFileTest, DoesNotReuseExistingNames) {
  std::ofstream(PathOf("file.tmp")) << "notes";
  std::ofstream(PathOf("file")) << "old";
  const auto file = OutputFile::Find(PathOf("file"), nullptr);
  ASSERT_TRUE(file.ok()) << file.status();
  ASSERT_TRUE(file->Write("new").ok());
  EXPECT_EQ(Read(PathOf("file")), "new");
  EXPECT_EQ(Read(PathOf("file.tmp")), "notes");
  struct stat info = {};
  ASSERT_EQ(stat(PathOf("file").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777u, 0600u);
  EXPECT_EQ(CountFiles(), 2u);
}

TEST_F(OutputFileTest, LeavesNothingWhereItCannotWrite) {
  const auto file = OutputFile::Find(PathOf("file"), nullptr);
  ASSERT_TRUE(file.ok()) << file.status();
  std::filesystem::create_directory(PathOf("file"));
  EXPECT_FALSE(file->Write("new").ok());
  EXPECT_EQ(CountFiles(), 1u);
}

}  // namespace
}  // namespace jaco::cmd
