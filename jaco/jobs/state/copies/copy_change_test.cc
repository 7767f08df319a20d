#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/testing/copy_fixture.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;
using testing::Parsed;

using CopyChangeTest = testing::CopyFixture;

TEST_F(CopyChangeTest, OnlyServersOpenARepositoryWithTheClustersBackup) {
  const std::string put =
      "volume { repository_put { name: 'r' location: '/b' secrets: 's' ";
  Do(put + "} }");
  ASSERT_EQ(Start("BACKUP", first_, 1, "repository: 'r'"), "");
  Do(put + "backs_up_cluster: true } }");
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_FAILED);
  Host server = *tables.FindHost(HostId(2));
  server.set_server_address("h2:7000");
  tables.Put(server);
  ASSERT_EQ(Start("CLUSTER_BACKUP", "", 2, "repository: 'r'"), "");
  FinishStep();
  Do(put + "} }");
  for (const char* kind : {"BACKUP", "RESTORE", "LIST"}) {
    EXPECT_THAT(Start(kind, first_, 1, "repository: 'r' accepts_loss: true"),
                HasSubstr("add a second repository"));
  }
}

TEST_F(CopyChangeTest, AMoveStopsTheJobOnlyForTheLastChanges) {
  ASSERT_EQ(Start("MOVE", first_, 2), "");
  Converge();
  EXPECT_EQ(Layout("db"), "h1");
  FinishStep();
  FinishStep("is_final: true");
  Obey();
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_STOPPING);
  Converge();
  EXPECT_THAT(WhyBlocked("db"), HasSubstr("switching to its copy on node h2"));
  FinishStep();  // A repeated result of the first pass.
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_FINISHING);
  FinishStep("is_final: true");
  EXPECT_THAT(ErrorOf("volume { cancel: '" + operation_ + "' }"),
              HasSubstr("too late"));
  Converge();
  EXPECT_EQ(States(), "h1:retired h2:current");
  EXPECT_EQ(Layout("db"), "h2");
}

TEST_F(CopyChangeTest, TheSourceOfAMoveOutlastsItsTimeIfTheTargetIsDown) {
  MoveUntilLastChanges();
  FinishStep("is_final: true");
  Converge();
  EXPECT_FALSE(HasExpired(tables, First(), now_ms));
  now_ms += kDeletedVolumeTime.milliseconds();
  EXPECT_TRUE(HasExpired(tables, First(), now_ms));
  MarkDown(2);
  EXPECT_FALSE(HasExpired(tables, First(), now_ms));
}

TEST_F(CopyChangeTest, AFailedMoveReturnsTheJobToItsData) {
  MoveUntilLastChanges();
  FinishStep("is_final: true error: 'no space'");
  Converge();
  EXPECT_EQ(States(), "h1:current");
  EXPECT_EQ(Layout("db"), "h1");
  EXPECT_EQ(StatusOf(First().statuses(), COPY_KIND_MOVE).error(), "no space");
}

TEST_F(CopyChangeTest, ADrainLastsUntilTheVolumesOfStoppedJobsHaveMoved) {
  Do("job_stop { job_id: 'db' }");
  Do("host_drain { enable: true moves_volumes: true host_id: '" + HostId(1) +
     "' }");
  MoveUntilLastChanges();
  EXPECT_TRUE(tables.FindHost(HostId(1))->has_drain());
  FinishStep("is_final: true");
  Converge();
  EXPECT_FALSE(tables.FindHost(HostId(1))->has_drain());
}

TEST_F(CopyChangeTest, ADrainWaitsForAVolumeThatIsArriving) {
  for (const bool fails : {true, false}) {
    Do("host_drain { mark_eligible: true host_id: '" + HostId(2) + "' }");
    MoveUntilLastChanges();
    Do("host_drain { enable: true moves_volumes: true host_id: '" + HostId(2) +
       "' }");
    EXPECT_TRUE(tables.FindHost(HostId(2))->has_drain());
    FinishStep(fails ? "is_final: true error: 'no space'" : "is_final: true");
    Converge();
    EXPECT_EQ(tables.FindHost(HostId(2))->has_drain(), !fails);
  }
}

TEST_F(CopyChangeTest, PromotingAStandbyNeedsConsentAndKeepsTheOldCopy) {
  for (const char* result : {"", "", "error: 'cut off'"}) {
    ASSERT_EQ(Start("REFRESH", first_, 3), "");
    FinishStep(result);
    Converge();
    ASSERT_EQ(States(), "h1:current h3:standby");
  }
  MarkDown(1);
  const std::string id =
      CopiesOf(tables, First(), VOLUME_STATE_STANDBY)[0]->id();
  EXPECT_THAT(Start("ADOPT", id, 3), HasSubstr("--accept-loss"));
  ASSERT_EQ(Start("ADOPT", id, 3, "accepts_loss: true"), "");
  Converge();
  EXPECT_EQ(States(), "h1:retired h3:current");
  EXPECT_EQ(Layout("db"), "h3");
  EXPECT_EQ(First().expire_unix_ms(), 0);
}

TEST_F(CopyChangeTest, AStandbyOutlastsADirectoryThatWasMissing) {
  const auto refresh = [this] {
    ASSERT_EQ(Start("REFRESH", first_, 3), "");
    FinishStep();
    Converge();
  };
  refresh();
  ReportLabel(HostId(1), LabelOf(First()), First().modify_index(),
              /*exists=*/false);
  EXPECT_EQ(States(), "h1:current h3:standby");
  Converge();
  refresh();
  EXPECT_EQ(States(), "h1:current h3:found h3:standby");
}

TEST_F(CopyChangeTest, ADeletedVolumeComesBackUntilItExpires) {
  Do("job_stop { job_id: 'db' }");
  Converge();
  const std::string deletion = "volume_delete { id: '" + first_ + "' }";
  const std::string expiry = "volume { expire: '" + first_ + "' }";
  Do(deletion);
  Do(expiry);
  Converge();
  ASSERT_EQ(States(), "h1:deleted");
  EXPECT_EQ(Start("ADOPT", first_, 1), "");
  EXPECT_EQ(States(), "h1:current");
  Do(deletion);
  now_ms += kDeletedVolumeTime.milliseconds();
  Do(expiry);
  Converge();
  EXPECT_EQ(States(), "");
}

TEST_F(CopyChangeTest, AJobWaitsForFoundDataOfItsVolume) {
  Volume label = LabelOf(First());
  label.set_name("other");
  label.set_directory(UuidOf(7, 7));
  ReportLabel(HostId(3), label, 0);
  Launch(JobWithVolume("app", "other"));
  EXPECT_THAT(WhyBlocked("app"), HasSubstr("jaco volume adopt other"));
  ASSERT_EQ(Start("ADOPT", label.directory(), 3), "");
  Converge();
  EXPECT_EQ(Layout("app"), "h3");
}

TEST_F(CopyChangeTest, AReinstalledNodeAdoptsItsDirectory) {
  MarkDown(1);
  ReportLabel(HostId(2), LabelOf(First()), 0);
  Converge();
  EXPECT_THAT(WhyBlocked("db"), HasSubstr("was found on node h2"));
  ASSERT_EQ(Start("ADOPT", tables.copies().On(HostId(2)).at(first_)->id(), 2),
            "");
  Converge();
  EXPECT_EQ(Layout("db"), "h2");
  EXPECT_EQ(DirectoryOf(Current()), first_);
}

TEST_F(CopyChangeTest, RestoredServersFollowALabelThatTheyHaveForgotten) {
  Volume label = LabelOf(First());
  label.set_state(VOLUME_STATE_RETIRED);
  label.add_history()->set_id(5);
  ReportLabel(HostId(1), label, First().modify_index() - 1);
  EXPECT_EQ(States(), "h1:current");
  ReportLabel(HostId(1), label, First().modify_index());
  Converge();
  EXPECT_EQ(States(), "h1:retired");
  EXPECT_EQ(Layout("db"), "");
}

TEST_F(CopyChangeTest, AnAdoptedCopyInheritsTheStandbyAfterARestore) {
  Do(absl::StrCat("volume { set_standby { ids: '", first_,
                  "' standby { interval_ns: 1000000000 host_id: '", HostId(2),
                  "' } } }"));
  Volume label = LabelOf(First());
  label.set_directory(UuidOf(7, 7));
  label.add_history()->set_unix_ms(now_ms);
  ReportLabel(HostId(2), label, 0);
  ASSERT_EQ(Start("ADOPT", label.directory(), 2, "accepts_loss: true"), "");
  Converge();
  EXPECT_EQ(Current().standby().host_id(), HostId(1));
  EXPECT_FALSE(First().has_standby());
}

TEST_F(CopyChangeTest, AJobWaitsIfALaterCopyOfItsVolumeIsFound) {
  Volume label = LabelOf(First());
  label.set_directory(HostId(8));
  ReportLabel(HostId(2), label, 0);
  EXPECT_EQ(States(), "h1:current h2:found");
  label.set_directory(HostId(9));
  label.add_history()->set_unix_ms(now_ms);
  ReportLabel(HostId(3), label, 0);
  Converge();
  EXPECT_EQ(States(), "h1:found h2:found h3:found");
  EXPECT_EQ(Layout("db"), "");
}

TEST_F(CopyChangeTest, ADeletedCopyIsLaterOnlyIfItWasInUseLater) {
  const auto report = [this](int number, bool is_later, int64_t data_ms) {
    Volume label = LabelOf(First());
    label.set_directory(UuidOf(number, 7));
    label.set_state(VOLUME_STATE_DELETED);
    label.set_data_unix_ms(data_ms);
    if (is_later) label.add_history()->set_unix_ms(now_ms);
    *label.add_history() = Parsed<VolumeEvent>("message: 'Deleted'");
    label.mutable_history()->rbegin()->set_unix_ms(now_ms);
    ReportLabel(HostId(2), label, 0);
    return StateName(First().state());
  };
  EXPECT_EQ(report(1, /*is_later=*/false, 0), "current");
  EXPECT_EQ(report(2, /*is_later=*/true, now_ms), "current");  // A standby.
  EXPECT_EQ(report(3, /*is_later=*/true, 0), "found");
  EXPECT_EQ(States(), "h1:found h2:deleted h2:deleted h2:found");
  EXPECT_THAT(Start("ADOPT", first_, 1), HasSubstr("also found on node h2"));
}

TEST_F(CopyChangeTest, AnAdoptionWaitsForTheTasksOfOtherFoundCopies) {
  Volume label = LabelOf(First());
  label.set_name("other");
  for (const int host : {1, 2, 3}) {
    label.set_directory(UuidOf(host, 7));
    ReportLabel(HostId(host), label, 0);
  }
  const auto row = [&] { return *tables.FindVolume(label.directory()); };
  const uint64_t before = row().modify_index();
  ASSERT_EQ(Start("ADOPT", UuidOf(1, 7), 1, "accepts_loss: true"), "");
  MarkDown(2);
  ReportLabel(HostId(3), label, before);
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_SWITCHING);
  Volume late = label;
  late.set_directory(UuidOf(4, 7));
  ReportLabel(HostId(3), late, 0);
  ReportLabel(HostId(3), label, row().modify_index());
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_SWITCHING);
  ReportLabel(HostId(3), late,
              tables.FindVolume(late.directory())->modify_index());
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_DONE);
  EXPECT_EQ(row().state(), VOLUME_STATE_FOUND);
}

TEST_F(CopyChangeTest, ACopyWithForgottenEventsOutlastsItsOldTime) {
  const auto expect_reprieve = [&] {
    now_ms += kDeletedVolumeTime.milliseconds();
    ASSERT_TRUE(HasExpired(tables, First(), now_ms));
    Volume label = LabelOf(First());
    label.add_history()->set_id(First().modify_index());
    ReportLabel(HostId(1), label, First().modify_index());
    EXPECT_FALSE(HasExpired(tables, First(), now_ms));
  };
  MoveUntilLastChanges();
  FinishStep("is_final: true");
  Converge();
  expect_reprieve();
  EXPECT_EQ(First().expire_unix_ms(), 0);
  Do("volume_delete { id: '" + first_ + "' }");
  expect_reprieve();
  EXPECT_GT(First().expire_unix_ms(), now_ms);
}

TEST_F(CopyChangeTest, TheSourceOfAMoveStaysRetiredIfTheTargetWasUsed) {
  MoveUntilLastChanges();
  const Volume target = *CopiesOf(tables, First(), VOLUME_STATE_INCOMING)[0];
  Volume label = LabelOf(target);
  label.set_state(VOLUME_STATE_CURRENT);
  label.add_history()->set_id(5);
  ReportLabel(HostId(2), label, target.modify_index());
  EXPECT_EQ(States(), "h1:retired h2:found");
}

TEST_F(CopyChangeTest, AnUnlabelledTargetOnAReinstalledNodeIsIncomplete) {
  ASSERT_EQ(Start("MOVE", first_, 2), "");
  Volume label;
  label.set_directory(tables.FindOperation(operation_)->items(0).target_id());
  ReportLabel(HostId(3), label, 0);
  EXPECT_EQ(States(), "h1:current h2:incoming h3:incoming");
}

TEST_F(CopyChangeTest, UndeletingBesideFoundDataNeedsConsent) {
  Volume label = LabelOf(First());
  Do("job_stop { job_id: 'db' }");
  Converge();
  Do("volume_delete { id: '" + first_ + "' }");
  label.set_directory(HostId(9));
  label.set_origin_id(HostId(9));
  ReportLabel(HostId(2), label, 0);
  EXPECT_THAT(Start("ADOPT", first_, 1), HasSubstr("also found on node h2"));
}

TEST_F(CopyChangeTest, FoundBackupsOfAClusterReserveARepositoryForServers) {
  Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' undo: '' "
     "} }");
  ASSERT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
  EXPECT_THAT(Start("LIST", "", 2, "repository: 'r'"),
              HasSubstr("not been opened"));
  FinishStep("snapshots { id: '1' }");
  EXPECT_THAT(Start("LIST", "", 2, "repository: 'r'"),
              HasSubstr("not a server"));
}

TEST_F(CopyChangeTest, ALateDeletionDoesNotMakeACopyTheNewest) {
  Volume retired = LabelOf(First());
  retired.set_name("other");
  Volume deleted = retired;
  retired.set_directory(UuidOf(1, 7));
  retired.set_state(VOLUME_STATE_RETIRED);
  retired.set_data_unix_ms(now_ms + 1000);
  deleted.set_directory(UuidOf(2, 7));
  deleted.set_state(VOLUME_STATE_DELETED);
  *deleted.add_history() = Parsed<VolumeEvent>(
      absl::StrCat("id: 5 message: 'Deleted' unix_ms: ", now_ms + 2000));
  for (const Volume& label : {retired, deleted})
    ReportLabel(HostId(1), label, 0);
  EXPECT_THAT(Start("ADOPT", deleted.directory(), 1),
              HasSubstr("was also found"));
}

TEST_F(CopyChangeTest, AnImportOverFoundDataKeepsItsStandby) {
  ASSERT_EQ(Start("REFRESH", first_, 2), "");
  Converge();
  FinishStep();
  Volume label = LabelOf(First());
  label.set_state(VOLUME_STATE_DELETED);
  label.add_history()->set_id(5);
  ReportLabel(HostId(1), label, First().modify_index());
  Converge();
  MarkDown(1);
  ASSERT_EQ(States(), "h1:found h2:standby");
  ASSERT_EQ(Start("IMPORT", "", 3,
                  "accepts_loss: true items { volume { name: 'data' implicit: "
                  "true } }"),
            "");
  Converge();
  Do("volume { finish_import: '" + operation_ + "' }");
  Converge();
  EXPECT_EQ(States(), "h1:found h2:found h3:current");
}

TEST_F(CopyChangeTest, ACheckFailsIfRecordedBackupsAreGone) {
  Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' } }");
  ASSERT_EQ(Start("BACKUP", first_, 1, "repository: 'r'"), "");
  FinishStep();
  const auto keeps_backup = [this](const std::string& listing) {
    EXPECT_EQ(Start("PRUNE", "", 1, "repository: 'r'"), "");
    FinishStep(listing);
    if (Phase() == VolumeOperation::PHASE_FINISHING)
      FinishStep("is_final: true");
    const bool is_kept =
        StatusOf(First().statuses(), COPY_KIND_BACKUP, "r").success_unix_ms() !=
        0;
    EXPECT_EQ(Phase() == VolumeOperation::PHASE_DONE, is_kept);
    return is_kept;
  };
  EXPECT_TRUE(keeps_backup(
      "snapshots { id: '1' volume { name: 'data' name_space: 'default' } }"));
  EXPECT_TRUE(keeps_backup("snapshots {}"));
  EXPECT_FALSE(keeps_backup(""));
}

TEST_F(CopyChangeTest, APartialBackupCountsButIsMarked) {
  Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' } }");
  ASSERT_EQ(Start("BACKUP", first_, 1, "repository: 'r' is_partial: true"), "");
  FinishStep();
  const CopyStatus& status =
      StatusOf(First().statuses(), COPY_KIND_BACKUP, "r");
  EXPECT_NE(status.success_unix_ms(), 0);
  EXPECT_TRUE(status.is_partial());
}

// In these tests, each digit of a string is the ID of a backup.
class LostBackupsTest : public CopyChangeTest {
 protected:
  // The repository had two backups, and the cluster has added a third.
  LostBackupsTest() {
    Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' } }");
    EXPECT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
    FinishStep("changes { added: [1, 2] }");
    BackUp("snapshots { id: '3' }");
  }

  void BackUp(const std::string& result) {
    const std::string earlier = operation_;
    EXPECT_EQ(Start("BACKUP", first_, 1, "repository: 'r'"), "");
    FinishStep(result);
    operation_ = earlier;
  }
  // Returns the repository as the agent receives it.
  BackupRepository StartCheck(const std::string& more = "") {
    EXPECT_EQ(Start("PRUNE", "", 1, "repository: 'r' " + more), "");
    return *tables.FindRepository("r");
  }
  // Returns true if the check goes on to prune.
  bool List(const BackupRepository& sent, const std::string& found,
            const std::string& expired = "") {
    const BackupChanges changes =
        CompareBackups(sent, absl::StrSplit(found, absl::ByLength(1)),
                       absl::StrSplit(expired, absl::ByLength(1)));
    FinishStep(absl::StrCat(
        "snapshots { id: '1' volume { name: 'data' name_space: 'default' } } "
        "changes { ",
        changes.ShortDebugString(), " }"));
    return Phase() == VolumeOperation::PHASE_FINISHING;
  }
  static constexpr char kPartRead[] =
      "has_read_part: true snapshots { id: '1' volume { name: 'data' "
      "name_space: 'default' } }";
  bool Prunes(const std::string& found, const std::string& expired = "") {
    return List(StartCheck(), found, expired);
  }
};

TEST_F(LostBackupsTest, NothingIsPrunedUntilALossIsAccepted) {
  EXPECT_FALSE(Prunes("3"));
  EXPECT_THAT(tables.FindOperation(operation_)->result().error(),
              HasSubstr("lost 2 of its backups (the newest was 00000002)"));
  Do("volume { repository_put { name: 'r' location: '/r' } }");
  EXPECT_FALSE(Prunes("32"));
  EXPECT_TRUE(List(StartCheck("accepts_loss: true"), "32"));
  FinishStep("is_final: true");
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_DONE);
  EXPECT_FALSE(Prunes("3"));
  EXPECT_TRUE(Prunes("32"));
}

TEST_F(LostBackupsTest, AcceptingTheLossOfAllBackupsTakesOneCheck) {
  StartCheck("accepts_loss: true");
  FinishStep("changes { lost: [1, 2, 3] }");
  EXPECT_EQ(Phase(), VolumeOperation::PHASE_FINISHING);
  EXPECT_EQ(
      StatusOf(First().statuses(), COPY_KIND_BACKUP, "r").success_unix_ms(), 0);
}

TEST_F(LostBackupsTest, TheNewestBackupThatIsLeftCounts) {
  const auto after_check = [&](const std::string& changes) {
    StartCheck();
    FinishStep(
        "snapshots { id: '1' unix_ms: 7 volume { name: 'data' name_space: "
        "'default' } } " +
        changes);
    if (Phase() == VolumeOperation::PHASE_FINISHING)
      FinishStep("is_final: true");
    return StatusOf(First().statuses(), COPY_KIND_BACKUP, "r")
        .success_unix_ms();
  };
  EXPECT_GT(after_check(""), 7);
  EXPECT_EQ(after_check("changes { lost: 3 }"), 7);
}

TEST_F(LostBackupsTest, ACancelledCheckAcceptsNoLoss) {
  StartCheck("accepts_loss: true");
  Do("volume { cancel: '" + operation_ + "' }");
  EXPECT_FALSE(Prunes("32"));
}

TEST_F(LostBackupsTest, AnUnreportedBackupHidesNoLossAndIsThenExpected) {
  EXPECT_FALSE(Prunes("432"));
  EXPECT_TRUE(Prunes("4321"));
  EXPECT_FALSE(Prunes("321"));
}

TEST_F(LostBackupsTest, ABackupDuringACheckHidesNoLoss) {
  const BackupRepository sent = StartCheck();
  BackUp("snapshots { id: '4' }");
  EXPECT_FALSE(List(sent, "432"));
}

TEST_F(LostBackupsTest, ABackupDuringACheckIsNoLoss) {
  const BackupRepository sent = StartCheck();
  BackUp("snapshots { id: '4' }");
  EXPECT_TRUE(List(sent, "321"));
  FinishStep("is_final: true");
  EXPECT_FALSE(Prunes("321"));
  EXPECT_TRUE(Prunes("4321"));
}

TEST_F(LostBackupsTest, AFailedBackupCountsIfItIsStored) {
  BackUp("error: 'a hook has failed'");
  BackUp("error: 'a hook has failed' snapshots { id: '4' }");
  EXPECT_FALSE(Prunes("321"));
  EXPECT_TRUE(Prunes("4321"));
}

TEST_F(LostBackupsTest, AllDataIsReadOnceEachPartHasBeen) {
  const auto read_time = [this] {
    return StatusOf(tables.FindRepository("r")->statuses(), COPY_KIND_PRUNE)
        .read_unix_ms();
  };
  const int64_t before = read_time();
  const int64_t first_ms = now_ms += 1000;
  for (uint32_t part = 0; part < kCheckParts; ++part, now_ms += 1000) {
    EXPECT_EQ(read_time(), before);
    StartCheck("scheduled: true");
    FinishStep(kPartRead);
    FinishStep("is_final: true error: 'locked'");
  }
  EXPECT_EQ(read_time(), first_ms);
  EXPECT_TRUE(Prunes("321"));
  EXPECT_EQ(read_time(), now_ms);
}

TEST_F(LostBackupsTest, ACheckDoesNotClearDamageThatIsFoundMeanwhile) {
  // The second time, the repository is marked already.
  for (int i = 0; i < 2; ++i) {
    StartCheck();
    const std::string check = operation_;
    BackUp("error: 'pack 1' found_damage: true");
    EXPECT_EQ(tables.FindOperation(check)->phase(),
              VolumeOperation::PHASE_FAILED);
    EXPECT_TRUE(IsDamaged(*tables.FindRepository("r")));
  }
}

TEST_F(LostBackupsTest, ACheckDoesNotClearDamageThatAnotherHasFound) {
  StartCheck();
  const std::string first = operation_;
  StartCheck();
  FinishStep("error: 'pack 1' found_damage: true");
  EXPECT_EQ(tables.FindOperation(first)->phase(),
            VolumeOperation::PHASE_FAILED);
  EXPECT_TRUE(IsDamaged(*tables.FindRepository("r")));
}

TEST_F(LostBackupsTest, ARequestedCheckReplacesAScheduledOneUntilItPrunes) {
  StartCheck("scheduled: true");
  const std::string scheduled = operation_;
  EXPECT_TRUE(Prunes("321"));
  FinishStep("is_final: true");
  EXPECT_THAT(tables.FindOperation(scheduled)->result().error(),
              HasSubstr("interrupted"));
  EXPECT_TRUE(List(StartCheck("scheduled: true"), "321"));
  EXPECT_NE(Start("PRUNE", "", 1, "repository: 'r'"), "");
}

TEST_F(LostBackupsTest, DamageThatABackupFindsStaysUntilACheckPasses) {
  const auto check_error = [&] {
    return StatusOf(tables.FindRepository("r")->statuses(), COPY_KIND_PRUNE)
        .error();
  };
  BackUp("error: 'cannot read the file \"missing or corrupt data\"'");
  EXPECT_EQ(check_error(), "");
  for (const char* field : {"error", "warning"}) {
    BackUp(absl::StrCat(field, ": 'pack 1' found_damage: true"));
    for (size_t i = 0; i <= kActiveOperationsMax; ++i) BackUp("");
    EXPECT_THAT(check_error(), HasSubstr("may be lost"));
    EXPECT_TRUE(Prunes("321"));
    FinishStep("is_final: true");
    EXPECT_EQ(check_error(), "");
  }
}

TEST_F(LostBackupsTest, DamageOutlastsChecksThatFailForOtherReasons) {
  const auto is_damaged_after = [&](const std::string& result) {
    StartCheck();
    FinishStep(result);
    return IsDamaged(*tables.FindRepository("r"));
  };
  EXPECT_FALSE(is_damaged_after("error: 'locked'"));
  EXPECT_TRUE(is_damaged_after("error: 'pack 1' found_damage: true"));
  EXPECT_TRUE(is_damaged_after("error: 'locked'"));
  EXPECT_TRUE(Prunes("321"));
  FinishStep("is_final: true");
  EXPECT_FALSE(IsDamaged(*tables.FindRepository("r")));
}

TEST_F(LostBackupsTest, AFailedPruningIsNoLoss) {
  EXPECT_TRUE(Prunes("321", "1"));
  FinishStep("is_final: true error: 'killed'");
  EXPECT_FALSE(Prunes("31"));
  EXPECT_TRUE(Prunes("32"));
}

TEST_F(LostBackupsTest, WhatAnotherCheckPrunesIsNoLoss) {
  const BackupRepository sent = StartCheck();
  const std::string slow = operation_;
  EXPECT_TRUE(Prunes("321", "1"));
  operation_ = slow;
  EXPECT_TRUE(List(sent, "32"));
}

TEST_F(LostBackupsTest, OnlyTheNewestIdsAreKept) {
  std::vector<std::string> found;
  for (int id = kBackupIdsMax + 9; id > 0; --id)
    found.push_back(absl::StrCat(absl::Hex(id)));
  const BackupChanges changes = CompareBackups(StartCheck(), found, {});
  FinishStep("snapshots {} changes { " + changes.ShortDebugString() + " }");
  const auto& ids = tables.FindRepository("r")->backup_ids();
  ASSERT_EQ(ids.size(), kBackupIdsMax);
  EXPECT_EQ(ids[0], 10);
  EXPECT_FALSE(tables.FindOperation(operation_)->result().has_changes());
}

TEST_F(CopyChangeTest, ANamespaceGetsHalfOfTheOperations) {
  Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' } }");
  for (size_t i = 0; i < kActiveOperationsMax / 2; ++i)
    ASSERT_EQ(Start("LIST", "", 1, "repository: 'r'"), "");
  EXPECT_THAT(Start("LIST", "", 1, "repository: 'r'"), HasSubstr("too many"));
  EXPECT_EQ(Start("BACKUP", first_, 1, "repository: 'r' scheduled: true"), "");
}

TEST_F(CopyChangeTest, AJobWaitsForBackupsFromAnotherCluster) {
  Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' } }");
  ASSERT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
  FinishStep("snapshots { volume { name: 'old' name_space: 'default' } }");
  Launch(JobWithVolume("app", "old"));
  EXPECT_THAT(WhyBlocked("app"), HasSubstr("jaco volume restore old"));
  for (const char* result : {"error: 'no space'", ""}) {
    EXPECT_EQ(Layout("app"), "");
    ASSERT_EQ(Start("RESTORE", "", 3,
                    "repository: 'r' items { volume { name: 'old' } }"),
              "");
    FinishStep(result);
    Converge();
  }
  EXPECT_EQ(Layout("app"), "h3");
  EXPECT_EQ(States(), "h1:current h3:current");
}

TEST_F(CopyChangeTest, AnIncompleteListingMayStillNameEveryNamespace) {
  const auto unrestored = [this](const std::string& settings,
                                 const std::vector<std::string>& namespaces) {
    Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' "
       "undo: '' " +
       settings + " } }");
    EXPECT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
    std::string listing;
    for (const std::string& name : namespaces)
      listing += "snapshots { id: '1' volume { name: 'v' name_space: '" + name +
                 "' } }";
    FinishStep(listing + "snapshots {}");
    return absl::StrJoin(tables.FindRepository("r")->unrestored(), " ");
  };
  EXPECT_EQ(unrestored("", {"a", "b"}), "*/* a/v b/v");
  Do("volume { repository_delete: 'r' }");
  EXPECT_EQ(unrestored("", {"a", "b", "a"}), "*/* a/* a/v b/* b/v");
  EXPECT_EQ(unrestored("interval_ns: 1000000000", {}), "a/v b/v");
}

TEST_F(CopyChangeTest, NewVolumesWaitIfARepositoryHasTooManyToList) {
  const auto add = [this](const std::string& settings,
                          const std::string& result) {
    Do("volume { repository_put { name: 'r' location: '/r' secrets: 'x' "
       "undo: '' " +
       settings + " } }");
    ASSERT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
    FinishStep(result);
  };
  const std::string schedule = "interval_ns: 1000000000";
  add("", "snapshots {}");
  add("", "snapshots {}");
  add(schedule, "error: 'wrong passphrase'");
  Launch(JobWithVolume("app", "unlisted"));
  EXPECT_THAT(WhyBlocked("app"), HasSubstr("too many volumes to list"));
  EXPECT_EQ(Layout("db"), "h1");
  add(schedule, "snapshots {}");
  Converge();
  EXPECT_NE(Layout("app"), "");
}

}  // namespace

}  // namespace jaco::jobs
