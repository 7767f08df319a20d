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

  // Unpacks ../archive. Runs the script `meanwhile` before the files are
  // installed. Returns true on success.
  bool Unpack(const std::string& name,
              const std::string& meanwhile = "") const {
    StagedArchive archive(name, /*keeps_owners=*/false);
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
    Shell(meanwhile);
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

TEST_F(StagedArchiveTest, ADeletedTemporaryFileChangesNoFile) {
  Shell(
      "echo old >a; cd ../from; echo new >a; touch b; tar -cf ../archive a b");
  for (const char* script : {"rm -r .jaco-cp-*", "rm .jaco-cp-*/b"}) {
    EXPECT_FALSE(Unpack(".", script)) << script;
    EXPECT_EQ(Shell("ls -A; cat a"), "a\nold\n") << script;
  }
}

TEST_F(StagedArchiveTest, DoesNotMissWhatTarIgnores) {
  Shell(
      "cd ../from; touch a b; (tar -V label -cf - a; tar -cf - b) >../archive");
  EXPECT_TRUE(Unpack("."));
  EXPECT_EQ(Shell("ls -A"), "a\n");
}

TEST_F(StagedArchiveTest, AcceptsTwoNamesForADirectory) {
  Shell(
      "mkdir v1; ln -s v1 now; cd ../from; cp -a ../to/. .; touch v1/a v1/b; "
      "tar --hard-dereference -cf ../archive now/a v1/a v1/b");
  EXPECT_TRUE(Unpack("."));
  EXPECT_EQ(Shell("ls -A v1"), "a\nb\n");
}

TEST_F(StagedArchiveTest, FilesLoseSetIdWithTheirOwner) {
  Shell(
      "cd ../from; mkdir d; touch d/a; chmod 6750 d/a; chmod 2755 d; "
      "tar -cf ../archive d");
  EXPECT_TRUE(Unpack("."));
  EXPECT_EQ(Shell("stat -c %a d d/a"), "2755\n750\n");
}

TEST_F(StagedArchiveTest, TheDestinationHasTheTimeOfTheInstallation) {
  Shell("cd ../from; touch a; tar -cf ../archive a");
  EXPECT_TRUE(Unpack(".", "touch -d 2020-01-01 ."));
  EXPECT_NE(Shell("date -r . +%Y"), "2020\n");
}

TEST_F(StagedArchiveTest, FollowsTheSymlinksOfTheArchive) {
  const std::string real(120, 'v');
  for (const char* format : {"gnu", "posix"}) {
    Shell(absl::StrCat(
        "rm -rf ./* ../from/*; mkdir old; ln -s old now; cd ../from; v=", real,
        "; mkdir -p $v/d; ln -s $v next; ln -s next now; echo new >now/d/a; "
        "ln now/d/a hard; tar --no-recursion -cf ../archive -H ",
        format, " $v next now now/d ./now/d/a hard"));
    EXPECT_TRUE(Unpack(".")) << format;
    EXPECT_EQ(
        Shell("rmdir old; diff -r --no-dereference . ../from; stat -c %h hard"),
        "2\n");
  }
}

TEST_F(StagedArchiveTest, RefusesSymlinksThatMayLeadOutOrLoop) {
  for (const char* target : {"../from", "$PWD", "link"}) {
    Shell(absl::StrCat(
        "cd ../from; touch a; ln -sfn ", target,
        " link; tar -cf ../archive --transform=s,^a,link/a, link a"));
    EXPECT_FALSE(Unpack(".")) << target;
    EXPECT_EQ(Shell("ls -A"), "") << target;
  }
}

TEST_F(StagedArchiveTest, SkipsDevices) {
  Shell("cd ../from; touch a z; tar -cf ../archive a -C /dev null -C $PWD z");
  EXPECT_TRUE(Unpack("."));
  EXPECT_EQ(Shell("ls -A"), "a\nz\n");
}

}  // namespace
}  // namespace jaco::jobs::files
