// Compares RocksDbStore with MemoryStore. Both must return the same results
// after any sequence of flushes, crashes and compactions.

#include "jaco/kv/rocksdb/rocksdb_store.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/testing/locked_file_system.h"
#include "jaco/sim/cluster/kv/testing/store_script.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/rocksdb_env.h"

namespace jaco::kv {
namespace {

using raft::LogIndex;
using sim::SimFileSystem;

constexpr char kDirectory[] = "keys";

RocksDbStoreOptions SmallOptions(bool separates_values = false) {
  RocksDbStoreOptions options = {.flush_bytes = 20'000,
                                 .db = {.cache_bytes = 16 << 10}};
  if (separates_values) SeparateSmallValues(options.db.sizes);
  return options;
}

std::unique_ptr<RocksDbStore> OpenOrDie(env::FileSystem& fs,
                                        bool separates_values = false) {
  auto rows =
      RocksDbStore::Open(fs, kDirectory, SmallOptions(separates_values));
  EXPECT_TRUE(rows.ok()) << rows.status();
  if (separates_values) (*rows)->AllowSeparateValues();
  return *std::move(rows);
}

absl::Status Flush(RocksDbStore& rows) {
  RocksDbStore::FlushJob job = rows.BeginFlush();
  return rows.EndFlush(job());
}

// Checks the index, if it is ready, against a scan of the model.
void CheckCounts(Store& rows, Store& model, Prng& prng) {
  // Most changes are near the end, because the script skips many revisions.
  const Revision recent =
      model.revision() - static_cast<Revision>(prng.Below(50));
  for (const Revision at :
       {model.compacted(), std::max(model.compacted(), recent)}) {
    KeyRange range{.begin = std::string(prng.Below(3), '\1')};
    if (prng.Chance(1, 2)) range.end = std::string(prng.Below(4), 'a');
    int64_t count = 0;
    const auto add = [&](absl::string_view, const Row&) { return ++count > 0; };
    ASSERT_TRUE(model.Scan(range, at, add).ok());
    EXPECT_EQ(model.Count(range, at), count) << at;
    EXPECT_EQ(rows.Count(range, at).value_or(count), count) << at;
  }
}

// A store on a simulated disk, its model, and a log that is replayed to restore
// what a restart loses.
class World {
 public:
  // With an even seed, the store separates values after its first restart.
  explicit World(uint64_t seed)
      : separates_values_(seed % 2 == 0), prng_(seed), fs_(Prng(seed)) {}

  void Go() {
    switch (prng_.Below(60)) {
      case 0:
        return Restart();
      case 1:
      case 2:
        return StepFlush();
      default:
        break;
    }
    log_.push_back(DrawStep(model_, prng_));
    ASSERT_TRUE(Run(log_.back(), model_).ok());
    ASSERT_TRUE(Run(log_.back(), *disk_).ok());
    if (disk_->WantsFlush()) StepFlush();
    const auto ready =
        disk_->LoadIndex(static_cast<int64_t>(prng_.Between(1, 5)));
    ASSERT_TRUE(ready.ok()) << ready.status();
    EXPECT_EQ(disk_->Count({}, disk_->revision()).has_value(), *ready);
  }

  void Check() {
    const Prng questions(prng_.Next());
    EXPECT_EQ(*Ask(*disk_, questions), *Ask(model_, questions));
    CheckCounts(*disk_, model_, prng_);
  }
  void CheckAll() { EXPECT_EQ(*AskForAll(*disk_), *AskForAll(model_)); }

 private:
  // Advances a flush by one stage (begin, run or end), so that other operations
  // happen between the stages.
  void StepFlush() {
    if (!disk_->flushing()) {
      if (prng_.Chance(1, 2)) {
        ASSERT_TRUE(AddBallast(*disk_).ok());
      }
      job_ = disk_->BeginFlush();
    } else if (job_ != nullptr) {
      done_ = job_();
      job_ = nullptr;
    } else {
      ASSERT_TRUE(disk_->EndFlush(done_).ok()) << done_;
    }
  }

  void Restart() {
    const LogIndex durable = disk_->durable();
    job_ = nullptr;
    disk_ = nullptr;
    if (prng_.Chance(1, 2)) {
      fs_.Crash(prng_);
    } else {
      fs_.Restart();
    }
    disk_ = OpenOrDie(fs_, separates_values_);
    ASSERT_GE(disk_->applied(), durable);
    for (const Step& step : log_) {
      if (step.applied <= disk_->applied()) continue;
      ASSERT_TRUE(Run(step, *disk_).ok());
    }
    CheckAll();
  }

  const bool separates_values_;
  Prng prng_;
  SimFileSystem fs_;
  MemoryStore model_;
  std::unique_ptr<RocksDbStore> disk_ = OpenOrDie(fs_);
  RocksDbStore::FlushJob job_;
  absl::Status done_;
  std::vector<Step> log_;
};

TEST(RocksDbStoreTest, AnswersAsMemoryDoes) {
  for (uint64_t seed = 1; seed <= 14; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    World world(seed);
    for (int i = 0; i < 600; ++i) {
      world.Go();
      world.Check();
      if (::testing::Test::HasFailure()) return;
    }
    world.CheckAll();
  }
}

// Flushes run on another thread, as in production. The test runs both with and
// without RocksDB's background threads.
TEST(RocksDbStoreTest, AnswersWhileAnotherThreadFlushes) {
  for (const auto threads :
       {storage::RocksDbThreads::kCaller, storage::RocksDbThreads::kSystem}) {
    SimFileSystem disk(Prng(1));
    LockedFileSystem<std::mutex> fs(disk);
    RocksDbStoreOptions options = SmallOptions(/*separates_values=*/true);
    options.db.threads = threads;
    auto rows = RocksDbStore::Open(fs, kDirectory, options);
    ASSERT_TRUE(rows.ok()) << rows.status();
    MemoryStore model;
    Prng prng(1);
    for (int flushes = 0; flushes < 30; ++flushes) {
      if (flushes % 10 == 5) {
        ASSERT_TRUE(Flush(**rows).ok());
        *rows = nullptr;
        rows = RocksDbStore::Open(fs, kDirectory, options);
        ASSERT_TRUE(rows.ok()) << rows.status();
      }
      if (flushes == 15) (*rows)->AllowSeparateValues();
      if (flushes % 4 != 0) {
        ASSERT_TRUE(AddBallast(**rows).ok());
      }
      std::future<absl::Status> flush =
          std::async(std::launch::async, (*rows)->BeginFlush());
      do {
        for (int i = 0; i < 10; ++i) {
          const Step step = DrawStep(model, prng);
          ASSERT_TRUE(kv::Run(step, model).ok());
          ASSERT_TRUE(kv::Run(step, **rows).ok());
          const Prng questions(prng.Next());
          ASSERT_EQ(*Ask(**rows, questions), *Ask(model, questions));
          ASSERT_TRUE((*rows)->LoadIndex(1).ok());
          CheckCounts(**rows, model, prng);
        }
      } while (flush.wait_for(std::chrono::seconds(0)) !=
               std::future_status::ready);
      ASSERT_TRUE((*rows)->EndFlush(flush.get()).ok());
    }
    EXPECT_EQ(*AskForAll(**rows), *AskForAll(model));
  }
}

TEST(RocksDbStoreTest, TwoCannotHaveOneDirectory) {
  SimFileSystem fs(Prng(1));
  const auto rows = OpenOrDie(fs);
  EXPECT_TRUE(absl::IsFailedPrecondition(
      RocksDbStore::Open(fs, kDirectory, SmallOptions()).status()));
}

// The keys are never written again, so no write-triggered RocksDB compaction
// would visit them.
TEST(RocksDbStoreTest, SpaceOfCompactedHistoryComesBack) {
  SimFileSystem fs(Prng(1));
  const auto rows = OpenOrDie(fs);
  uint64_t largest = 0;
  for (int64_t i = 0; i < 200; ++i) {
    Batch batch{.applied = rows->applied() + 1,
                .revision = rows->revision() + 1'000};
    for (int64_t j = 0; j < 100; ++j) {
      Change change{.key = absl::StrCat(i, "/", j)};
      change.now = Row{.value = std::string(100, 'v')};
      batch.changes.push_back(change);
      std::swap(change.now, change.before);
      batch.changes.push_back(change);
    }
    ASSERT_TRUE(rows->Write(batch).ok());
    ASSERT_TRUE(rows->Compact(rows->applied() + 1, rows->revision()).ok());
    ASSERT_TRUE(Flush(*rows).ok());
    largest = std::max(largest, fs.used_bytes());
  }
  EXPECT_LT(largest, 1'000'000u);
}

TEST(RocksDbStoreTest, SpaceComesBackAfterALargeDeletion) {
  SimFileSystem fs(Prng(1));
  const auto rows = OpenOrDie(fs);
  for (const bool deletes : {false, true}) {
    Batch batch{.applied = rows->applied() + 1,
                .revision = rows->revision() + 1};
    for (int i = 0; i < 5'000; ++i) {
      Change change{absl::StrCat(i), Row{.value = std::string(1'000, 'v')}};
      if (deletes) std::swap(change.now, change.before);
      batch.changes.push_back(std::move(change));
    }
    ASSERT_TRUE(rows->Write(std::move(batch)).ok());
    ASSERT_TRUE(rows->Compact(rows->applied() + 1, rows->revision()).ok());
    ASSERT_TRUE(Flush(*rows).ok());
  }
  EXPECT_LT(fs.used_bytes(), 1'000'000u);
}

// A store of forty table files.
class LargeDefragmentTest : public ::testing::Test {
 protected:
  static constexpr int kKeys = 2'000;
  static constexpr uint64_t kFileBytes = 50'000;

  LargeDefragmentTest() {
    options_.db.sizes.file_bytes = kFileBytes;
    options_.db.sizes.rewrite_bytes = 2 * kFileBytes;
    Reopen();
    for (int first = 0; first < 8; ++first) Set(first, 8, 'v');
    DefragmentFully();
    full_bytes_ = rows_->bytes();
  }

  void Reopen() {
    rows_ = nullptr;
    rows_ = *RocksDbStore::Open(fs_, kDirectory, options_);
  }
  // Changes every `stride`-th key, compacts and flushes. 0 deletes the keys.
  void Set(int first, int stride, char letter, bool flushes = true) {
    Batch batch{.applied = rows_->applied() + 1,
                .revision = rows_->revision() + 1};
    for (int i = first; i < kKeys; i += stride) {
      Change change{.key = absl::StrCat(i)};
      change.before = *rows_->Get(change.key);
      if (letter != 0) change.now = Row{.value = std::string(1'000, letter)};
      batch.changes.push_back(std::move(change));
    }
    ASSERT_TRUE(rows_->Write(std::move(batch)).ok());
    ASSERT_TRUE(rows_->Compact(rows_->applied() + 1, rows_->revision()).ok());
    if (flushes) {
      ASSERT_TRUE(Flush(*rows_).ok());
    }
  }
  // Returns the number of flushes.
  int DefragmentFully() {
    rows_->Defragment();
    int flushes = 0;
    for (bool more = true; more && flushes < 1'000; ++flushes) {
      more = rows_->NeedsMoreDefragmentSteps();
      EXPECT_TRUE(Flush(*rows_).ok());
    }
    return flushes;
  }
  int CountRows(char letter) {
    int count = 0;
    const auto add = [&](absl::string_view, const Row& row) {
      count += row.value.view() == std::string(1'000, letter) ? 1 : 0;
      return true;
    };
    EXPECT_TRUE(rows_->Scan({}, rows_->revision(), add).ok());
    return count;
  }

  SimFileSystem fs_{Prng(1)};
  RocksDbStoreOptions options_ = SmallOptions();
  std::unique_ptr<RocksDbStore> rows_;
  uint64_t full_bytes_ = 0;
};

TEST_F(LargeDefragmentTest, FreesSpaceInStepsOnANearlyFullDisk) {
  Set(0, 10, 0, /*flushes=*/false);
  Set(1, 10, 'w');
  ASSERT_GT(rows_->bytes(), full_bytes_);
  fs_.SetCapacity(fs_.used_bytes() + full_bytes_ / 8);
  EXPECT_GT(DefragmentFully(), 10);
  EXPECT_LT(rows_->bytes(), full_bytes_ * 92 / 100);
  EXPECT_EQ(CountRows('v'), kKeys * 8 / 10);
  EXPECT_EQ(CountRows('w'), kKeys / 10);
  EXPECT_EQ(DefragmentFully(), 2);  // There is nothing more to rewrite.
}

TEST_F(LargeDefragmentTest, KeepsTheRowsOfAnExportUntilItEnds) {
  std::shared_ptr<StoreExport> exported = rows_->BeginExport();
  Set(0, 10, 0);
  DefragmentFully();
  int rows = 0;
  std::string position;
  do {
    const absl::StatusOr<std::string> chunk = exported->Read(position);
    ASSERT_TRUE(chunk.ok()) << chunk.status();
    ReadChunk(
        *chunk, [](absl::string_view, absl::string_view) {},
        [&](absl::string_view, const Row&) { ++rows; });
    position = EndOfChunk(*chunk);
  } while (!position.empty());
  EXPECT_EQ(rows, kKeys);
  exported = nullptr;
  DefragmentFully();
  EXPECT_LT(rows_->bytes(), full_bytes_ * 92 / 100);
}

TEST_F(LargeDefragmentTest, KeepsRowsWhoseSuccessorsAreNotDurable) {
  Set(0, 10, 0);
  rows_->Defragment();
  RocksDbStore::FlushJob step = rows_->BeginFlush();
  Set(1, 2, 'w', /*flushes=*/false);
  ASSERT_TRUE(step().ok());
  step = nullptr;
  Reopen();
  EXPECT_EQ(CountRows('v'), kKeys * 9 / 10);
}

// A background compaction can replace a file after Defragment has listed it.
TEST(RocksDbStoreTest, CompactingAReplacedFileIsNotAnError) {
  SimFileSystem fs(Prng(1));
  ASSERT_TRUE(Flush(*OpenOrDie(fs)).ok());
  const auto db = *KvDatabase::Open(fs, kDirectory, {});
  std::vector<std::string> files;
  for (const storage::TableFile& table : db->TableFiles())
    files.push_back(table.path);
  constexpr int kLastLevel = 6;
  for (const bool exists : {true, false}) {
    const auto done = db->CompactFiles(Family::kMeta, files, kLastLevel);
    ASSERT_TRUE(done.ok()) << done.status();
    EXPECT_EQ(*done, exists);
  }
}

TEST(RocksDbStoreTest, ALargeFlushRemovesWhatACrashHasLeftOfOne) {
  SimFileSystem fs(Prng(1));
  const auto rows = OpenOrDie(fs);
  ASSERT_TRUE(fs.Open("keys/index.new", env::OpenMode::kCreate).ok());
  ASSERT_TRUE(AddBallast(*rows).ok());
  ASSERT_TRUE(Flush(*rows).ok());
  EXPECT_FALSE(*fs.Exists("keys/index.new"));
}

// The cache holds only two blocks, and the older files contain outdated rows.
TEST(RocksDbStoreTest, CachedRowsAreCorrectAndNeedNoFile) {
  SimFileSystem fs(Prng(1));
  auto rows = OpenOrDie(fs);
  for (const char letter : {'a', 'b'}) {
    Batch batch{.applied = rows->applied().Next(),
                .revision = rows->revision() + 1};
    for (int i = 0; i < 500; ++i) {
      const std::string key = absl::StrCat(i);
      batch.changes.push_back(
          {key, Row{.value = std::string(100, letter)}, *rows->Get(key)});
    }
    ASSERT_TRUE(rows->Write(std::move(batch)).ok());
    ASSERT_TRUE(Flush(*rows).ok());
  }
  EXPECT_TRUE(rows->HasInMemory({"1", "2"}, 200));
  EXPECT_FALSE(rows->HasInMemory({"1", "2"}, 199));
  rows = nullptr;
  rows = OpenOrDie(fs);
  int at_hand = 0;
  for (int i = 0; i < 500; ++i) {
    const std::string key = absl::StrCat(i);
    const uint64_t operations = fs.operations();
    const bool has = rows->HasInMemory({absl::string_view(key)}, 100);
    ASSERT_EQ(fs.operations(), operations);
    ASSERT_EQ(rows->Get(key)->value_or(Row()).value, std::string(100, 'b'));
    ASSERT_EQ(fs.operations() == operations, has) << key;
    at_hand += has ? 1 : 0;
  }
  EXPECT_GT(at_hand, 0);
  EXPECT_LT(at_hand, 500);
}

// These rows are too large for both caches.
TEST(RocksDbStoreTest, ReadsAheadWithinALimitAndOnce) {
  SimFileSystem fs(Prng(1));
  auto rows = OpenOrDie(fs);
  std::vector<std::string> keys;
  Batch batch{.applied = LogIndex(1), .revision = 2};
  for (int i = 100; i < 140; ++i) {
    keys.push_back(absl::StrCat(i));
    batch.changes.push_back(
        {keys.back(), Row{.value = std::string(600'000, 'x')}});
  }
  ASSERT_TRUE(rows->Write(std::move(batch)).ok());
  ASSERT_TRUE(Flush(*rows).ok());
  rows = nullptr;
  rows = OpenOrDie(fs);
  const std::vector<absl::string_view> all(keys.begin(), keys.end());
  ASSERT_TRUE(rows->Expect(all).ok());
  const uint64_t operations = fs.operations();
  ASSERT_TRUE(rows->Expect({"100", "100"}).ok());
  EXPECT_TRUE(rows->Get("101")->has_value());
  EXPECT_EQ(fs.operations(), operations);
  EXPECT_TRUE(rows->Get("139")->has_value());
  EXPECT_GT(fs.operations(), operations);
}

}  // namespace
}  // namespace jaco::kv
