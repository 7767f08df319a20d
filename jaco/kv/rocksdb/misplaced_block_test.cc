// A block that the disk has written over another one has a valid checksum, so
// RocksDB reports the keys of the overwritten block as absent.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/file_scrub.h"

namespace jaco::kv {
namespace {

class MisplacedBlockTest : public ::testing::Test {
 protected:
  // Each row fills a block, so the second block has only this key.
  static constexpr absl::string_view kLostKey = "b11";

  void SetUp() override {
    Open();
    const auto machine = Machine::Open(*rows_).value();
    for (int i = 10; i < 30; ++i) {
      Command command;
      command.mutable_put()->set_key(absl::StrCat("b", i));
      command.mutable_put()->set_value(value_);
      machine->Begin(machine->applied().Next(), raft::Term(1), command);
      while (!machine->Step(7).value().apply_result.has_value()) continue;
    }
    ASSERT_EQ(rows_->EndFlush(rows_->BeginFlush()()), absl::OkStatus());
  }

  void Open() {
    rows_ = nullptr;
    rows_ = RocksDbStore::Open(fs_, "keys", {.db = {.cache_bytes = 0}}).value();
    while (!rows_->LoadIndex(1000).value()) continue;
  }
  // Reopens the store, and writes the first block of rows over the second.
  void MisplaceBlock() {
    Open();
    int misplaced = 0;
    for (const storage::TableFile& table : rows_->TableFiles()) {
      const std::string intact = *storage::ReadFile(fs_, table.path);
      const size_t first = intact.find(value_);
      if (first == std::string::npos) continue;
      const size_t size = intact.find(value_, first + value_.size()) - first;
      const auto file = *fs_.Open(table.path, env::OpenMode::kReadWrite);
      JACO_CHECK(file->WriteAt(size, intact.substr(0, size)).ok());
      JACO_CHECK(storage::ScrubTableFile(fs_, table.path).ok());
      ++misplaced;
    }
    JACO_CHECK(misplaced > 0);
  }

  const std::string value_ = std::string(8500, 'v');
  sim::SimFileSystem fs_{Prng(1)};
  std::unique_ptr<RocksDbStore> rows_;
};

TEST_F(MisplacedBlockTest, ALookupOfALostKeyFails) {
  MisplaceBlock();
  EXPECT_TRUE(storage::IsDamage(rows_->Get(kLostKey).status()));
  EXPECT_TRUE(rows_->Get("b12").value().has_value());
  EXPECT_FALSE(rows_->Get("b115").value().has_value());
}

TEST_F(MisplacedBlockTest, AScanOfALostKeyFails) {
  MisplaceBlock();
  EXPECT_TRUE(storage::IsDamage(rows_->ScanReferences(
      RangeOf(std::string(kLostKey), ""), rows_->revision(),
      [](absl::string_view, const Row&) { return true; })));
}

TEST_F(MisplacedBlockTest, APrefetchDoesNotCacheALostKeyAsAbsent) {
  MisplaceBlock();
  EXPECT_TRUE(storage::IsDamage(rows_->Expect({"b10", kLostKey})));
  EXPECT_FALSE(rows_->HasInMemory({kLostKey}, 1 << 20));
  EXPECT_TRUE(storage::IsDamage(rows_->Get(kLostKey).status()));
}

}  // namespace
}  // namespace jaco::kv
