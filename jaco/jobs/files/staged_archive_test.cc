#include "jaco/jobs/files/staged_archive.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/copy_paths.h"

namespace jaco::jobs::files {
namespace {

// The working directory is the destination, and ../from has the sources.
class StagedArchiveTest : public testing::Test {
 protected:
  StagedArchiveTest() {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    std::filesystem::create_directory(root_ + "/from");
    std::filesystem::create_directory(root_ + "/to");
    std::filesystem::current_path(root_ + "/to");
  }
  ~StagedArchiveTest() override {
    std::filesystem::current_path(home_);
    std::filesystem::remove_all(root_);
  }

  static std::string Shell(const std::string& script) {
    // NOLINTNEXTLINE(bugprone-command-processor)
    std::FILE* const pipe = popen(("set -e; " + script).c_str(), "r");
    std::string output = env::ReadRest(fileno(pipe), 1 << 20);
    EXPECT_EQ(pclose(pipe), 0) << script << ": " << output;
    return output;
  }

  // Unpacks ../archive. Returns true on success.
  bool Unpack(const std::string& name) const {
    StagedArchive archive(name);
    const env::Descriptor input =
        env::OpenRegularAt(AT_FDCWD, "../archive", O_RDONLY);
    const env::Descriptor fed =
        env::OpenRegularAt(AT_FDCWD, "../fed", O_RDWR | O_CREAT | O_TRUNC);
    const absl::Status status = archive.Feed(input.get(), fed.get());
    lseek(fed.get(), 0, SEEK_SET);
    std::vector<std::string> command = UnpackCommand(name, false);
    command.push_back("--directory=" + root_ + "/to");
    for (const std::string& option : archive.TarOptions())
      command.push_back(option);
    int result = -1;
    waitpid(*env::Spawn(command[0], command, {}, {fed.get(), 1, 2}), &result,
            0);
    return status.ok() && result == 0 && archive.Install().ok();
  }

  const std::filesystem::path home_ = std::filesystem::current_path();
  std::string root_ = testing::TempDir() + "/staged-XXXXXX";
};

TEST_F(StagedArchiveTest, MergesATreeInEachFormat) {
  Shell(absl::StrCat(
      "cd ../from; deep=", std::string(90, 'a'), "/", std::string(90, 'b'),
      "; mkdir -p $deep; echo deep >$deep/file; echo new >file; ln file hard; "
      "ln -s file link; for i in $(seq 30); do echo x | dd of=holes bs=16k "
      "seek=$i status=none; done; chmod 750 $deep; "
      "find . -exec touch -hd 2020-01-01 {} +"));
  const std::string list = "; find . -printf '%p %m %n %l %T@\\n' | sort";
  for (const char* options : {"-H ustar", "-SH gnu", "-SH posix"}) {
    SCOPED_TRACE(options);
    Shell(
        absl::StrCat("rm -rf copy; mkdir copy; echo old >copy/file; "
                     "echo mine >copy/own; tar -cf ../archive -C .. ",
                     options, " from"));
    ASSERT_TRUE(Unpack("copy"));
    EXPECT_EQ(Shell("date -r copy +%Y; cat copy/own; rm copy/own; "
                    "touch -r ../from copy; diff -r ../from copy"),
              "2020\nmine\n");
    EXPECT_EQ(Shell("cd copy" + list), Shell("cd ../from" + list));
  }
}

TEST_F(StagedArchiveTest, AnIncompleteArchiveChangesNoFile) {
  Shell(
      "echo old >a; echo old >b; cd ../from; echo new >a; seq 100000 >b; "
      "tar -cf ../whole a b");
  for (const int size : {1536, 2000, 65536, 300000}) {
    Shell(absl::StrCat("head -c ", size, " ../whole >../archive"));
    EXPECT_FALSE(Unpack(".")) << size;
    EXPECT_EQ(Shell("ls -A; cat a b"), "a\nb\nold\nold\n") << size;
  }
}

TEST_F(StagedArchiveTest, RenamesASingleFile) {
  Shell("echo old >b; cd ../from; echo new >a; tar -cf ../archive a");
  EXPECT_TRUE(Unpack("b"));
  EXPECT_EQ(Shell("ls -A; cat b"), "b\nnew\n");
}

TEST_F(StagedArchiveTest, ARefusedMemberChangesNoFile) {
  Shell(
      "echo old >a; echo old >b; cd ../from; echo new >a; mkdir b; "
      "tar -cf ../archive a b");
  EXPECT_FALSE(Unpack("."));
  EXPECT_EQ(Shell("ls -A; cat a b"), "a\nb\nold\nold\n");
}

}  // namespace
}  // namespace jaco::jobs::files
