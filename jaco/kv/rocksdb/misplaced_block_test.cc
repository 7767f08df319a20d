// A block that the disk has written over another one has a valid checksum, so
// RocksDB by itself would return its rows.

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/rocksdb/defragmenter.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_writer.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/rocksdb_options.h"

namespace jaco::kv {
namespace {

enum class TableSource { kFlush, kIngestion, kCompaction };

class MisplacedBlockTest : public ::testing::TestWithParam<TableSource> {
 protected:
  static constexpr size_t kValueBytes = 8500;  // Each row fills a block.

  void SetUp() override {
    Open();
    WriteRows('o');
    older_ = fs_.Contents(NewestTable());
    WriteRows('n');
    path_ = NewestTable();
    intact_ = fs_.Contents(path_);
    block_bytes_ = intact_.find("b11") - intact_.find("b10");
  }

  void Open() {
    db_ = nullptr;
    db_ = KvDatabase::Open(fs_, "keys", {.cache_bytes = 0}).value();
  }
  void WriteRows(char letter) {
    const auto writer = GetParam() == TableSource::kIngestion
                            ? NewTableWriter(*db_)
                            : NewBatchWriter(*db_);
    for (int i = 10; i < 30; ++i) {
      writer->Put(Family::kLatest, absl::StrCat("b", i),
                  std::string(kValueBytes, letter));
    }
    JACO_CHECK(writer->Commit().ok());
    if (GetParam() == TableSource::kCompaction) JACO_CHECK(Compact().value());
  }
  absl::StatusOr<bool> Compact() {
    std::vector<std::string> names;
    for (const storage::TableFile& table : db_->TableFiles())
      names.push_back(table.path);
    return db_->CompactFiles(Family::kLatest, names, /*level=*/6);
  }
  std::string NewestTable() const { return db_->TableFiles().back().path; }

  // Writes block `from` of `table` over block `to` of the newest table.
  void Misplace(const std::string& table, size_t from, size_t to) {
    const auto file = fs_.Open(path_, env::OpenMode::kReadWrite).value();
    const std::string block = table.substr(from * block_bytes_, block_bytes_);
    JACO_CHECK(file->WriteAt(to * block_bytes_, block).ok());
  }
  // Returns the letter that the value of `key` consists of.
  absl::StatusOr<char> Get(const std::string& key) {
    std::string value;
    const absl::Status status = db_->Translate(db_->db().Get(
        rocksdb::ReadOptions(), db_->handle(Family::kLatest), key, &value));
    if (!status.ok()) return status;
    return value.front();
  }
  absl::Status Scan() {
    const auto rows = db_->Iterate(Family::kLatest);
    for (rows->Seek(""); rows->Valid(); rows->Next()) continue;
    return db_->StatusOf(*rows);
  }

  sim::SimFileSystem fs_{Prng(1)};
  std::unique_ptr<KvDatabase> db_;
  std::string older_;  // A table with the same keys and layout.
  std::string path_;
  std::string intact_;
  size_t block_bytes_ = 0;
};

TEST_P(MisplacedBlockTest, ALookupDoesNotReturnAnOldValue) {
  for (size_t block = 0; block < 20; ++block) {
    const std::string key = absl::StrCat("b", 10 + block);
    EXPECT_EQ(Get(key).value_or('?'), 'n') << key;
    Misplace(older_, block, block);
    EXPECT_PRED1(storage::IsDamage, Get(key).status()) << key;
  }
}

// RocksDB reads ahead in a scan, and such reads end anywhere in a block.
TEST_P(MisplacedBlockTest, AScanAfterARestartFails) {
  for (size_t block = 0; block < 20; ++block) {
    Misplace(intact_, (block + 18) % 20, block);
    Open();
    EXPECT_PRED1(storage::IsDamage, Scan()) << block;
    Misplace(intact_, block, block);
    EXPECT_EQ(Scan(), absl::OkStatus());
  }
}

// The list of checksums then matches, but the file's ID in the manifest does
// not.
TEST_P(MisplacedBlockTest, AWholeOlderFileIsRejected) {
  ASSERT_EQ(older_.size(), intact_.size());
  db_ = nullptr;
  const auto file = fs_.Open(path_, env::OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->WriteAt(0, older_).ok());
  EXPECT_PRED1(storage::IsDamage, KvDatabase::Open(fs_, "keys", {}).status());
}

TEST_P(MisplacedBlockTest, ACompactionDoesNotCopyTheBlock) {
  Misplace(older_, 7, 7);
  EXPECT_PRED1(storage::IsDamage, Compact().status());
}

// RocksDB takes the key range of a file that it ingests from the file's blocks.
TEST_P(MisplacedBlockTest, AFileIsCheckedBeforeItIsIngested) {
  Misplace(intact_, 1, 0);
  ASSERT_TRUE(fs_.Rename(path_, "keys/latest.0.new").ok());
  EXPECT_PRED1(storage::IsDamage,
               storage::ScrubTableFile(fs_, "keys/latest.0.new"));
}

INSTANTIATE_TEST_SUITE_P(Sources, MisplacedBlockTest,
                         ::testing::Values(TableSource::kFlush,
                                           TableSource::kIngestion,
                                           TableSource::kCompaction));

// In the files of release 0.3.0, only the index of keys reveals such a block.
class MisplacedOldBlockTest : public ::testing::Test {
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
    rows_ = nullptr;
    RewriteWithoutChecksums();
  }

  void RewriteWithoutChecksums() {
    const storage::RocksDbEnv env(fs_);
    rocksdb::Options options = storage::RepeatableOptions(env.get());
    options.file_checksum_gen_factory = nullptr;
    options.table_properties_collector_factories.clear();
    options.table_factory.reset(
        rocksdb::NewBlockBasedTableFactory(storage::RepeatableTableOptions(0)));
    std::vector<rocksdb::ColumnFamilyDescriptor> families;
    for (const char* name : {"default", "latest", "history", "index"})
      families.emplace_back(name, options);
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    rocksdb::DB* opened = nullptr;
    JACO_CHECK(
        rocksdb::DB::Open(options, "keys", families, &handles, &opened).ok());
    const std::unique_ptr<rocksdb::DB> db(opened);
    rocksdb::CompactionOptions compaction;
    compaction.compression = rocksdb::kNoCompression;
    for (rocksdb::ColumnFamilyHandle* handle : {handles[0], handles[1]}) {
      rocksdb::ColumnFamilyMetaData family;
      db->GetColumnFamilyMetaData(handle, &family);
      JACO_CHECK(db->CompactFiles(compaction, handle,
                                  {family.levels[0].files.at(0).name}, 1)
                     .ok());
    }
    for (rocksdb::ColumnFamilyHandle* handle : handles)
      JACO_CHECK(db->DestroyColumnFamilyHandle(handle).ok());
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

TEST_F(MisplacedOldBlockTest, ADefragmentationAddsTheChecksums) {
  const auto db = KvDatabase::Open(fs_, "keys", {}).value();
  const auto count_old_files = [&] {
    return std::ranges::count(db->TableFiles(), "",
                              &storage::TableFile::checksum);
  };
  ASSERT_EQ(count_old_files(), 2);
  Defragmenter defragmenter(Family::kLatest, Family::kIndex);
  defragmenter.Restart();
  ASSERT_EQ(defragmenter.Step(*db, 1 << 30, /*oldest=*/0, {}),
            absl::OkStatus());
  EXPECT_EQ(count_old_files(), 1);  // That of the metadata.
  ASSERT_EQ(db->Defragment(), absl::OkStatus());
  EXPECT_EQ(count_old_files(), 0);
}

TEST_F(MisplacedOldBlockTest, ALookupOfALostKeyFails) {
  MisplaceBlock();
  EXPECT_TRUE(storage::IsDamage(rows_->Get(kLostKey).status()));
  EXPECT_TRUE(rows_->Get("b12").value().has_value());
  EXPECT_FALSE(rows_->Get("b115").value().has_value());
}

TEST_F(MisplacedOldBlockTest, AScanOfALostKeyFails) {
  MisplaceBlock();
  EXPECT_TRUE(storage::IsDamage(rows_->ScanReferences(
      RangeOf(std::string(kLostKey), ""), rows_->revision(),
      [](absl::string_view, const Row&) { return true; })));
}

TEST_F(MisplacedOldBlockTest, APrefetchDoesNotCacheALostKeyAsAbsent) {
  MisplaceBlock();
  EXPECT_TRUE(storage::IsDamage(rows_->Expect({"b10", kLostKey})));
  EXPECT_FALSE(rows_->HasInMemory({kLostKey}, 1 << 20));
  EXPECT_TRUE(storage::IsDamage(rows_->Get(kLostKey).status()));
}

}  // namespace
}  // namespace jaco::kv
