#include "jaco/jobs/cli/job_input_files.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/hcl/hcl_tree.h"

namespace jaco::jobs::cli {
namespace {

class JobInputFilesTest : public ::testing::Test {
 protected:
  JobInputFilesTest() {
    std::filesystem::create_directories(home_ + "/d/e");
    std::ofstream(home_ + "/a.txt") << "${a}\r\n";
    std::ofstream(home_ + "/d/b.bin") << "\xff";
    std::ofstream(home_ + "/d/e/c.txt") << std::string(3 << 20, 'c');
  }
  ~JobInputFilesTest() override { std::filesystem::remove_all(home_); }

  // Returns the text of the result, or the error.
  std::string Evaluate(const std::string& expression) const {
    const std::string text = absl::StrCat("job j { a = ", expression, " }");
    hcl::Source source("f", text);
    const JobInputFiles files(home_);
    const std::map<std::string, std::string> none;
    const auto job = ReadHclJob(source, {none, {}, none, &files});
    return source.ok() ? job.items[0].text
                       : std::string(source.status().message());
  }

  std::string Matches(const std::string& pattern) const {
    return Evaluate(absl::StrCat(R"(join(" ", fileset(pathexpand("~"), ")",
                                 pattern, "\"))"));
  }

  const std::string home_ = ::testing::TempDir() + "job_input_files";
};

TEST_F(JobInputFilesTest, ReadsFilesUnchanged) {
  EXPECT_EQ(Evaluate(R"(file("~/a.txt"))"), "${a}\r\n");
  EXPECT_EQ(Evaluate(R"(filebase64("~/d/b.bin"))"), "/w==");
  EXPECT_EQ(Evaluate(R"(fileexists("~/a.txt"))"), "true");
  EXPECT_EQ(Evaluate(R"(fileexists("~/x") ? file("~/x") : "no")"), "no");
  EXPECT_EQ(Evaluate(R"(abspath("a/../b"))"),
            (std::filesystem::current_path() / "b").string());
}

TEST_F(JobInputFilesTest, GeneratesUuids) {
  EXPECT_EQ(Evaluate("uuidv4()").size(), 36);
  EXPECT_EQ(Evaluate("uuidv4() == uuidv4()"), "false");
}

TEST_F(JobInputFilesTest, ReportsUnusableFiles) {
  for (const char* call :
       {R"(file("~/x"))", R"(file("~/d"))", R"(file("~/d/b.bin"))",
        R"(fileexists("~/d"))", R"(try(file("~/d/e/c.txt"), 1))"}) {
    EXPECT_THAT(Evaluate(call), ::testing::StartsWith("f:1: file")) << call;
  }
}

TEST_F(JobInputFilesTest, MatchesPatterns) {
  EXPECT_EQ(Matches("*"), "a.txt");
  EXPECT_EQ(Matches("**/*.txt"), "a.txt d/e/c.txt");
  EXPECT_EQ(Matches("d/**"), "d/b.bin d/e/c.txt");
  EXPECT_EQ(Matches("?/[a-c].{txt,bin}"), "d/b.bin");
  EXPECT_EQ(Matches("missing/*"), "");
}

}  // namespace
}  // namespace jaco::jobs::cli
