// Tests that the cost of a read depends on its result and not on the size of
// the store. The tests use RocksDB's counters instead of a clock.

#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::kv {
namespace {

constexpr int kKeys = 20'000;
// Enough for a few rows. Each column family has over 50 blocks.
constexpr uint64_t kFewBlocks = 20;

std::string Key(int number) { return absl::StrCat("k", 100'000 + number); }

// Returns the number of blocks that this thread has read from files or from the
// cache since the last call.
uint64_t TakeBlocksRead() {
  rocksdb::SetPerfLevel(rocksdb::kEnableCount);
  rocksdb::PerfContext& counters = *rocksdb::get_perf_context();
  const uint64_t blocks =
      counters.block_read_count + counters.block_cache_hit_count;
  counters.Reset();
  return blocks;
}

class RocksDbStoreCostTest : public ::testing::Test {
 protected:
  RocksDbStoreCostTest() { Reopen(); }

  void Reopen() {
    rows_ = nullptr;
    rows_ = *RocksDbStore::Open(fs_, "keys", {});
  }
  void Flush() { ASSERT_TRUE(rows_->EndFlush(rows_->BeginFlush()()).ok()); }

  // Puts the keys from `begin` to before `end`, or deletes them if
  // `value_bytes` is nullopt. Returns the new revision.
  Revision Write(int begin, int end, std::optional<size_t> value_bytes = 20) {
    const Revision revision = rows_->revision() + 1;
    Batch batch{.applied = rows_->applied().Next(), .revision = revision};
    for (int i = begin; i < end; ++i) {
      Change change{.key = Key(i), .before = *rows_->Get(Key(i))};
      if (value_bytes.has_value()) {
        change.now = change.before.value_or(Row{.create_revision = revision});
        change.now->mod_revision = revision;
        ++change.now->version;
        change.now->value.assign(*value_bytes, 'v');
      }
      batch.changes.push_back(std::move(change));
    }
    EXPECT_TRUE(rows_->Write(std::move(batch)).ok());
    return revision;
  }

  sim::SimFileSystem fs_{Prng(1)};
  std::unique_ptr<RocksDbStore> rows_;
};

TEST_F(RocksDbStoreCostTest, AShortScanOfAnOldRevisionReadsFewBlocks) {
  const Revision old = Write(0, kKeys);
  Write(kKeys, kKeys + 1);
  Flush();
  Reopen();
  TakeBlocksRead();
  int left = 10;
  const auto visit = [&](absl::string_view, const Row&) { return --left > 0; };
  ASSERT_TRUE(rows_->Scan({}, old, visit).ok());
  EXPECT_EQ(left, 0);
  const uint64_t blocks = TakeBlocksRead();
  EXPECT_GT(blocks, 0u);
  EXPECT_LT(blocks, kFewBlocks);
}

TEST_F(RocksDbStoreCostTest, ReplayingOneChangeReadsFewBlocks) {
  Write(0, kKeys);
  const Revision last = Write(0, 1);
  Flush();
  TakeBlocksRead();
  int changes = 0;
  const auto visit = [&](Revision, const Change&) { return ++changes > 0; };
  ASSERT_TRUE(rows_->Replay(last, visit).ok());
  EXPECT_EQ(changes, 1);
  EXPECT_LT(TakeBlocksRead(), kFewBlocks);
}

}  // namespace
}  // namespace jaco::kv
