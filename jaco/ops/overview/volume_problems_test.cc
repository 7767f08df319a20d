#include "jaco/ops/overview/volume_problems.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/health/job_health.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_disk.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/server/permissions.h"

namespace jaco::server {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// Two nodes, and a healthy job "db" whose volume "data" is on the first.
class VolumeSafetyTest : public ::testing::Test, public jobs::testing::JobRig {
 protected:
  static constexpr int64_t kHourMs = 3'600'000;
  static constexpr char kHourly[] = " interval_ns: 3600000000000 ";

  VolumeSafetyTest() {
    for (int i = 0; i < 2; ++i) {
      AddHostWith(
          "attributes { key: 'jaco.agent_level' value: '10' } "
          "attributes { key: 'driver.docker' value: '1' }");
    }
    Launch(jobs::testing::WithTask(
        jobs::testing::JobOf("db", 1, "durable: true"),
        "driver: 'docker' image: 'db' container { network_mode: 'host' mounts "
        "{ kind: KIND_VOLUME target: '/d' source: 'data' } }"));
    Obey();
    id_ = tables.volumes().begin()->first;
    Put("labelled_event: 1");
  }

  // Stores the volume with other fields, which may make it another copy.
  void Put(const std::string& fields) {
    jobs::Volume row = *tables.FindVolume(id_);
    row.clear_statuses();
    row.MergeFrom(jobs::testing::Parsed<jobs::Volume>(fields));
    tables.Put(row);
  }
  void PutCopy(const std::string& state, const std::string& fields = "") {
    Put(absl::StrCat("id: 'copy' host_id: '", HostId(2),
                     "' state: VOLUME_STATE_", state, " ", fields));
  }
  void PutStandby() {
    PutCopy("STANDBY",
            absl::StrCat("origin_id: '", id_, "' data_unix_ms: ", now_ms));
    Put(absl::StrCat("standby { host_id: '", HostId(2), "'", kHourly, "}"));
  }
  std::string Success(const std::string& kind,
                      const std::string& more = "") const {
    return absl::StrCat(" statuses { kind: COPY_KIND_", kind,
                        " success_unix_ms: ", now_ms, " ", more, " }");
  }
  void PutRepository(const std::string& fields) {
    tables.Put(jobs::testing::Parsed<jobs::BackupRepository>(
        absl::StrCat("name: 'r'", kHourly, fields, Success("OPEN"))));
  }

  static std::string CodesOf(const std::vector<Problem>& problems) {
    std::string text;
    for (const Problem& one : problems)
      absl::StrAppend(&text, SeverityName(one.severity), " ", one.code, ";");
    return text;
  }
  std::string Codes() const {
    return CodesOf(AssessVolumeSafety(tables, now_ms).problems);
  }
  std::string JobText(const std::string& id = "db") const {
    const jobs::JobHealth job =
        jobs::AssessJob(tables, *tables.FindJob(id), now_ms);
    std::string text(HealthName(job.health));
    for (const Problem& one : job.problems)
      absl::StrAppend(&text, " ", one.code, " ", one.what);
    return text;
  }

  std::string id_;
};

TEST_F(VolumeSafetyTest, NotesAStandbyInTheSameZone) {
  const auto move_to = [this](int number, const char* zone) {
    jobs::Host host = *tables.FindHost(HostId(number));
    jobs::SetValue("jaco.zone", zone,
                   host.mutable_facts()->mutable_attributes());
    tables.Put(host);
  };
  PutStandby();
  move_to(1, "a");
  move_to(2, "b");
  EXPECT_EQ(Codes(), "");
  move_to(2, "a");
  EXPECT_EQ(Codes(), "note volume_standby;");
}

TEST_F(VolumeSafetyTest, NotesVolumesInsideTheDataDirectory) {
  const auto mark = [this](const std::string& host_id) {
    jobs::Host host = *tables.FindHost(host_id);
    jobs::SetValue("unique.storage.volumes_in_data_dir", "true",
                   host.mutable_facts()->mutable_attributes());
    tables.Put(host);
  };
  mark(HostId(2));
  EXPECT_EQ(Codes(), "note volume_unprotected;");
  mark(tables.FindVolume(id_)->host_id());
  EXPECT_EQ(Codes(), "note volumes_in_data_dir;note volume_unprotected;");
}

TEST_F(VolumeSafetyTest, ReportsACopyThatIsNotErased) {
  PutCopy("DELETED", absl::StrCat("deleting: true modify_unix_ms: ", now_ms));
  EXPECT_EQ(Codes(), "note volume_unprotected;");
  now_ms += kHourMs;
  EXPECT_EQ(Codes(), "warning volume_erasing;note volume_unprotected;");
  Do("expiries { silent_hosts: '" + HostId(2) + "' }");
  EXPECT_EQ(Codes(), "note volume_unprotected;");
}

TEST_F(VolumeSafetyTest, ReportsANodeWithoutItsVolumeDisk) {
  jobs::Host host = *tables.FindHost(HostId(2));
  jobs::SetValue(jobs::kVolumeDiskError, "not mounted",
                 host.mutable_facts()->mutable_attributes());
  tables.Put(host);
  EXPECT_EQ(Codes(), "warning volume_disk;note volume_unprotected;");
}

TEST_F(VolumeSafetyTest, NotesAStackUntilItsReplicasLast) {
  PutStandby();
  jobs::Job job = jobs::testing::WithTask(
      jobs::testing::JobOf("old", 1),
      "driver: 'docker' image: 'db' container { network_mode: 'host' }");
  Launch(job);
  EXPECT_EQ(Codes(), "");
  jobs::SetValue(jobs::kComposeMeta, "true", job.mutable_meta());
  Launch(job);
  EXPECT_EQ(Codes(), "note stack_outdated;");
  job.mutable_groups(0)->set_durable(true);
  Launch(job);
  EXPECT_EQ(Codes(), "");
}

TEST_F(VolumeSafetyTest, OnlyARecentCopyElsewhereProtects) {
  EXPECT_EQ(Codes(), "note volume_unprotected;");
  Put(Success("BACKUP", "repository: 'r'"));
  for (const std::string& place :
       {"host_id: '" + HostId(1), std::string("location: '/b")}) {
    PutRepository(place + "'");
    EXPECT_EQ(Codes(), "note volume_unprotected;");
  }
  PutRepository("host_id: '" + HostId(2) + "'");
  now_ms += 2 * kHourMs;
  EXPECT_EQ(Codes(), "");
  now_ms += kHourMs;
  EXPECT_EQ(Codes(), "broken volume_backup;note volume_unprotected;");
  PutStandby();
  EXPECT_EQ(Codes(), "broken volume_backup;");
  now_ms += 3 * kHourMs;
  Put(Success("BACKUP", "repository: 'r' error: 'no space'"));
  EXPECT_EQ(Codes(), "warning volume_backup;broken volume_standby;");
  EXPECT_EQ(JobText(), "healthy");
}

TEST_F(VolumeSafetyTest, ABackupInACorruptRepositoryDoesNotProtect) {
  Put(Success("BACKUP", "repository: 'r'"));
  for (const char* error : {"pack 1", "cancelled"}) {
    PutRepository(
        "location: 's3:x'" +
        Success("PRUNE", absl::StrCat("is_damaged: true error: '", error,
                                      "' failure_unix_ms: ", now_ms + 1)));
    EXPECT_EQ(Codes(),
              "warning volume_backup;warning backup_repository;"
              "note volume_unprotected;");
    EXPECT_TRUE(AssessVolumeSafety(tables, now_ms).copied.empty());
  }
  now_ms += kHourMs;
  Put(Success("BACKUP", "repository: 'r'"));
  EXPECT_EQ(Codes(), "warning volume_backup;warning backup_repository;");
}

TEST_F(VolumeSafetyTest, ReportsAnOverdueCheck) {
  PutRepository("location: 's3:x'" + Success("PRUNE"));
  now_ms += 49 * kHourMs;
  Put(Success("BACKUP", "repository: 'r'"));
  EXPECT_EQ(Codes(), "broken backup_repository;");
}

TEST_F(VolumeSafetyTest, VolumesThatAreCopiedInPartsShareAWarning) {
  PutRepository("location: 's3:x'");
  const std::string status =
      Success("BACKUP", "repository: 'r' is_partial: true");
  Put(status);
  Put("id: 'second' name: 'second'" + status);
  EXPECT_EQ(Codes(), "warning volume_backup;");
}

TEST_F(VolumeSafetyTest, ABackupFromTheFutureDoesNotProtect) {
  PutRepository("location: 's3:x'");
  now_ms += kHourMs;
  Put(Success("BACKUP", "repository: 'r'"));
  now_ms -= kHourMs;
  EXPECT_EQ(Codes(), "broken volume_backup;note volume_unprotected;");
}

TEST_F(VolumeSafetyTest, TheClustersRepositoryCoversOnlyServers) {
  PutRepository("location: 's3:x' backs_up_cluster: true");
  EXPECT_EQ(Codes(), "warning volume_backup;note volume_unprotected;");
  jobs::BackupRepository second = *tables.FindRepository("r");
  second.set_name("second");
  second.clear_backs_up_cluster();
  tables.Put(second);
  Put(Success("BACKUP", "repository: 'second'"));
  EXPECT_EQ(Codes(), "");
}

TEST_F(VolumeSafetyTest, ReportsARepositoryWhoseNodeWasPurged) {
  PutRepository("host_id: 'purged'");
  EXPECT_THAT(Codes(), HasSubstr("warning backup_repository;"));
}

TEST_F(VolumeSafetyTest, HidesProblemsFromOtherTokens) {
  PutRepository("location: 's3:x'" + Success("PRUNE", "error: 'corrupt'"));
  PutCopy("FOUND");
  ClusterView view{.status = {.lifecycle = Lifecycle::kMember, .leader = "a"}};
  view.workload_problems = AssessVolumeSafety(tables, now_ms).problems;
  EXPECT_THAT(CodesOf(ProblemsFor(Caller::Local(), view)),
              HasSubstr("warning volume_found;warning backup_repository;"));
  EXPECT_EQ(
      CodesOf(ProblemsFor({.rights = std::make_shared<Permissions>()}, view)),
      "warning hidden_problems;");
}

TEST_F(VolumeSafetyTest, FoundDataOfAnEarlierNamespaceBelongsToNoTeam) {
  PutCopy("FOUND", "name_space: 'shop' directory: 'd'");
  EXPECT_THAT(AssessVolumeSafety(tables, now_ms).problems,
              ::testing::Contains(::testing::AllOf(
                  ::testing::Field(&Problem::code, "volume_found"),
                  ::testing::Field(&Problem::name_space, ""))));
}

TEST_F(VolumeSafetyTest, FoundDataDegradesAJobUnlessTheDiskIsShared) {
  PutCopy("FOUND", "directory: '" + id_ + "'");
  EXPECT_EQ(JobText(), "healthy");
  EXPECT_EQ(Codes(), "note volume_unprotected;");
  PutCopy("FOUND");
  EXPECT_THAT(JobText(), HasSubstr("degraded volume_found"));
}

TEST_F(VolumeSafetyTest, ReportsAClonedDiskOnceTheOriginalFails) {
  PutCopy("FOUND", "directory: '" + id_ + "'");
  EXPECT_THAT(Codes(), Not(HasSubstr("volume_found")));
  const jobs::Volume original = *tables.FindVolume(id_);
  Put("missing: true");
  EXPECT_THAT(Codes(), HasSubstr("warning volume_found;"));
  tables.Put(original);
  Do("expiries { silent_hosts: '" + HostId(1) + "' }");
  Settle();
  EXPECT_THAT(Codes(), HasSubstr("warning volume_found;"));
  EXPECT_THAT(JobText(), HasSubstr("the data that was found on node h2"));
}

TEST_F(VolumeSafetyTest, AMissingDirectoryFailsARunningJob) {
  PutRepository("location: 's3:x'");
  Put("missing: true" + Success("BACKUP", "repository: 'r'"));
  now_ms += kHourMs;
  EXPECT_EQ(JobText(),
            "failing volume_missing job db: volume \"data\" is missing from "
            "the disk of node h1; mount that disk, or run `jaco volume restore "
            "data` for a backup that is 1h old");
  const auto retire = [this](int64_t age_ms, const char* is_missing) {
    jobs::Volume copy = jobs::LabelOf(*tables.FindVolume(id_));
    copy.MergeFrom(jobs::testing::Parsed<jobs::Volume>(absl::StrCat(
        "id: 'copy' directory: 'copy' state: VOLUME_STATE_RETIRED missing: ",
        is_missing, " data_unix_ms: ", now_ms - age_ms,
        " history { message: 'Stopped for a move' } history {}")));
    tables.Put(copy);
    return JobText();
  };
  EXPECT_THAT(retire(kHourMs / 2, "false"),
              HasSubstr("adopt copy` for a retired copy that is 30m old"));
  EXPECT_THAT(retire(kHourMs / 2, "true"), Not(HasSubstr("adopt")));
  EXPECT_THAT(retire(2 * kHourMs, "false"), Not(HasSubstr("adopt")));
}

TEST_F(VolumeSafetyTest, AJobThatWaitsSaysWhatToRun) {
  PutStandby();
  Launch(jobs::testing::JobOf(
      "web", 1,
      "durable: true waits_for_node: true constraints { left: "
      "'${node.unique.name}' operand: '=' right: 'h1' }"));
  Obey();
  Do("expiries { silent_hosts: '" + HostId(1) + "' }");
  Settle();
  EXPECT_THAT(JobText(),
              HasSubstr("which is down; start that node, or run `jaco volume "
                        "promote data` for a standby copy"));
  EXPECT_THAT(JobText("web"), HasSubstr("failing node_wait"));
  EXPECT_THAT(JobText("web"), HasSubstr("jaco alloc stop"));
}

TEST_F(VolumeSafetyTest, ReportsADrainThatMakesNoProgress) {
  for (const bool moves : {true, false}) {
    jobs::Host host = *tables.FindHost(HostId(1));
    host.mutable_drain()->set_start_unix_ms(now_ms);
    host.mutable_drain()->set_moves_volumes(moves);
    tables.Put(host);
    EXPECT_EQ(Codes(), "note volume_unprotected;");
    now_ms += moves ? kHourMs / 10 : kHourMs;
    EXPECT_EQ(Codes(), "warning drain_stuck;note volume_unprotected;");
  }
}

TEST_F(VolumeSafetyTest, AnAbandonedImportBlocksADrain) {
  const std::string node = " host_id: '" + HostId(2) + "' ";
  Do("volume { start { kind: COPY_KIND_IMPORT name_space: 'default' " + node +
     "items { volume { name: 'new' } } } }");
  Do("host_drain { enable: true moves_volumes: true" + node + "}");
  EXPECT_EQ(Codes(), "note volume_unprotected;");
  now_ms += kHourMs;
  EXPECT_EQ(Codes(), "warning drain_stuck;note volume_unprotected;");
}

}  // namespace
}  // namespace jaco::server
