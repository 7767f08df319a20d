#include "jaco/jobs/service/copies/copy_schedule.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/service/copies/skipped_hooks.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

// One volume with daily backups, in a repository that was opened in minute 1.
class CopyScheduleTest : public ::testing::Test, public testing::JobRig {
 protected:
  static constexpr int64_t kMinuteMs = 60'000;

  CopyScheduleTest() {
    AddHostWith("attributes { key: 'jaco.agent_level' value: '10' }");
    PutRepository("");
  }

  static std::string Failure(const char* fields, int minute) {
    return absl::StrCat("statuses { failure_unix_ms: ", minute * kMinuteMs, " ",
                        fields, " }");
  }
  void PutRepository(const std::string& fields) {
    tables.Put(testing::Parsed<BackupRepository>(
        "name: 'r' location: '/r' interval_ns: 86400000000000 statuses { kind: "
        "COPY_KIND_OPEN success_unix_ms: 60000 } " +
        fields));
  }
  void ScheduleOnlyAnExpiry() {
    tables.Remove(*tables.FindRepository("r"));
    tables.Put(testing::Parsed<Volume>(
        "id: 'v' name: 'v' state: VOLUME_STATE_DELETED expire_unix_ms: 9000"));
  }
  void FailBackup(int minute, const char* error) {
    auto volume = testing::Parsed<Volume>(
        "id: 'v' name: 'v' name_space: 'default' labelled_event: 1 " +
        Failure("kind: COPY_KIND_BACKUP repository: 'r'", minute));
    volume.set_host_id(HostId(1));
    volume.mutable_statuses(0)->set_error(error);
    tables.Put(volume);
  }

  // Returns what starts first from `minute` on, and how many minutes later.
  std::string NextAfter(int minute) const {
    for (int wait = 0; wait < 1000; ++wait) {
      if (const auto next = CopySchedule().Next(tables, Instant(),
                                                (minute + wait) * kMinuteMs))
        return absl::StrCat(KindName(next->start().kind()), " ", wait);
    }
    return "";
  }
};

TEST_F(CopyScheduleTest, RetriesOfABackupSlowDown) {
  FailBackup(1, "unreachable");
  EXPECT_EQ(NextAfter(1), "backup 1");
  FailBackup(9, "unreachable");
  EXPECT_EQ(NextAfter(9), "backup 8");
  FailBackup(500, "unreachable");
  EXPECT_EQ(NextAfter(500), "backup 60");
  FailBackup(1, "raise agent_pause_limit");
  EXPECT_EQ(NextAfter(1), "backup 60");
}

TEST_F(CopyScheduleTest, AnotherServerSoonTakesOverTheClustersBackup) {
  Host host = *tables.FindHost(HostId(1));
  host.set_server_address("a:1");
  tables.Put(host);
  const auto wait_after = [this](const std::string& error) {
    PutRepository(
        "backs_up_cluster: true " +
        Failure(("kind: COPY_KIND_CLUSTER_BACKUP error: " + error).c_str(),
                500));
    const std::string next = NextAfter(500);
    return next.substr(next.rfind(' ') + 1);
  };
  EXPECT_EQ(wait_after("'unreachable'"), "60");
  EXPECT_EQ(wait_after("'node a is down'"), "1");
}

TEST_F(CopyScheduleTest, ANewCopyWaitsForAServiceWithAHook) {
  tables.Put(testing::Parsed<Volume>(
      "id: 'v' name: 'v' name_space: 'default' labelled_event: 1 history { id: "
      "1 unix_ms: 60000 } host_id: '" +
      HostId(1) + "'"));
  const Job job = testing::WithTask(
      testing::JobOf("db", 1),
      "driver: 'docker' image: 'db' container { network_mode: 'host' mounts { "
      "kind: KIND_VOLUME target: '/d' source: 'v' } }");
  tables.Put(
      testing::Parsed<VolumeOperation>("id: 'o' kind: COPY_KIND_BACKUP phase: "
                                       "PHASE_DONE items { source_id: 'v' }"));
  const auto warning = [this] {
    auto result =
        testing::Parsed<VolumeResult>("operation_id: 'o' finished: true");
    WarnOfSkippedHooks(tables, result);
    return result.warning();
  };
  Register(job);
  EXPECT_EQ(NextAfter(1), "backup 0");
  EXPECT_EQ(warning(), "");
  Register(
      testing::WithTask(job, "actions { name: 'pre-backup' command: 'dump' }"));
  EXPECT_EQ(NextAfter(1), "backup 10");
  EXPECT_TRUE(warning().starts_with("pre_backup did not run"));
}

TEST_F(CopyScheduleTest, RequestsDoNotHoldBackBackups) {
  FailBackup(1, "unreachable");
  for (int i = 0; i < 48; ++i)
    tables.Put(testing::Parsed<VolumeOperation>(absl::StrCat(
        "id: '", i, "' kind: COPY_KIND_LIST repository: 'r' create_unix_ms: ",
        2000 * kMinuteMs)));
  EXPECT_EQ(NextAfter(2000), "backup 0");
}

TEST_F(CopyScheduleTest, TooManyConnectedVolumesMakeAPartialBackup) {
  AddHostWith(
      "attributes { key: 'jaco.agent_level' value: '10' } "
      "attributes { key: 'driver.docker' value: '1' }");
  std::string mounts;
  for (int count = 1; count <= kOperationItemsMax + 1; ++count) {
    absl::StrAppend(&mounts, "mounts { kind: KIND_VOLUME target: '/", count,
                    "' source: 'v", count, "' } ");
    if (count < kOperationItemsMax) continue;
    Launch(testing::WithTask(
        testing::JobOf("db", 1),
        "driver: 'docker' image: 'db' container { network_mode: 'host' " +
            mounts + "}"));
    Obey();
    Settle();
    for (auto [id, volume] : std::map(tables.volumes())) {
      volume.set_labelled_event(1);
      tables.Put(volume);
    }
    const auto next = CopySchedule().Next(tables, Instant(), 2 * kMinuteMs);
    ASSERT_TRUE(next.has_value());
    EXPECT_EQ(next->start().items_size(), kOperationItemsMax);
    EXPECT_EQ(next->start().is_partial(), count > kOperationItemsMax);
  }
}

TEST_F(CopyScheduleTest, AStepOfTheClockErasesNothing) {
  ScheduleOnlyAnExpiry();
  const int64_t week_ms = kDeletedVolumeTime.milliseconds();
  const Instant step = Instant() + Seconds(1);
  CopySchedule schedule;
  schedule.OnClock(HostId(1), 2 * week_ms);
  EXPECT_FALSE(schedule.Next(tables, Instant(), 0));
  EXPECT_FALSE(schedule.Next(tables, step, week_ms));
  EXPECT_TRUE(schedule.Next(tables, step + kDeletedVolumeTime, 2 * week_ms));
}

TEST_F(CopyScheduleTest, ASingleNodeCountsOnlyTheTimeThatItHasMeasured) {
  ScheduleOnlyAnExpiry();
  const Instant start = Instant() + kDeletedVolumeTime;
  CopySchedule schedule;
  const auto expires_after = [&](Duration time) {
    const int64_t wall_ms = (kDeletedVolumeTime + time).milliseconds();
    schedule.OnClock(HostId(1), wall_ms);
    return schedule.Next(tables, start + time, wall_ms).has_value();
  };
  EXPECT_FALSE(expires_after(Duration()));
  EXPECT_FALSE(expires_after(kDeletedVolumeTime - Seconds(1)));
  EXPECT_TRUE(expires_after(kDeletedVolumeTime));
}

TEST_F(CopyScheduleTest, MostNodesMustAgreeWithTheLeadersClock) {
  for (int i = 0; i < 2; ++i)
    AddHostWith("attributes { key: 'jaco.agent_level' value: '10' }");
  ScheduleOnlyAnExpiry();
  const int64_t week_ms = kDeletedVolumeTime.milliseconds();
  CopySchedule schedule;
  schedule.OnClock(HostId(1), week_ms);
  schedule.OnClock(HostId(2), 0);
  EXPECT_FALSE(schedule.Next(tables, Instant(), week_ms));
  schedule.OnClock(HostId(3), week_ms);
  EXPECT_TRUE(schedule.Next(tables, Instant() + Seconds(1), week_ms));
}

TEST_F(CopyScheduleTest, AMachineThatRegistersAgainHasOnlyOneClock) {
  AddHostWith("name: 'h1' attributes { key: 'jaco.agent_level' value: '10' }");
  ScheduleOnlyAnExpiry();
  const int64_t week_ms = kDeletedVolumeTime.milliseconds();
  CopySchedule schedule;
  schedule.OnClock(HostId(1), week_ms);
  schedule.OnClock(HostId(2), week_ms);
  EXPECT_FALSE(schedule.Next(tables, Instant(), week_ms));
}

TEST_F(CopyScheduleTest, AFailedCheckWaitsForHours) {
  PutRepository(Failure("kind: COPY_KIND_PRUNE", 2000));
  EXPECT_EQ(NextAfter(2000), "prune 360");
}

TEST_F(CopyScheduleTest, BackupsLeaveAGapForPruningUnlessOneIsSlow) {
  FailBackup(1, "unreachable");
  EXPECT_EQ(NextAfter(2000), "prune 0");
  tables.Put(testing::Parsed<VolumeOperation>(
      absl::StrCat("id: 'o' scheduled: true kind: COPY_KIND_BACKUP repository: "
                   "'r' create_unix_ms: ",
                   2000 * kMinuteMs)));
  EXPECT_EQ(NextAfter(2000), "backup 11");
}

}  // namespace
}  // namespace jaco::jobs
