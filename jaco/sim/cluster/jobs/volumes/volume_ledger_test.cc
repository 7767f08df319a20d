// Tests that the rules of worlds with volumes detect violations.

#include "jaco/sim/cluster/jobs/volumes/volume_ledger.h"

#include <cstdint>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/sim/cluster/jobs/volumes/volume_goals.h"
#include "jaco/sim/cluster/run/simulation.h"

namespace jaco::sim {
namespace {

// A durable job writes to the volume "data" on the first of two nodes. The
// second node has the directory "copy", with the writes so far.
class VolumeLedgerTest : public ::testing::Test, public jobs::testing::JobRig {
 protected:
  VolumeLedgerTest() {
    for (int i = 0; i < 2; ++i) {
      AddHostWith(
          "attributes { key: 'jaco.agent_level' value: '10' } attributes { "
          "key: 'driver.docker' value: '1' }");
      nodes_[i].OnAnswered(HostId(i + 1), Second(1), Second(1));
    }
    Launch(jobs::testing::WithTask(
        jobs::testing::JobOf("db", 1, "durable: true"),
        "driver: 'docker' image: 'db' container { network_mode: 'host' "
        "image_digest: '" +
            registry_.Digest() +
            "' mounts { kind: KIND_VOLUME target: '/d' source: 'data' } }"));
    row_ = tables.volumes().begin()->second;
    ledger_.SetTime(Second(2));
    ledger_.AfterEntry({}, row_.create_index());
    ledger_.Create(row_.id(), nodes_[0]);
    ledger_.Label(jobs::LabelOf(row_));
    ledger_.Open(row_.id(), "data");
    ledger_.Create("copy", nodes_[1]);
    ledger_.Fill("copy", ledger_.At(row_.id()).data);
    replicas_.BeforeEntry();
    EXPECT_EQ(Violated(), "");
  }

  static Instant Second(int second) { return Instant() + Seconds(second); }
  // Returns the first violation since the last call.
  std::string Violated() {
    return std::exchange(findings_, {}).first().value_or(Violation()).invariant;
  }
  void MarkDown() { Do("expiries { silent_hosts: '" + HostId(1) + "' }"); }

  void ServeCopy(bool accepts_loss) {
    tables.Put(jobs::testing::Parsed<jobs::VolumeOperation>(
        "id: 'o' kind: COPY_KIND_ADOPT phase: PHASE_DONE create_index: 99 "
        "modify_index: 99 items { name: 'data' target_id: 'copy' }"));
    jobs::Command command;
    command.mutable_volume()->mutable_start()->set_accepts_loss(accepts_loss);
    ledger_.AfterEntry(command, 99);
    ledger_.Open("copy", "data");
  }

  void RollBackAndStartEmpty() {
    ledger_.Close(row_.id());
    tables.Remove(row_);
    ledger_.AfterRollback();
    row_.set_id("empty");
    tables.Put(row_);
    ledger_.AfterEntry({}, row_.create_index());
    ledger_.Create("empty", nodes_[1]);
    ledger_.Open("empty", "data");
  }

  Findings findings_;
  NodeContact nodes_[2];
  SimRegistry registry_;
  VolumeLedger ledger_{tables, findings_};
  ReplicaRules replicas_{tables, findings_};
  jobs::Volume row_;
};

TEST_F(VolumeLedgerTest, LostWrite) {
  ledger_.Close(row_.id());
  ServeCopy(/*accepts_loss=*/false);
  EXPECT_EQ(Violated(), "volume_write");
}

TEST_F(VolumeLedgerTest, ConsentDoesNotCoverLaterWrites) {
  ledger_.Close(row_.id());
  ServeCopy(/*accepts_loss=*/true);
  ledger_.Close("copy");
  EXPECT_EQ(Violated(), "");
  ledger_.AfterRollback();
  ledger_.Open(row_.id(), "data");
  EXPECT_EQ(Violated(), "volume_write");
}

TEST_F(VolumeLedgerTest, ConsentDoesNotCoverAWriterOnAReadyNode) {
  ServeCopy(/*accepts_loss=*/true);
  EXPECT_EQ(Violated(), "volume_twice");
}

TEST_F(VolumeLedgerTest, ANodeThatIsCutOffMayWriteUntilItHears) {
  MarkDown();
  ServeCopy(/*accepts_loss=*/true);
  ledger_.SetTime(Second(9));
  nodes_[0].OnAnswered(HostId(1), Second(9), Second(9));
  ledger_.Write(row_.id());
  EXPECT_EQ(Violated(), "");
  ledger_.SetTime(Second(10));
  ledger_.Write(row_.id());
  EXPECT_EQ(Violated(), "volume_twice");
}

TEST_F(VolumeLedgerTest, ANodeThatHasBootedMayNotWrite) {
  MarkDown();
  ServeCopy(/*accepts_loss=*/true);
  ledger_.Close(row_.id());
  nodes_[0].OnPowerLoss();
  EXPECT_EQ(Violated(), "");
  ledger_.Open(row_.id(), "data");
  EXPECT_EQ(Violated(), "volume_twice");
}

class DeletedVolumeTest : public VolumeLedgerTest {
 protected:
  // The volume is deleted while its node is down, and a new one is served on
  // the second node. The first node then hears from the servers.
  void Replace(bool undoes_deletion) {
    ledger_.AfterRollback();
    MarkDown();
    ledger_.SetTime(Second(3));
    jobs::Command command;
    command.mutable_volume_delete()->set_id(row_.id());
    ledger_.BeforeEntry(command);
    ledger_.AfterEntry(command, row_.modify_index());
    jobs::Volume empty = row_;
    tables.Remove(row_);
    empty.set_id("empty");
    tables.Put(empty);
    ledger_.AfterEntry({}, empty.create_index());
    ledger_.Create("empty", nodes_[1]);
    ledger_.Label(jobs::LabelOf(empty));
    ledger_.Open("empty", "data");
    EXPECT_EQ(Violated(), "");
    ledger_.SetTime(Second(4));
    tables.Remove(empty);
    if (undoes_deletion) ledger_.AfterRollback();
    nodes_[0].OnAnswered(HostId(1), Second(5), Second(5));
    ledger_.SetTime(Second(7));
  }

  void WriteToBoth(bool undoes_deletion) {
    Replace(undoes_deletion);
    ledger_.Write("empty");
  }

  // No task uses the deleted volume before it is moved to "copy".
  void MoveDeleted(bool undoes_deletion, bool has_heard,
                   bool is_source = true) {
    ledger_.Close(row_.id());
    ledger_.Fill("copy", ledger_.At(row_.id()).data);
    Replace(undoes_deletion);
    ledger_.Close("empty");
    tables.Put(jobs::testing::Parsed<jobs::VolumeOperation>(
        "id: 'o' kind: COPY_KIND_MOVE phase: PHASE_STOPPING name_space: "
        "'default' items { name: 'data' source_id: '" +
        (is_source ? row_.id() : "empty") + "' }"));
    jobs::Volume label = jobs::LabelOf(row_);
    label.set_state(jobs::VOLUME_STATE_DELETED);
    if (has_heard) ledger_.Label(label);
    label.set_state(jobs::VOLUME_STATE_RETIRED);
    ledger_.Label(label);
    EXPECT_EQ(Violated(), "");
    ledger_.Open("copy", "data");
  }
};

TEST_F(DeletedVolumeTest, ALaterRollbackExcusesTheSecondWriter) {
  WriteToBoth(/*undoes_deletion=*/true);
  EXPECT_EQ(Violated(), "");
}

TEST_F(DeletedVolumeTest, AnEarlierRollbackDoesNot) {
  WriteToBoth(/*undoes_deletion=*/false);
  EXPECT_EQ(Violated(), "volume_twice");
}

TEST_F(DeletedVolumeTest, AnUndoneDeletionExcusesAMove) {
  MoveDeleted(/*undoes_deletion=*/true, /*has_heard=*/false);
  EXPECT_EQ(Violated(), "");
}

TEST_F(DeletedVolumeTest, ADeletionThatStandsExcusesNoMove) {
  MoveDeleted(/*undoes_deletion=*/false, /*has_heard=*/false);
  EXPECT_EQ(Violated(), "volume_write");
}

TEST_F(DeletedVolumeTest, ADeletionInTheLabelExcusesNoMove) {
  MoveDeleted(/*undoes_deletion=*/true, /*has_heard=*/true);
  EXPECT_EQ(Violated(), "volume_write");
}

TEST_F(DeletedVolumeTest, AnUndoneDeletionExcusesNoMoveOfAnotherCopy) {
  MoveDeleted(/*undoes_deletion=*/true, /*has_heard=*/false,
              /*is_source=*/false);
  EXPECT_EQ(Violated(), "volume_write");
}

TEST_F(VolumeLedgerTest, EmptyBesideDataOnAReadyNode) {
  RollBackAndStartEmpty();
  EXPECT_EQ(Violated(), "volume_empty");
}

TEST_F(VolumeLedgerTest, ForgottenDataOnADownNodeIsUnknown) {
  MarkDown();
  RollBackAndStartEmpty();
  EXPECT_EQ(Violated(), "");
}

TEST_F(VolumeLedgerTest, PartialCopy) {
  ledger_.Fill("copy", {.is_whole = false});
  ServeCopy(/*accepts_loss=*/true);
  EXPECT_EQ(Violated(), "volume_partial");
}

TEST_F(VolumeLedgerTest, ErasedOrOverwritten) {
  ledger_.Fill(row_.id(), {});
  EXPECT_EQ(Violated(), "volume_erased");
  jobs::Command command;
  command.mutable_volume_delete()->set_id(row_.id());
  ledger_.BeforeEntry(command);
  ledger_.AfterEntry(command, row_.modify_index());
  for (const int64_t days : {6, 7}) {
    ledger_.SetTime(Second(2), Seconds(days * 24 * 3600));
    ledger_.Erase(row_.id());
    EXPECT_EQ(Violated(), days == 6 ? "volume_erased" : "");
  }
}

TEST_F(VolumeLedgerTest, ReplicaThatDoesNotWait) {
  MarkDown();
  replicas_.AfterEntry({});
  EXPECT_EQ(Violated(), "");
  jobs::Allocation lost = Newest("db");
  lost.clear_node_down();
  lost.set_status(jobs::CLIENT_STATUS_LOST);
  tables.Put(lost);
  replicas_.AfterEntry({});
  EXPECT_EQ(Violated(), "job_replica");
}

TEST_F(VolumeLedgerTest, NewHostName) {
  for (const std::string name : {"a", "a", "b"}) {
    replicas_.OnStart({Newest("db").id()},
                      {.isolation = agent::Isolation{.hostname = name}});
    EXPECT_EQ(Violated(), name == "b" ? "job_replica" : "");
  }
}

TEST_F(VolumeLedgerTest, DrainThatLeavesAVolume) {
  const jobs::Host undrained = *tables.FindHost(HostId(1));
  Do("host_drain { enable: true moves_volumes: true host_id: '" + HostId(1) +
     "' }");
  replicas_.BeforeEntry();
  tables.Put(undrained);
  replicas_.AfterEntry({});
  EXPECT_EQ(Violated(), "volume_drain");
}

TEST_F(VolumeLedgerTest, MissingWrongOrReleasedImage) {
  SimImages node(registry_, tables, findings_, Prng(1));
  const std::string name = PinnedImageOf(tables.FindCurrent("db")->job());
  node.OnProcessStart(Newest("db").id(), name);
  EXPECT_EQ(Violated(), "task_image");
  for (const std::string& image : {name, std::string("other")}) {
    node.Store(image);
    node.OnProcessStart(Newest("db").id(), image);
    EXPECT_EQ(Violated(), image == name ? "" : "task_image");
    node.Release(image);
    EXPECT_EQ(Violated(), image == name ? "task_image" : "");
  }
}

TEST_F(VolumeLedgerTest, UnmetGoals) {
  using jobs::testing::Parsed;
  Trace trace(nullptr);
  World world(1, {.servers = 1}, trace);
  const VolumeSite site{world, tables};
  EXPECT_NE(UnmetNodeGoal(site), "");
  EXPECT_EQ(UnmetServiceGoal(site, {{tables.FindCurrent("db")->job()}}),
            "db has 0 processes");
  tables.Put(Parsed<jobs::VolumeOperation>("id: 'o' create_index: 5"));
  EXPECT_EQ(UnfinishedVolumeOperation(tables, 5), "the move o does not end");
  tables.Put(Parsed<jobs::BackupRepository>(
      "name: 'r' location: '/r' interval_ns: 1 statuses { kind: COPY_KIND_OPEN "
      "success_unix_ms: 1 }"));
  EXPECT_EQ(StaleVolumeCopy(site, 0), "volume data is not backed up");
}

TEST(VolumeWorldTest, RulesHold) {
  uint64_t tasks = 0;
  for (const uint64_t seed :
       {1,    2,    3,    4,    12,   29,   637,  735,  1311, 2363, 3056,
        4753, 5351, 5756, 6810, 7717, 8715, 8814, 9037, 9233, 9906}) {
    const RunResult result = sim::Run(seed, DrawVolumeWorld(seed), nullptr);
    EXPECT_EQ(result.violation.value_or(Violation()).detail, "") << seed;
    tasks += result.tasks;
  }
  EXPECT_GT(tasks, 16U);
}

}  // namespace

}  // namespace jaco::sim
