// Tests volumes, sticky disks and the warnings about data.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/volume_disk.h"
#include "jaco/jobs/scheduler/data_warnings.h"
#include "jaco/jobs/scheduler/volume_host.h"
#include "jaco/jobs/state/garbage.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::JobOf;
using testing::WithTask;

// Two nodes, which both have the static volumes "shared" and "certs".
class VolumesTest : public ::testing::Test, public testing::JobRig {
 protected:
  VolumesTest() {
    for (int i = 0; i < 2; ++i) {
      AddHostWith(
          "attributes { key: 'driver.docker' value: '1' } "
          "volumes { name: 'certs' read_only: true } volumes { name: 'shared' "
          "}");
    }
  }

  static Job Requesting(const std::string& id, uint32_t count,
                        const std::string& request) {
    return JobOf(id, count, "volumes { name: 'v' " + request + " }");
  }
  static Job Docker(const std::string& id, uint32_t count) {
    return WithTask(
        JobOf(id, count),
        "driver: 'docker' image: 'app' container { network_mode: 'host' }");
  }
  static Job Mounting(const std::string& id, uint32_t count,
                      const std::string& name = "data") {
    return WithTask(
        Docker(id, count),
        "container { mounts { kind: KIND_VOLUME target: '/d' source: '" + name +
            "' } }");
  }
  std::string Create(const std::string& name, int host,
                     const std::string& fields = "") {
    return Do("volume_put { volume { name: '" + name + "' host_id: '" +
              HostId(host) + "' " + fields + " } }")
        .volume_id();
  }
  void Start(const std::string& job) {
    Report(Newest(job),
           "status: CLIENT_STATUS_RUNNING tasks { start_unix_ms: 1 }");
  }
  void DrainNow(int host) {
    Do("host_drain { enable: true deadline_ns: -1 host_id: '" + HostId(host) +
       "' }");
    Settle();
  }
  void StopJob(const std::string& job, const std::string& fields = "") {
    Do("job_stop { job_id: '" + job + "' " + fields + " }");
    Settle();
    Obey();
    Settle();
  }
};

TEST_F(VolumesTest, CreatesSharedVolumesWhereAllTheirGroupsCanRun) {
  Job job = Mounting("a", 1, "one");
  Group second = Mounting("a", 1, "two").groups(0);
  second.set_name("h");
  Group both = second;
  both.set_name("i");
  Mount& mount = *both.mutable_tasks(0)->mutable_container()->add_mounts();
  mount = job.groups(0).tasks(0).container().mounts(0);
  mount.set_target("/e");
  *both.add_constraints() = testing::Parsed<Constraint>(
      "left: '${node.unique.name}' operand: '=' right: 'h2'");
  *job.add_groups() = second;
  *job.add_groups() = both;
  Launch(job);
  EXPECT_EQ(Layout("a"), "h2 h2 h2");
}

TEST_F(VolumesTest, ExplainsWhichVolumeIsMissing) {
  Create("one", 1, "access_modes: 'single-node-reader-only'");
  const std::pair<const char*, const char*> cases[] = {
      {"source: 'none'", "missing compatible host volumes: \"none\""},
      {"source: 'certs'", "volume \"certs\" is read-only"},
      {"source: 'one'", "volume \"one\" is read-only"},
      {"source: 'one' access_mode: 'single-node-writer'", "access mode"}};
  for (const auto& [request, reason] : cases) {
    Launch(Requesting("a", 1, request));
    EXPECT_THAT(WhyBlocked("a"), HasSubstr(reason));
  }
  Launch(Requesting("a", 2, "source: 'certs' read_only: true"));
  EXPECT_EQ(Layout("a"), "h1 h2");
}

TEST_F(VolumesTest, EachSlotFindsItsOwnVolume) {
  Create("db[0]", 2);
  Create("db[2]", 1);
  Launch(Requesting("a", 3, "source: 'db' per_alloc: true"));
  EXPECT_EQ(Layout("a"), "h2 h1");
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("db[1]"));
  Create("db[1]", 2);
  Settle();
  EXPECT_EQ(Layout("a"), "h2 h2 h1");
}

TEST_F(VolumesTest, SlotsDoNotEachSearchAllNodes) {
  constexpr int kSize = 40;  // The number of nodes, and of slots.
  for (int host = 3; host <= kSize; ++host) {
    AddHostWith("volumes { name: 'own[" + std::to_string(host - 1) + "]' }");
  }
  const std::pair<Job, int> cases[] = {
      {Requesting("a", kSize, "source: 'own' per_alloc: true"), kSize - 2},
      {Requesting("b", kSize, "source: 'none' per_alloc: true"), 0},
      {Requesting("c", kSize, "source: 'none' sticky: true"), 0},
      {WithTask(Mounting("d", kSize, "d${NOMAD_ALLOC_INDEX}"),
                "memory_mb: 1000000"),
       0}};
  for (const auto& [job, placed] : cases) {
    Register(job);
    Round round(tables, /*seed=*/1, /*changes=*/1000);
    EXPECT_EQ(Schedule(job.id(), {}, &round).placements_size(), placed);
    EXPECT_LE(round.effort(), uint64_t{3} * kSize) << job.id();
  }
}

TEST_F(VolumesTest, ASingleWriterAllowsReadersAndItsOwnReplacement) {
  Create("db", 2, "access_modes: 'single-node-single-writer'");
  const Job job = Requesting("a", 2, "source: 'db'");
  Launch(job);
  EXPECT_EQ(Layout("a"), "h2");
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("volume \"db\" has a writer"));
  Launch(Requesting("reader", 1, "source: 'db' read_only: true"));
  EXPECT_EQ(Layout("reader"), "h2");
  Launch(WithTask(job, "args: 'new'"));
  EXPECT_EQ(Layout("a"), "h2*");
}

TEST_F(VolumesTest, ApplyRejectsASecondWriterFromAStalePlan) {
  Create("db", 1);
  const Command stale = PlanFor(*tables.FindEvaluation(
      Register(Requesting("a", 1, "source: 'db'")).evaluation_ids(0)));
  const Job alone = Requesting(
      "b", 1, "source: 'db' access_mode: 'single-node-single-writer'");
  Do(PlanFor(*tables.FindEvaluation(Register(alone).evaluation_ids(0))));
  Do(stale);
  EXPECT_EQ(Layout("a"), "");
  StopJob("b");
  EXPECT_EQ(Layout("a"), "h1");
}

TEST_F(VolumesTest, ANamedVolumeHoldsItsUsersAndOutlivesItsNode) {
  Launch(Mounting("a", 2));
  EXPECT_EQ(Layout("a"), "h1 h1");
  const std::string id = Newest("a").volumes(0).id();
  EXPECT_THAT(ErrorOf("volume_delete { forget: true id: '" + id + "' }"),
              HasSubstr("in use"));
  Do("expiries { silent_hosts: '" + HostId(1) + "' }");
  Settle();
  EXPECT_EQ(WhyBlocked("a"), "volume \"data\" is on node h1");
  EXPECT_FALSE(IsGarbage(tables, *tables.FindHost(HostId(1))));
  Do("host_purge { host_id: '" + HostId(1) + "' }");
  Settle();
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("purged node"));
  EXPECT_THAT(ErrorOf("volume_delete { id: '" + id + "' }"),
              HasSubstr("--force"));
  Do("volume_delete { forget: true id: '" + id + "' }");
  Settle();
  EXPECT_EQ(Layout("a"), "h2 h2");
}

TEST_F(VolumesTest, SlotsNodesAndNamespacesCanHaveTheirOwnNamedVolumes) {
  Launch(Mounting("a", 2, "part-${NOMAD_ALLOC_INDEX}"));
  EXPECT_EQ(Layout("a"), "h1 h2");
  Job job = Mounting("b", 1);
  job.set_type(JOB_TYPE_SYSTEM);
  Launch(job);
  Do("namespace_put { name: 'team' }");
  job.set_id(JobKey("team", "b"));
  Launch(job);
  EXPECT_EQ(tables.volumes().size(), 6);
}

TEST_F(VolumesTest, AVolumeThatIsBeingDeletedGetsNoUsers) {
  Do("volume_delete { id: '" + Create("data", 1) + "' }");
  Launch(Mounting("a", 1));
  EXPECT_THAT(WhyBlocked("a"), HasSubstr("being deleted"));
}

TEST_F(VolumesTest, AStickyClaimLastsUntilItIsDeletedOrItsJobIsPurged) {
  const Job job = Requesting("a", 1, "source: 'shared' sticky: true");
  Launch(job);
  StopJob("a");
  Do("garbage { jobs: 'a' allocations: '" + Newest("a").id() + "' }");
  ASSERT_TRUE(tables.allocations().empty());
  DrainNow(1);
  Launch(job);
  EXPECT_EQ(WhyBlocked("a"), "sticky volume \"shared\" is on node h1");
  Do("claim_delete: '" + tables.claims().begin()->first + "'");
  Settle();
  EXPECT_EQ(Layout("a"), "h2");
  StopJob("a", "purge: true");
  EXPECT_TRUE(tables.claims().empty());
}

TEST_F(VolumesTest, AStoppedJobReturnsToItsDataOnABusierNode) {
  const Job job = Requesting("a", 1, "source: 'shared'");
  Launch(job);
  StopJob("a");
  EXPECT_FALSE(IsGarbage(tables, Newest("a")));
  Launch(JobOf("load", 1));
  ASSERT_EQ(Layout("load"), "h1");
  Launch(job);
  EXPECT_EQ(Layout("a"), "h1");
}

TEST_F(VolumesTest, AStickyDiskSkipsAllocationsThatNeverRan) {
  const Job job = JobOf("a", 1, "sticky_disk: true");
  Launch(job);
  Start("a");
  const Allocation& first = Newest("a");
  Launch(WithTask(job, "args: '2'"));
  Launch(WithTask(job, "args: '3'"));
  ASSERT_EQ(Newest("a").disk_sources_size(), 1);
  EXPECT_EQ(Newest("a").disk_sources(0).allocation_id(), first.id());
  Obey();
  EXPECT_FALSE(IsGarbage(tables, first));
  Start("a");
  EXPECT_TRUE(IsGarbage(tables, first));
  EXPECT_THAT(DrainWarnings(tables, HostId(1)).at(0).text,
              HasSubstr("migrate = true"));
  DrainNow(1);
  EXPECT_EQ(Newest("a").disk_sources_size(), 0);
}

TEST_F(VolumesTest, AMigratingDiskFollowsToAnotherNode) {
  Launch(JobOf("a", 1, "sticky_disk: true migrate_disk: true"));
  Start("a");
  EXPECT_TRUE(DrainWarnings(tables, HostId(1)).empty());
  DrainNow(1);
  EXPECT_EQ(Layout("a"), "h2*");
  ASSERT_EQ(Newest("a").disk_sources_size(), 1);
  EXPECT_EQ(Newest("a").disk_sources(0).host_id(), HostId(1));
}

TEST_F(VolumesTest, WarnsOnlyWhenDataIsLostOrLeft) {
  const auto warnings = [this](const Job& job) {
    return DryRun(tables, job, now_ms).warnings;
  };
  Launch(Mounting("a", 1));
  EXPECT_THAT(warnings(WithTask(Mounting("a", 1), "args: '2'")), ElementsAre());
  EXPECT_THAT(warnings(Mounting("a", 1, "typo")),
              ElementsAre(HasSubstr("\"data\" behind on node h1")));
  EXPECT_THAT(DrainWarnings(tables, HostId(1)).at(0).text,
              HasSubstr("cannot move"));
  EXPECT_TRUE(DrainWarnings(tables, HostId(1), /*moves_volumes=*/true).empty());
  Launch(Docker("b", 2));
  EXPECT_THAT(warnings(Docker("b", 3)), ElementsAre());
  EXPECT_THAT(warnings(WithTask(Docker("b", 2), "image: 'new'")),
              ElementsAre(HasSubstr("will be lost")));
  const Job mistaken = WithTask(Mounting("c", 1, "other"),
                                "container { mounts { source: 'db' target: "
                                "'/x' creates_source: true } }");
  Launch(mistaken);
  EXPECT_THAT(warnings(WithTask(mistaken, "args: '2'")),
              ElementsAre(HasSubstr("loses the data in /x")));
}

TEST_F(VolumesTest, WarnsWhenADurableReplicaLosesItsContainers) {
  AddHostWith(
      "attributes { key: 'jaco.agent_level' value: '10' } attributes { key: "
      "'driver.docker' value: '1' }");
  Job job =
      WithTask(Docker("a", 1),
               "templates { text: '1' destination: 'local/f' mode: 420 }");
  job.mutable_groups(0)->set_durable(true);
  Launch(job);
  Start("a");
  job.mutable_groups(0)->mutable_tasks(0)->mutable_templates(0)->set_text("2");
  EXPECT_THAT(DryRun(tables, job, now_ms).warnings, ElementsAre());
  EXPECT_THAT(DryRun(tables, WithTask(job, "args: '2'"), now_ms).warnings,
              ElementsAre(HasSubstr("its present containers")));
  EXPECT_THAT(DrainWarnings(tables, Newest("a").host_id(), true).at(0).text,
              HasSubstr("outside its volumes"));
}

TEST_F(VolumesTest, ASnapshotHasVolumesClaimsNamespacesAndPools) {
  Do("namespace_put { name: 'team' }");
  Do("pool_put { name: 'gpu' }");
  Create("db", 2);
  Launch(Requesting("a", 1, "source: 'db' sticky: true"));
  std::vector<fsm::KeyValue> snapshot;
  for (const fsm::SharedRow& row : rows.rows().Capture())
    snapshot.push_back(*row);
  std::sort(snapshot.begin(), snapshot.end());
  JobRig loaded;
  ASSERT_TRUE(loaded.rows.Load(std::move(snapshot)).ok());
  JobRig restored;
  restored.rows.ReplaceBy(loaded.rows);
  EXPECT_TRUE(restored.tables.HasNamespace("team"));
  EXPECT_TRUE(restored.tables.HasPool("gpu"));
  EXPECT_EQ(restored.tables.index().data_on_host.at(HostId(2)), 2);
  EXPECT_EQ(restored.tables.VolumesNamed("default", "db").at(HostId(2)),
            &restored.tables.volumes().begin()->second);
}

TEST_F(VolumesTest, ANodeWithoutItsVolumeDiskGetsNoNewVolume) {
  const auto unmount = [this](int number) {
    Host host = *tables.FindHost(HostId(number));
    SetValue(kVolumeDiskError, "not mounted",
             host.mutable_facts()->mutable_attributes());
    tables.Put(host);
  };
  unmount(1);
  for (const char* name : {"a", "b"}) {
    Launch(Mounting(name, 1, name));
    EXPECT_EQ(Layout(name), "h2");
  }
  Volume volume;
  volume.set_name("db");
  EXPECT_EQ(ChooseVolumeHost(tables, volume, "", {}).value_or(""), HostId(2));
  unmount(2);
  Launch(Mounting("c", 1, "c"));
  EXPECT_THAT(WhyBlocked("c"), HasSubstr("not mounted"));
  Launch(Docker("d", 1));
  EXPECT_EQ(Layout("d"), "h1");
}

TEST_F(VolumesTest, ANodeHasOneVolumeOfAName) {
  Volume volume = *tables.FindVolume(Create("db", 1));
  volume.clear_id();
  EXPECT_THAT(ErrorOf("volume_put { volume {" + volume.DebugString() + "} }"),
              HasSubstr("already exists"));
  EXPECT_FALSE(ChooseVolumeHost(tables, volume, "", {}).ok());
  volume.clear_host_id();
  EXPECT_EQ(ChooseVolumeHost(tables, volume, "", {}).value_or(""), HostId(2));
  EXPECT_FALSE(ChooseVolumeHost(tables, volume, "gpu", {}).ok());
}

}  // namespace
}  // namespace jaco::jobs
