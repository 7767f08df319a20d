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
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::kv {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

constexpr int kKeys = 20'000;
// Enough for a few rows. Each column family has over 50 blocks.
constexpr uint64_t kFewBlocks = 20;

std::string Key(int number) { return absl::StrCat("k", 100'000 + number); }

// Returns the number of blocks that `read` uses. Runs it once beforehand to
// fill the cache, because RocksDB does not count blocks that it has read ahead.
uint64_t BlocksUsedBy(const auto& read) {
  read();
  rocksdb::SetPerfLevel(rocksdb::kEnableCount);
  rocksdb::PerfContext& counters = *rocksdb::get_perf_context();
  counters.Reset();
  read();
  return counters.block_read_count + counters.block_cache_hit_count;
}

RangeRequest Page(int first, int64_t limit, Revision revision = 0) {
  RangeRequest request;
  request.set_key(Key(first));
  request.set_range_end("l");
  request.set_limit(limit);
  request.set_revision(revision);
  return request;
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
        change.now->value = std::string(*value_bytes, 'v');
      }
      batch.changes.push_back(std::move(change));
    }
    EXPECT_TRUE(rows_->Write(std::move(batch)).ok());
    return revision;
  }

  void LoadIndex() {
    while (!*rows_->LoadIndex(100)) {
    }
  }

  // Expects that `request` takes one step and at most `blocks_max` blocks.
  RangeResponse Read(const RangeRequest& request, uint64_t blocks_max) {
    RangeResponse response;
    const uint64_t blocks = BlocksUsedBy([&] {
      RangeReader reader(request);
      EXPECT_TRUE(*reader.Step(*rows_, 1000));
      response = reader.Take();
    });
    EXPECT_LT(rocksdb::get_perf_context()->internal_delete_skipped_count, 100u);
    EXPECT_LE(blocks, blocks_max);
    return response;
  }

  // Runs `check` with the latest writes in memory, on disk, and after a
  // restart.
  void CheckEverywhere(const auto& check) {
    check();
    Flush();
    check();
    Reopen();
    LoadIndex();
    check();
  }

  sim::SimFileSystem fs_{Prng(1)};
  std::unique_ptr<RocksDbStore> rows_;
};

TEST_F(RocksDbStoreCostTest, LoadingTheIndexCachesTheRowsOnlyIfTheyFit) {
  Write(0, 2000, 1000);
  Flush();
  for (const bool fits : {true, false}) {
    rows_ = nullptr;
    rows_ = *RocksDbStore::Open(
        fs_, "keys", {.db = {.cache_bytes = fits ? 32u << 20 : 8u << 20}});
    const Revision changed = Write(1999, 2000);
    LoadIndex();
    EXPECT_EQ(rows_->HasInMemory({Key(500)}, 1000), fits);
    EXPECT_EQ(rows_->Get(Key(1999)).value().value().mod_revision, changed);
  }
}

TEST_F(RocksDbStoreCostTest, AShortScanOfAnOldRevisionReadsFewBlocks) {
  const Revision old = Write(0, kKeys);
  Write(kKeys, kKeys + 1);
  Flush();
  Reopen();
  const uint64_t blocks = BlocksUsedBy([&] {
    int left = 10;
    const auto visit = [&](absl::string_view, const Row&) {
      return --left > 0;
    };
    ASSERT_TRUE(rows_->Scan({}, old, visit).ok());
    EXPECT_EQ(left, 0);
  });
  EXPECT_GT(blocks, 0u);
  EXPECT_LT(blocks, kFewBlocks);
}

TEST_F(RocksDbStoreCostTest, ReplayingOneChangeReadsFewBlocks) {
  Write(0, kKeys);
  const Revision last = Write(0, 1);
  Flush();
  const uint64_t blocks = BlocksUsedBy([&] {
    int changes = 0;
    const auto visit = [&](Revision, const Change&) { return ++changes > 0; };
    ASSERT_TRUE(rows_->Replay(last, visit).ok());
    EXPECT_EQ(changes, 1);
  });
  EXPECT_LT(blocks, kFewBlocks);
}

TEST_F(RocksDbStoreCostTest, APageReadsOnlyItsRowsAndACountReadsNone) {
  const Revision old = Write(0, kKeys);
  Write(1200, 1201, 30);
  Write(5000, 5100, std::nullopt);
  CheckEverywhere([&] {
    for (const Revision at : {old, Revision{0}}) {
      RangeRequest request = Page(1000, 500, at);
      const RangeResponse page = Read(request, kFewBlocks);
      ASSERT_EQ(page.kvs_size(), 500);
      EXPECT_EQ(page.kvs(200).value().size(), at == old ? 20u : 30u);
      EXPECT_TRUE(page.more());
      EXPECT_EQ(page.count(), kKeys - (at == old ? 1000 : 1100));
      request.set_count_only(true);
      EXPECT_EQ(Read(request, 0).count(), page.count());
    }
  });
}

TEST_F(RocksDbStoreCostTest, DeletedKeysAreNotRead) {
  const Revision old = Write(0, kKeys);
  Flush();
  auto keeps_tombstones = rows_->BeginExport();
  const Revision deleted = Write(1, kKeys - 1, std::nullopt);
  const auto check = [&] {
    EXPECT_EQ(Read(Page(1, 1), kFewBlocks).kvs(0).key(), Key(kKeys - 1));
    EXPECT_EQ(Read(Page(0, 0), kFewBlocks).kvs_size(), 2);
    if (rows_->compacted() > old) return;
    EXPECT_EQ(Read(Page(1, 1, old), kFewBlocks).kvs(0).key(), Key(1));
  };
  check();
  Flush();
  check();
  keeps_tombstones = nullptr;
  ASSERT_TRUE(rows_->Compact(rows_->applied().Next(), deleted).ok());
  CheckEverywhere(check);
}

TEST_F(RocksDbStoreCostTest, KeysThatWereCreatedLaterAreNotRead) {
  const Revision old = Write(kKeys, kKeys + 1);
  Write(0, kKeys);
  CheckEverywhere(
      [&] { EXPECT_EQ(Read(Page(0, 0, old), kFewBlocks).kvs_size(), 1); });
}

TEST_F(RocksDbStoreCostTest, KeysOnlyReadsNoLargeValues) {
  const Revision old = Write(0, 100, 20'000);
  Write(0, 1, 20'000);
  Write(1, 2, 10);
  CheckEverywhere([&] {
    for (const Revision at : {old, Revision{0}}) {
      RangeRequest request = Page(0, 0, at);
      RangeResponse expected = Read(request, 200);
      for (auto& kv : *expected.mutable_kvs()) kv.clear_value();
      request.set_keys_only(true);
      EXPECT_EQ(Read(request, kFewBlocks).DebugString(),
                expected.DebugString());
    }
  });
}

TEST_F(RocksDbStoreCostTest, ARunningReadUsesTheIndexOnceItIsReady) {
  Write(0, kKeys);
  Flush();
  Reopen();
  RangeReader reader(Page(0, 1));
  ASSERT_FALSE(*reader.Step(*rows_, 1000));
  Write(0, 2000, std::nullopt);
  LoadIndex();
  ASSERT_TRUE(*reader.Step(*rows_, 1000));
  EXPECT_EQ(reader.Take().count(), kKeys);
}

}  // namespace
}  // namespace jaco::kv
