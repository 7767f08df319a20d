#include "jaco/jobs/files/project_volume.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"

namespace jaco::jobs::files {
namespace {

using testing::HasSubstr;

// The directory `local` is the project's, and `v` shows the volume's files.
class ProjectVolumeTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    top_ = env::OpenDirectoryAt(AT_FDCWD, root_);
    ASSERT_TRUE(
        Sh("mkdir -p seed local/d volume/.jaco-project; echo 1 >local/a; echo "
           "2 >local/d/b; "
           "cp -a local first; cp -a local volume/content; ln -s "
           "volume/content v"));
    imported_ = Scan(At("local")).value();
    WriteState(kImportedFile, Encode(imported_));
    WriteState(kImportIdFile, "id");
  }
  void TearDown() override { Sh("rm -rf " + root_); }

  bool Sh(const std::string& script) const {
    // NOLINTNEXTLINE(bugprone-command-processor)
    return system(absl::StrCat("set -e; cd ", root_, "; ", script).c_str()) ==
           0;
  }
  Tree At(const std::string& name) const { return {top_.get(), name}; }
  void WriteState(const char* name, const std::string& text) const {
    std::ofstream(absl::StrCat(root_, "/volume/", kStateDirectory, "/", name))
        << text;
  }
  ProjectVolume Open() const {
    return ProjectVolume::Open(root_ + "/volume", "p").value();
  }

  // Runs a script, and returns the revision that `local` then makes.
  Changes After(const std::string& script) const {
    EXPECT_TRUE(Sh(script));
    Changes changes{"id"};
    Manifest local = Scan(At("local")).value();
    for (const auto& [path, entry] : imported_) local.try_emplace(path);
    for (const auto& [path, entry] : local) {
      if (entry == EntryAt(imported_, path)) continue;
      changes.entries[path] = entry;
      if (entry.kind == Entry::kFile)
        Sh(absl::StrCat("cp local", path.substr(sizeof(kContent) - 1), " seed/",
                        entry.content));
    }
    return changes;
  }
  std::string Merge(const Changes& changes,
                    const std::string& scope = kContent) const {
    return Open()
        .Merge(scope, changes, env::OpenDirectoryAt(top_.get(), "seed").get(),
               owner_)
        .ToString();
  }

  const Owner owner_ = {getuid(), getgid()};
  std::string root_ = testing::TempDir() + "/project-XXXXXX";
  env::Descriptor top_;
  Manifest imported_;
};

TEST_F(ProjectVolumeTest, DeploysAndRollsBackEveryKindOfChange) {
  for (const char* script :
       {"echo 3 >local/a", "chmod +x local/a", "rm -r local/d",
        "echo 4 >local/d",
        "rm local/a; mkdir -p local/a/x; ln -s /etc local/a/x/l"}) {
    ASSERT_EQ(Merge(After(script)), "OK") << script;
    EXPECT_TRUE(Scan(At("volume/content")) == Scan(At("local"))) << script;
  }
  EXPECT_TRUE(Open().IsUnwritten(1 << 20));
  ASSERT_EQ(Merge({"id"}), "OK");
  EXPECT_TRUE(Scan(At("volume/content")).value() == imported_);
}

TEST_F(ProjectVolumeTest, KeepsWhatTasksWrote) {
  ASSERT_EQ(
      Merge(After(
          "echo row >v/a; echo new >v/d/c; rm -r local/d; chmod +x local/a")),
      "OK");
  EXPECT_TRUE(
      Sh("grep -q row v/a; test -x v/a; test -e v/d/c; test ! -e v/d/b"));
  EXPECT_FALSE(Open().IsUnwritten(1 << 20));
}

TEST_F(ProjectVolumeTest, AConflictChangesNothing) {
  EXPECT_THAT(Merge(After("echo row >v/d/b; echo 3 | tee local/a >local/d/b")),
              HasSubstr("both changed ./d/b;"));
  EXPECT_THAT(Merge(After("rm local/d/b")), HasSubstr("both changed ./d/b;"));
  EXPECT_TRUE(Sh("cmp first/a v/a; grep -q row v/d/b"));
}

TEST_F(ProjectVolumeTest, AJournalBelongsToItsDatabase) {
  EXPECT_THAT(Merge(After("echo row >v/a-wal; echo 3 >local/a")),
              HasSubstr("both changed ./a;"));
}

TEST_F(ProjectVolumeTest, FollowsNoLinkOfATask) {
  EXPECT_NE(
      Merge(After("rm -r v/d; ln -s $PWD/first/d v/d; echo 3 >local/d/b")),
      "OK");
  EXPECT_TRUE(Sh("grep -q 2 first/d/b"));
  for (const char* line :
       {"f\t0\tab\t\t\tcontent/../x", "f\t0\t../x\t\t\tcontent",
        "d\t0\t\t\t\t/etc", "f\t2541\tab\t\t\tcontent"})
    EXPECT_FALSE(DecodeManifest(absl::StrCat(line, "\n\n")).ok()) << line;
}

TEST_F(ProjectVolumeTest, AMountMergesOnlyItsOwnPartOfItsOwnImport) {
  ASSERT_EQ(Merge(After("echo 3 | tee local/a >local/d/b")), "OK");
  ASSERT_EQ(Merge({"id"}, "content/d"), "OK");
  ASSERT_EQ(Merge({"other"}), "OK");
  EXPECT_TRUE(
      Sh("cmp local/a v/a; cmp first/d/b v/d/b; rm -r volume; mkdir volume"));
  EXPECT_THAT(Merge({"id"}), HasSubstr("lacks the imported files"));
}

TEST_F(ProjectVolumeTest, AnOutdatedSeedKeepsLaterEdits) {
  const Changes first = After("echo first | tee local/a >local/gone");
  const Changes second =
      After("echo second >local/a; rm -r local/d local/gone");
  const auto start = [&](const std::string& user, const Changes& changes) {
    const Changes wanted = Open().WithLaterEdits(user, changes);
    EXPECT_EQ(Merge(wanted), "OK") << user;
  };
  start("web 1", first);
  ASSERT_TRUE(Open().Record({0, {"web 1"}, second.entries}).ok());
  start("worker 2", second);
  start("web 1", first);
  EXPECT_TRUE(Sh("diff -r local v"));
  const Changes never_merged = After("echo third >local/a");
  ASSERT_TRUE(Open().Record({0, {"web 1"}, never_merged.entries}).ok());
  start("web 1", first);
  EXPECT_TRUE(Sh("grep -q second v/a"));
  start("worker 1", first);  // A rollback.
  start("web 1", first);
  EXPECT_TRUE(Sh("grep -q first v/a; test -e v/gone; test -e v/d/b"));
}

TEST_F(ProjectVolumeTest, AnOutdatedSeedMergesWhatTheVolumeLacks) {
  const Changes first = After("echo first | tee local/a >local/d/b");
  const Changes second = After("echo second >local/a");
  const LaterEdits later{7, {"cron 1"}, second.entries};
  ASSERT_TRUE(Open().Record(later).ok());
  ASSERT_EQ(Merge(second, "content/a"), "OK");
  const Changes wanted = Open().WithLaterEdits("cron 1", first);
  ASSERT_EQ(Merge(wanted), "OK");
  EXPECT_TRUE(Sh("diff -r local v"));
  EXPECT_TRUE(DecodeVolumeFiles(Encode(Open().Describe().value()))->later ==
              later);
}

TEST_F(ProjectVolumeTest, UndoesAnInterruptedMerge) {
  WriteState("pending",
             Encode(After("echo 3 | tee local/x local/y >v/x").entries));
  ASSERT_EQ(Merge({"id"}), "OK");
  EXPECT_TRUE(Sh("diff -r first v"));
}

TEST_F(ProjectVolumeTest, AFileThatBothSidesHaveCountsAsImported) {
  const Changes changes = After("echo row | tee local/a >v/a");
  EXPECT_EQ(Open().Check(changes.entries, /*accepts=*/true)->agreed.size(), 1);
  EXPECT_EQ(Merge(After("echo 3 >local/a")), "OK");
  EXPECT_EQ(Merge({"id"}), "OK");
  EXPECT_TRUE(Sh("grep -q row v/a"));
}

TEST_F(ProjectVolumeTest, RescuesEachCopyOnceAndNeverMixesThem) {
  ASSERT_TRUE(
      Sh("rm -r volume; mkdir volume; for c in x y z; do cp -a first $c; echo "
         "$c >$c/$c; done; "
         "echo x >x/a; echo z >z/a; rm y/d/b"));
  std::string set_aside;
  for (const char* copy : {"x", "y", "z", "z"}) {
    const auto note = [&](const env::Descriptor&, const std::string&) {
      set_aside += copy;
      return absl::OkStatus();
    };
    EXPECT_EQ(
        Open().Rescue(copy, At("first"), At(copy), owner_, note).ToString(),
        "OK");
  }
  EXPECT_EQ(set_aside, "z");
  EXPECT_TRUE(Sh(
      "cmp x/a v/a; cmp x/x v/x; cmp y/y v/y; test ! -e v/z; test ! -e v/d/b"));
}

TEST_F(ProjectVolumeTest, HolesAreZerosAndUnchangedFilesAreNotRead) {
  ASSERT_TRUE(Sh("truncate -s 1000000 x; echo end >>x; cp --sparse=never x y"));
  EXPECT_TRUE(ReadEntry(top_.get(), "x").value() ==
              ReadEntry(top_.get(), "y").value());
  const auto refuse = [](uint64_t) { return absl::CancelledError(); };
  EXPECT_TRUE(Scan(At("local"), {.known = &imported_, .on_read = refuse}).ok());
  EXPECT_FALSE(Scan(At("local"), {.on_read = refuse}).ok());
}

}  // namespace
}  // namespace jaco::jobs::files
