#include "jaco/compose/cli/uploads/file_pack.h"

#include <unistd.h>

#include <cstdlib>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::compose::cli {
namespace {

class FilePackTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    world_.environment = [this](const char*) { return std::optional(root_); };
    Shell(R"sh(long=$(printf %0150d 0); mkdir -p a/empty a/$long
        printf %0512d 0 >a/$long/block; : >"a/$(printf 'new\nline\377')"
        echo run >a/run; chmod 700 a/run; ln -s /$long a/link; ln -s a top)sh");
  }
  void TearDown() override { agent::RemoveTree(root_); }

  std::string Shell(const std::string& script) {
    const auto output =
        agent::RunTool({"sh", "-ec", "umask 022; cd \"$0\"; " + script, root_});
    EXPECT_TRUE(output.ok()) << output.status();
    return output.value_or("");
  }
  // Returns the digest or the error.
  std::string Pack(const std::string& path) {
    const auto blob = PackFiles(world_, absl::StrCat(root_, "/", path), "c");
    return blob.ok() ? blob->digest : std::string(blob.status().message());
  }

  std::string root_ = ::testing::TempDir() + "/pack-XXXXXX";
  cmd::CliWorld world_;
};

TEST_F(FilePackTest, TarRestoresTheFiles) {
  const auto blob = PackFiles(world_, root_ + "/top", "c");
  ASSERT_TRUE(blob.ok()) << blob.status();
  EXPECT_EQ(Shell(absl::StrCat("cat ", agent::SharedPathOf(blob->file),
                               " >t; tar -xomf t; diff -r --no-dereference a c;"
                               "stat -c %a c/run; sha256sum <t")),
            absl::StrCat("700\n", blob->digest.substr(7), "  -\n"));
}

TEST_F(FilePackTest, DependsOnlyOnNamesContentsAndModes) {
  std::string digest = Pack("a");
  EXPECT_EQ(digest,
            "sha256:"
            "6af09664bc892a873d26e7e84782b743a70b5daa77e21b88c6e739b6a181e088");
  Shell("cp -r a b; touch -d @5 b/run; chmod g+w b; mkdir b/.git; mkfifo b/f");
  EXPECT_EQ(Pack("b"), digest);
  for (const char* change : {"echo ran >b/run", "chmod 600 b/run",
                             "rmdir b/empty", "ln -sf x b/link"}) {
    Shell(change);
    EXPECT_NE(Pack("b"), digest) << change;
    digest = Pack("b");
  }
}

TEST_F(FilePackTest, ExplainsWhatCannotBePacked) {
  using ::testing::HasSubstr;
  Shell("truncate -s 257M a/large; mkfifo pipe");
  EXPECT_THAT(Pack("a"), HasSubstr("/a: it has more than 256 MiB"));
  EXPECT_THAT(Pack("pipe"), HasSubstr("not a file or a directory"));
  EXPECT_THAT(Pack("none"), HasSubstr("/none: No such file"));
  EXPECT_EQ(Shell("ls"), "a\npipe\ntop\n");
}

}  // namespace
}  // namespace jaco::compose::cli
