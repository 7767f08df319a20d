// Tests how KvApplier opens its store after a crash or on a full disk.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/rocksdb/rocksdb_backend.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/store/memory_backend.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

TEST(KvApplierOpeningTest, ChecksAStoreRestoredAfterAnInterruptedReplacement) {
  sim::SimFileSystem fs(Prng(1));
  ASSERT_TRUE(fs.CreateDirectory("/data").ok());
  ASSERT_TRUE(fs.CreateDirectory("/data/keys.old").ok());
  kv::BackendFactory factory = kv::MemoryBackendFactory(8);
  factory.check_before_open = [](env::FileSystem& files,
                                 const std::string& directory, raft::LogIndex) {
    return *files.Exists(directory) ? storage::DamageError("short manifest")
                                    : absl::OkStatus();
  };
  KvApplier applier({"/data"}, factory);
  ApplyBatch batch{.opening = ApplyBatch::Opening::kOpen,
                   .applied_min = raft::LogIndex(5)};
  ASSERT_EQ(applier.Run(fs, batch), absl::OkStatus());
  EXPECT_TRUE(storage::IsDamage(batch.damage));
  EXPECT_FALSE(batch.opened);
}

TEST(KvApplierOpeningTest, OnlyItsOwnEntryMayFinishAPartialRevision) {
  sim::SimFileSystem fs(Prng(1));
  ASSERT_TRUE(fs.CreateDirectory("/data").ok());
  const kv::BackendFactory factory = kv::RocksDbBackendFactory({});
  {
    const auto backend = factory.open(fs, "/data/keys").value();
    const auto machine = kv::Machine::Open(backend->rows()).value();
    kv::Command command;
    for (const char* key : {"a", "b"}) {
      command.mutable_txn()->add_success()->mutable_request_put()->set_key(key);
    }
    machine->SetPartBytes(1);
    machine->Begin(raft::LogIndex(5), raft::Term(1), command);
    ASSERT_TRUE(machine->Step(1).ok() && machine->has_partial_revision());
    ASSERT_TRUE(backend->EndFlush(backend->BeginFlush()(fs)).ok());
  }
  KvApplier applier({"/data"}, factory);
  ApplyBatch open{.opening = ApplyBatch::Opening::kOpen};
  ASSERT_TRUE(applier.Run(fs, open).ok() && open.opened);
  ApplyBatch earlier{.upto = raft::LogIndex(4)};
  ASSERT_TRUE(applier.Run(fs, earlier).ok());
  EXPECT_EQ(earlier.damage, absl::OkStatus());
  ApplyBatch replaced{.upto = raft::LogIndex(5)};
  ASSERT_TRUE(applier.Run(fs, replaced).ok());
  EXPECT_TRUE(storage::IsDamage(replaced.damage));
}

TEST(KvApplierOpeningTest, RetriesSettingTheStoreAsideAfterAFullDisk) {
  sim::SimFileSystem fs(Prng(1));
  ASSERT_TRUE(fs.CreateDirectory("/data").ok());
  ASSERT_TRUE(fs.CreateDirectory("/data/keys").ok());
  fs.SetObserver(
      [&fs](absl::string_view operation, absl::string_view, uint64_t) {
        if (operation != "Rename") return;
        fs.FailAt(fs.operations(), sim::SimFileSystem::Fault::kNoSpace);
      });
  KvApplier applier({"/data"}, kv::MemoryBackendFactory(8));
  ApplyBatch reset{.opening = ApplyBatch::Opening::kReset, .diverged = true};
  ASSERT_EQ(applier.Run(fs, reset), absl::OkStatus());
  EXPECT_FALSE(reset.has_rows);
  ASSERT_FALSE(*fs.Exists("/data/keys.diverged"));

  fs.SetObserver(nullptr);
  ApplyBatch retry{.opening = ApplyBatch::Opening::kOpen};
  ASSERT_EQ(applier.Run(fs, retry), absl::OkStatus());
  EXPECT_TRUE(retry.opened);
  EXPECT_TRUE(*fs.Exists("/data/keys.diverged"));
}

TEST(KvApplierOpeningTest, AFullDiskAtAnyStepOnlyDelaysTheOpening) {
  for (uint64_t step = 1;; ++step) {
    sim::SimFileSystem fs(Prng(1));
    ASSERT_TRUE(fs.CreateDirectory("/data").ok());
    const uint64_t failing = fs.operations() + step;
    fs.FailAt(failing, sim::SimFileSystem::Fault::kNoSpace);
    KvApplier applier({"/data"}, kv::MemoryBackendFactory(8));
    ApplyBatch first{.opening = ApplyBatch::Opening::kOpen};
    ASSERT_EQ(applier.Run(fs, first), absl::OkStatus()) << step;
    if (fs.operations() < failing) break;
    ApplyBatch retry{.opening = ApplyBatch::Opening::kOpen};
    ASSERT_EQ(applier.Run(fs, retry), absl::OkStatus()) << step;
    EXPECT_TRUE(retry.opened) << step;
  }
}

ApplyBatch BatchWithOnePut(uint64_t index) {
  auto entry = std::make_shared<raft::Entry>();
  entry->id.index = raft::LogIndex(index);
  kv::Command command;
  command.mutable_put()->set_key(std::to_string(index));
  ApplyBatch batch;
  batch.entries.push_back({.entry = entry, .command = command});
  return batch;
}

TEST(KvApplierOpeningTest, AWatchWaitsForTheWritesOfABatchThatMetCorruption) {
  sim::SimFileSystem fs(Prng(1));
  ASSERT_TRUE(fs.CreateDirectory("/data").ok());
  KvApplier applier({"/data"}, kv::RocksDbBackendFactory({}));
  int events = 0;
  const auto run = [&](ApplyBatch batch) {
    EXPECT_EQ(applier.Run(fs, batch), absl::OkStatus());
    for (const auto& [id, response] : batch.responses)
      events += response.events_size();
    return batch;
  };
  run({.opening = ApplyBatch::Opening::kOpen});
  run(BatchWithOnePut(1));
  run({.flushed = run({.flush = true}).flush_job(fs)});
  const auto names = *fs.List("/data/keys");
  for (const std::string& name : names) {
    if (name.ends_with(".sst")) fs.FlipBit("/data/keys/" + name, 0, 0);
  }

  WatchOp watch{.kind = WatchOp::Kind::kAsk, .stream = 1};
  watch.request.mutable_create_request()->set_range_end("z");
  watch.request.mutable_create_request()->set_start_revision(1);
  ApplyBatch batch = BatchWithOnePut(2);
  batch.watch_ops = {{.stream = 1}, watch};
  ASSERT_TRUE(storage::IsDamage(run(std::move(batch)).damage));
  run({.opening = ApplyBatch::Opening::kReset});
  run(BatchWithOnePut(1));
  run(BatchWithOnePut(2));
  EXPECT_EQ(events, 2);
}

}  // namespace
}  // namespace jaco::server
