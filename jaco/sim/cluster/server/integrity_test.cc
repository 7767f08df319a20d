// Servers find corruption that no request runs into, and repair it if that is
// safe.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/error_cause.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_writer.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/ops/integrity/integrity_monitor.h"
#include "jaco/ops/overview/overview.h"
#include "jaco/sim/cluster/kv/corruption.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/state_store.h"

namespace jaco::server {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kKeysPath[] = "/data/keys";
constexpr char kStatePath[] = "/data/state";
constexpr size_t kBlockValueBytes = 8500;

class RecordingSink final : public kv::WatchSink {
 public:
  bool HasRoom() const override { return true; }
  void Send(etcdserverpb::WatchResponse response) override {
    responses.push_back(std::move(response));
  }
  std::vector<etcdserverpb::WatchResponse> responses;
};

class IntegrityTest : public KeysTest {
 protected:
  void Adjust(NodeNumber node, ServerOptions* options) override {
    KeepRowsInSmallFiles(options);
    options->store.flush_entries = 8;
    options->integrity = {.scrub_interval = Seconds(5),
                          .scrub_bytes_per_second = uint64_t{1} << 30,
                          .digest_interval = Seconds(3),
                          .retry = Seconds(1)};
    if (node == never_compares_) options->integrity.digest_interval = {};
  }
  NodeNumber never_compares_ = 0;

  // Bootstraps a cluster and writes keys. Afterwards the keys are durable, and
  // cannot be rebuilt from the log.
  void FoundAndFill(int servers) {
    FoundWithKeys(servers);
    for (int i = 0; i < 60; ++i) {
      Put(Leader(), absl::StrCat("k", i), std::string(300, 'v'));
    }
    Issue(10);
    RunPastFlush();
    ASSERT_FALSE(At(1).keys().CanRebuildFromLog());
  }

  // Flips a bit in the first block of the largest table file.
  void Corrupt(NodeNumber node, const std::string& directory) {
    sim::SimFileSystem& files = *files_[node];
    const auto paths = *storage::ListPaths(files, directory, ".sst");
    ASSERT_THAT(paths, Not(IsEmpty()));
    const auto size = [&](const auto& path) { return *files.FileSize(path); };
    files.FlipBit(std::ranges::max(paths, {}, size), 10, 0);
  }
  // Flips a bit in a value of every table file, so that ReadAll fails.
  void CorruptValues(NodeNumber node) {
    sim::SimFileSystem& files = *files_[node];
    const auto paths = *storage::ListPaths(files, kKeysPath, ".sst");
    for (const std::string& path : paths) {
      const size_t at =
          storage::ReadFile(files, path)->find(std::string(300, 'v'));
      if (at != std::string::npos) files.FlipBit(path, at, 0);
    }
  }
  // Writes the first block of a table file over the second. Returns false
  // unless the two have the same size in some file.
  bool MisplaceBlock(NodeNumber node) {
    sim::SimFileSystem& files = *files_[node];
    const auto paths = *storage::ListPaths(files, kKeysPath, ".sst");
    for (const std::string& path : paths) {
      const std::string intact = *storage::ReadFile(files, path);
      const auto file = *files.Open(path, env::OpenMode::kReadWrite);
      // A block has one large value, so the next begins as far behind it.
      const std::string value(kBlockValueBytes, 'b');
      const size_t first = intact.find(value);
      const size_t second = intact.find(value, first + value.size());
      if (first > 100 || second == std::string::npos) continue;
      const size_t size = second - first;
      if (intact.find(value, second + value.size()) != second + size) continue;
      JACO_CHECK(file->WriteAt(size, intact.substr(0, size)).ok());
      return true;
    }
    return false;
  }
  absl::Status ReadAll(NodeNumber node) {
    etcdserverpb::RangeRequest request;
    request.set_key("k");
    request.set_range_end("l");
    return Await<etcdserverpb::RangeResponse>([&](auto done) {
             At(node).keys().Range(request, std::move(done));
           })
        .status();
  }
  void LoseKeys(NodeNumber node) {
    PowerLoss(node);
    ASSERT_TRUE(kv::StoreDir{"/data"}.ClearRows(*files_[node]).ok());
  }
  void MakeLeader(NodeNumber node) {
    while (Leader() != node) {
      if (Leader() != 0)
        At(Leader()).TransferLeadership(raft::NodeId(node)).IgnoreError();
      Run(Milliseconds(100));
    }
  }
  void Diverge(NodeNumber node) {
    PowerLoss(node);
    ASSERT_TRUE(sim::DivergeKeys(*files_[node], kKeysPath,
                                 sim::Divergence::kExtraKey, node));
    Start(node);
  }

  IntegrityMonitor& Monitor(NodeNumber node) {
    return At(node).Get<IntegrityMonitor>();
  }
  NodeNumber Follower() { return static_cast<NodeNumber>(1 + Leader() % 3); }
  size_t Alarms() {
    return At(Leader()).state().Get<fsm::AlarmState>().alarms().size();
  }
  // Leaves server 1 with the only right keys and the only alarm.
  void CopyWrongKeysFrom2To3() {
    FoundAndFill(3);
    Diverge(2);
    LoseKeys(3);
    MakeLeader(2);
    ASSERT_EQ(Alarms(), 0u);
    Start(3);
    Run(Seconds(30));
    ASSERT_TRUE(All(3).contains("extra2"));
    ASSERT_EQ(Alarms(), 1u);
  }
  absl::Status Backup(NodeNumber node) {
    return Await<ArchiveResponse>([&](auto done) {
             At(node).Get<BackupApi>().Backup(Caller::Local(), std::move(done));
           })
        .status();
  }
  bool HasSetKeysAside(NodeNumber node) {
    return *files_[node]->Exists("/data/keys.damaged");
  }
  // Returns one field of each problem that `jaco doctor` shows.
  std::vector<std::string> Problems(
      NodeNumber node, std::string Problem::*field = &Problem::code) {
    const auto view = Await<ClusterView>(
        [&](auto done) { At(node).Get<Overview>().Look(std::move(done)); });
    std::vector<std::string> values;
    for (const Problem& problem : ProblemsOf(*view)) {
      values.push_back(problem.*field);
    }
    return values;
  }

  // Expects that only `victim` has found corruption, and has repaired it.
  void ExpectRepaired(NodeNumber victim) {
    for (const auto& [node, process] : processes_) {
      SCOPED_TRACE(int{node});
      ASSERT_FALSE(process->failed.has_value()) << *process->failed;
      EXPECT_THAT(Monitor(node).Findings(), IsEmpty());
      EXPECT_EQ(Monitor(node).Repaired(), node == victim ? 1u : 0u);
      EXPECT_EQ(sim::VerifyTables(*files_[node], kKeysPath), absl::OkStatus());
      EXPECT_EQ(sim::VerifyTables(*files_[node], kStatePath), absl::OkStatus());
      EXPECT_EQ(All(node), expected_);
    }
    ExpectSameEverywhere();
    EXPECT_EQ(Alarms(), 0u);
  }
};

TEST_F(IntegrityTest, ChecksPassUnderWrites) {
  FoundAndFill(3);
  const uint64_t before = Monitor(2).keys_digest().passes;
  for (int i = 0; i < 2000; ++i) {
    PutSoon(1 + i % 3, absl::StrCat("k", i % 100), "v");
    Run(Milliseconds(5));
  }
  EXPECT_GE(Monitor(2).keys_digest().passes, before + 2);
  Run(Seconds(1));
  ExpectRepaired(/*victim=*/0);
  for (const DataStore store : kDataStores) {
    EXPECT_GT(Monitor(2).scrub(store).passes, 2u) << DirectoryOf(store);
  }
}

TEST_F(IntegrityTest, AScrubRepairsKeysThatNobodyReads) {
  for (const bool on_leader : {false, true}) {
    NewDisks(on_leader);
    FoundAndFill(3);
    const NodeNumber victim = on_leader ? Leader() : Follower();
    Corrupt(victim, kKeysPath);
    Run(Seconds(20));
    ExpectRepaired(victim);
    EXPECT_THAT(Problems(Leader()), Contains("corruption_repaired"));
  }
}

TEST_F(IntegrityTest, AScrubRepairsABlockThatWasWrittenOverAnother) {
  FoundAndFill(3);
  for (int i = 10; i < 30; ++i)
    Put(Leader(), absl::StrCat("b", i), std::string(kBlockValueBytes, 'b'));
  RunPastFlush();
  const NodeNumber victim = Follower();
  ASSERT_TRUE(MisplaceBlock(victim));
  Run(Seconds(20));
  ExpectRepaired(victim);
}

TEST_F(IntegrityTest, AScrubRepairsKeysThatLackARow) {
  FoundAndFill(3);
  const NodeNumber victim = Follower();
  PowerLoss(victim);
  {
    const auto db = *kv::KvDatabase::Open(*files_[victim], kKeysPath, {});
    const auto writer = kv::NewBatchWriter(*db);
    writer->Delete(kv::Family::kLatest, "k7");
    ASSERT_TRUE(writer->Commit().ok());
  }
  Start(victim);
  Run(Seconds(20));
  ExpectRepaired(victim);
}

TEST_F(IntegrityTest, KeysStayWhileNoMemberHasAnIntactCopy) {
  for (const int servers : {1, 3}) {
    NewDisks(servers);
    FoundAndFill(servers);
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers); ++node)
      Corrupt(node, kKeysPath);
    Run(Seconds(30));
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers);
         ++node) {
      EXPECT_THAT(Monitor(node).Findings(), Contains(HasSubstr(".sst")));
      EXPECT_FALSE(HasSetKeysAside(node));
      EXPECT_FALSE(processes_[node]->failed.has_value());
    }
    EXPECT_THAT(Problems(1), Contains("corruption"));
    EXPECT_THAT(Problems(1, &Problem::next),
                Contains(HasSubstr("Corrupt files")));
  }
}

TEST_F(IntegrityTest, FailedReadsDoNotDiscardTheLastCopies) {
  for (const int servers : {1, 3}) {
    NewDisks(servers);
    FoundAndFill(servers);
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers); ++node)
      CorruptValues(node);
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers);
         ++node) {
      EXPECT_TRUE(absl::IsUnavailable(ReadAll(node)));
    }
    Run(Seconds(10));
    for (NodeNumber node = 1; node <= static_cast<NodeNumber>(servers);
         ++node) {
      EXPECT_FALSE(HasSetKeysAside(node));
      Put(node, "other", "value");
    }
  }
}

TEST_F(IntegrityTest, AFailedReadStartsTheRepair) {
  FoundAndFill(3);
  const NodeNumber victim = Follower();
  CorruptValues(victim);
  EXPECT_TRUE(absl::IsDataLoss(etcd::CauseOf(ReadAll(victim))));
  Run(Milliseconds(900));
  EXPECT_EQ(ReadAll(victim), absl::OkStatus());
  Run(Seconds(10));
  ExpectRepaired(victim);
}

TEST_F(IntegrityTest, CorruptionThatAWriteFindsIsReported) {
  FoundAndFill(3);
  const NodeNumber victim = Follower();
  CorruptValues(victim);
  // Unlike a put, a comparison of values has to read them.
  kv::Command command;
  etcdserverpb::Compare& compare = *command.mutable_txn()->add_compare();
  compare.set_target(etcdserverpb::Compare::VALUE);
  compare.set_key("k");
  compare.set_range_end("l");
  compare.set_value(std::string(300, 'v'));
  command.mutable_txn()->add_success()->mutable_request_put()->set_key("m");
  expected_["m"] = "";
  At(Leader()).keys().Write(std::move(command), [](const auto&) {});
  Run(Seconds(20));
  ExpectRepaired(victim);
  EXPECT_THAT(Problems(Leader()), Contains("corruption_repaired"));
}

TEST_F(IntegrityTest, KeysOverTheirQuotaAreRepaired) {
  FoundAndFill(3);
  for (const NodeNumber node : {1, 2, 3}) At(node).keys().SetQuota(1);
  const NodeNumber victim = Follower();
  CorruptValues(victim);
  EXPECT_TRUE(absl::IsUnavailable(ReadAll(victim)));
  Run(Seconds(5));
  EXPECT_EQ(ReadAll(victim), absl::OkStatus());
}

TEST_F(IntegrityTest, AFailedSnapshotTransferDoesNotDiscardTheLastCopies) {
  FoundAndFill(3);
  LoseKeys(3);
  for (const NodeNumber node : {1, 2}) CorruptValues(node);
  Start(3);
  Run(Seconds(20));
  for (const NodeNumber node : {1, 2}) {
    EXPECT_FALSE(HasSetKeysAside(node));
    Put(node, "other", "value");
  }
}

TEST_F(IntegrityTest, AnOnlyServerRepairsEverythingElseFromMemory) {
  FoundAndFill(1);
  Corrupt(1, kStatePath);
  const auto snapshots =
      *storage::ListPaths(*files_[1], "/data/snapshots", ".snapshot");
  for (const std::string& path : snapshots) files_[1]->FlipBit(path, 50, 0);
  const auto segments = *storage::ListPaths(*files_[1], "/data/raft", ".log");
  for (const std::string& path : segments) files_[1]->FlipBit(path, 200, 0);
  Run(Seconds(40));
  EXPECT_THAT(Monitor(1).Findings(), IsEmpty());
  EXPECT_EQ(Monitor(1).Repaired(), 3u);
  const std::vector<std::string> tokens = TokensAt(1);
  PowerLoss(1);
  Start(1);
  Run(Seconds(3));
  ASSERT_EQ(processes_[1]->started, absl::OkStatus());
  EXPECT_THAT(processes_[1]->logger.errors, IsEmpty());
  EXPECT_EQ(TokensAt(1), tokens);
  EXPECT_EQ(All(1), expected_);
}

TEST_F(IntegrityTest, OutvotedKeysAreReplacedAndTheirWatchesCancelled) {
  FoundAndFill(3);
  const NodeNumber victim = Follower();
  Diverge(victim);
  RecordingSink sink;
  etcdserverpb::WatchRequest watch;
  watch.mutable_create_request()->set_key("later");
  KvService& keys = At(victim).keys();
  const kv::WatchStreamId stream = keys.OpenWatches(&sink);
  keys.AskWatches(stream, watch);
  Run(Seconds(1));
  ASSERT_NE(All(victim), expected_);
  Run(Seconds(10));
  ExpectRepaired(victim);
  ASSERT_EQ(sink.responses.size(), 2u);
  EXPECT_TRUE(sink.responses.back().canceled());
  EXPECT_GT(sink.responses.back().compact_revision(), 0);

  // The next write reuses the revision that the extra key had before the
  // repair. A new watch must still report that write.
  keys.AskWatches(stream, watch);
  Run(Seconds(1));
  EXPECT_EQ(keys.header().revision(), At(Leader()).keys().header().revision());
  Put(victim, "later", "v");
  Run(Seconds(1));
  EXPECT_EQ(sink.responses.back().events_size(), 1);
  keys.CloseWatches(stream);
}

TEST_F(IntegrityTest, AnOutvotedLeaderHandsOver) {
  FoundAndFill(3);
  const NodeNumber victim = Follower();
  Diverge(victim);
  Run(Seconds(1));
  ASSERT_TRUE(At(Leader()).TransferLeadership(raft::NodeId(victim)).ok());
  Run(Seconds(1));
  ASSERT_EQ(Leader(), victim);
  Run(Seconds(10));
  ExpectRepaired(victim);
}

TEST_F(IntegrityTest, WithoutAMajorityTheAlarmIsRaisedAndNothingDestroyed) {
  FoundAndFill(3);
  for (const NodeNumber node : {2, 3}) Diverge(node);
  Run(Seconds(20));
  EXPECT_EQ(Alarms(), 3u);
  EXPECT_THAT(Problems(1), Contains("keys_corrupt"));
  EXPECT_THAT(Problems(1, &Problem::next),
              Not(Contains(HasSubstr("Corrupt files"))));
  EXPECT_THAT(Problems(1, &Problem::next),
              Contains(HasSubstr("Members have different data")));
  EXPECT_EQ(All(1), expected_);
  for (const NodeNumber node : {2, 3}) {
    EXPECT_TRUE(All(node).contains(absl::StrCat("extra", int{node})));
  }
}

TEST_F(IntegrityTest, DisarmingTheAlarmAcceptsALaterMajority) {
  FoundAndFill(3);
  PowerLoss(3);
  Diverge(2);
  Run(Seconds(60));
  EXPECT_EQ(Alarms(), 2u);
  EXPECT_TRUE(All(2).contains("extra2"));
  Start(3);
  Run(Seconds(30));
  ASSERT_EQ(Alarms(), 1u);
  EXPECT_TRUE(All(2).contains("extra2"));
  const auto& alarms = At(1).state().Get<fsm::AlarmState>().alarms();
  At(1).Get<AlarmService>().Set(alarms.begin()->second, false,
                                [](const absl::Status&) {});
  Run(Seconds(10));
  EXPECT_EQ(Alarms(), 0u);
  EXPECT_EQ(All(2), expected_);
  ExpectSameEverywhere();
  EXPECT_TRUE(*files_[2]->Exists("/data/keys.diverged"));
}

TEST_F(IntegrityTest, ACopyOfWrongKeysDoesNotOutvoteTheRightOnes) {
  FoundAndFill(3);
  LoseKeys(3);
  Diverge(2);
  Run(Seconds(60));
  ASSERT_TRUE(At(Leader()).TransferLeadership(raft::NodeId(2)).ok());
  Run(Seconds(1));
  Start(3);
  Run(Seconds(30));
  ASSERT_TRUE(All(3).contains("extra2"));
  EXPECT_EQ(All(1), expected_);
  EXPECT_EQ(Alarms(), 1u);
}

TEST_F(IntegrityTest, ACopyFromBeforeTheAlarmDoesNotOutvoteTheRightKeys) {
  ASSERT_NO_FATAL_FAILURE(CopyWrongKeysFrom2To3());
  EXPECT_EQ(All(1), expected_);
  EXPECT_THAT(Monitor(1).Findings(), Contains(HasSubstr("no digest has")));
  EXPECT_THAT(Monitor(1).Findings(), Contains(HasSubstr("(downloaded)")));
}

TEST_F(IntegrityTest, ACopyDoesNotOutvoteTheRightKeysAfterARestart) {
  FoundAndFill(3);
  Diverge(2);
  LoseKeys(3);
  MakeLeader(2);
  Start(3);
  Run(Milliseconds(500));
  ASSERT_TRUE(All(3).contains("extra2"));
  ASSERT_EQ(Alarms(), 0u);
  PowerLoss(3);
  Start(3);
  Run(Seconds(30));
  EXPECT_EQ(All(1), expected_);
  EXPECT_EQ(Alarms(), 1u);
  EXPECT_THAT(Monitor(1).Findings(), Contains(HasSubstr("(downloaded)")));
}

TEST_F(IntegrityTest, AnAlarmRemainsWhileAMemberServesOtherKeys) {
  ASSERT_NO_FATAL_FAILURE(CopyWrongKeysFrom2To3());
  MakeLeader(1);
  LoseKeys(2);
  Start(2);
  for (int i = 0; i < 300; ++i) {
    Run(Milliseconds(100));
    ASSERT_GE(Alarms(), 1u) << i;
  }
  EXPECT_EQ(All(2), expected_);
  EXPECT_TRUE(All(3).contains("extra2"));
  EXPECT_EQ(Alarms(), 1u);
}

TEST_F(IntegrityTest, AnAlarmRemainsWhileAMemberWithOtherKeysIsDown) {
  ASSERT_NO_FATAL_FAILURE(CopyWrongKeysFrom2To3());
  MakeLeader(1);
  PowerLoss(3);
  LoseKeys(2);
  Start(2);
  Run(Seconds(30));
  EXPECT_EQ(All(2), expected_);
  EXPECT_EQ(Alarms(), 1u);
  ASSERT_TRUE(kv::StoreDir{"/data"}.ClearRows(*files_[3]).ok());
  Start(3);
  Run(Seconds(30));
  EXPECT_EQ(All(3), expected_);
  EXPECT_EQ(Alarms(), 0u);
}

TEST_F(IntegrityTest, NoBackupIsTakenOfKeysThatMayBeWrong) {
  ASSERT_NO_FATAL_FAILURE(CopyWrongKeysFrom2To3());
  for (const NodeNumber node : {1, 2, 3}) {
    EXPECT_THAT(Backup(node).message(), HasSubstr("different data")) << node;
  }
  EXPECT_TRUE(Await<ArchiveResponse>([&](auto done) {
                At(2).Get<BackupApi>().SaveSnapshot(
                    Caller::Local(), /*stale=*/true, std::move(done));
              }).ok());
  MakeLeader(1);
  PowerLoss(3);
  Start(3);
  Run(Milliseconds(500));
  EXPECT_THAT(Backup(3).message(), HasSubstr("has not compared"));
  LoseKeys(2);
  LoseKeys(3);
  Start(2);
  Start(3);
  Run(Seconds(30));
  EXPECT_EQ(Backup(2), absl::OkStatus());
}

TEST_F(IntegrityTest, ADownloadCountsOnceAllMembersHaveAgreedWithIt) {
  FoundAndFill(3);
  LoseKeys(3);
  Start(3);
  Run(Seconds(10));
  Diverge(2);
  Run(Seconds(10));
  ExpectRepaired(/*victim=*/2);
}

TEST_F(IntegrityTest, AMemberWithoutComparisonsConfirmsItsDownload) {
  never_compares_ = 3;
  FoundAndFill(3);
  LoseKeys(3);
  Start(3);
  Run(Seconds(10));
  Diverge(2);
  Run(Seconds(10));
  EXPECT_EQ(All(2), expected_);
  EXPECT_EQ(Alarms(), 0u);
}

TEST_F(IntegrityTest, AConfirmedDownloadStillCountsAfterARestart) {
  FoundAndFill(3);
  LoseKeys(3);
  Start(3);
  Run(Seconds(10));
  PowerLoss(3);
  Diverge(2);
  Start(3);
  Run(Seconds(15));
  ExpectRepaired(/*victim=*/2);
}

TEST_F(IntegrityTest, AnOutvotedStateIsReplacedByARestart) {
  FoundAndFill(3);
  const NodeNumber victim = Follower();
  Issue(
      9);  // The store is then ahead of the newest snapshot, or level with it.
  PowerLoss(victim);
  {
    const auto store =
        *storage::OpenRocksDbStateStore(*files_[victim], kStatePath);
    const raft::LogIndex applied = store->Load()->applied;
    ASSERT_TRUE(store->Write({{.key = "t/t1"}}, applied).ok());
    ASSERT_TRUE(store->Flush().ok());
  }
  Start(victim);
  Run(Seconds(1));
  ASSERT_THAT(TokensAt(victim), Not(Contains("t1")));
  Run(Seconds(5));
  ASSERT_TRUE(processes_[victim]->failed.has_value());
  EXPECT_TRUE(absl::IsDataLoss(*processes_[victim]->failed));
  PowerLoss(victim);
  Start(victim);
  Run(Seconds(15));
  EXPECT_TRUE(*files_[victim]->Exists("/data/state.diverged"));
  EXPECT_FALSE(At(victim).raft()->repairing());
  EXPECT_EQ(At(victim).state().digest(), At(Leader()).state().digest());
  ExpectRepaired(/*victim=*/0);
}

TEST_F(IntegrityTest, PollingForAnIntactCopyBacksOff) {
  FoundAndFill(3);
  for (const NodeNumber node : {1, 2, 3}) Corrupt(node, kKeysPath);
  Run(Seconds(190));
  const uint64_t before = Monitor(1).state_digest().passes;
  Run(Seconds(10));
  // The pause has grown from 100 ms to more than 300 ms.
  const uint64_t polls = Monitor(1).state_digest().passes - before;
  EXPECT_GE(polls, 5u);
  EXPECT_LE(polls, 40u);
}

}  // namespace
}  // namespace jaco::server
