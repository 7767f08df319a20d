// Tests that the state loaded at startup is complete, or that loading fails.

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/raft/types.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/applied_row.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/rocksdb_options.h"
#include "jaco/storage/state_store.h"
#include "jaco/storage/testing/unopenable_file_system.h"

namespace jaco::storage {
namespace {

using raft::LogIndex;
using sim::SimFileSystem;

constexpr char kDirectory[] = "state";
// A row of this size has a block of its own.
constexpr uint64_t kLargeBytes = 256 << 10;

class StateStoreDamageTest : public ::testing::Test {
 protected:
  // Writes ten new rows and flushes, `flushes` times.
  void Fill(int flushes, uint64_t value_bytes) {
    auto store = OpenRocksDbStateStore(fs_, kDirectory);
    ASSERT_TRUE(store.ok()) << store.status();
    for (int flush = 0; flush < flushes; ++flush) {
      std::vector<RowChange> changes;
      for (int i = 0; i < 10; ++i) {
        rows_.push_back(
            {absl::StrCat(1000 + rows_.size()), std::string(value_bytes, 'v')});
        changes.push_back({rows_.back().key, rows_.back().value});
      }
      applied_ = applied_.Next();
      ASSERT_TRUE((*store)->Write(changes, applied_).ok());
      ASSERT_TRUE((*store)->Flush().ok());
    }
  }

  // Opens the database without the state store's own options, as an older
  // version of jaco does.
  void WithPlainRocksDb(absl::FunctionRef<void(rocksdb::DB&)> use) {
    RocksDbEnv env(fs_);
    rocksdb::DB* opened = nullptr;
    rocksdb::Options options = RepeatableOptions(env.get());
    rocksdb::BlockBasedTableOptions tables;
    tables.format_version = 5;  // The default of RocksDB 7.8.
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
    options.disable_auto_compactions = true;
    ASSERT_TRUE(rocksdb::DB::Open(options, kDirectory, &opened).ok());
    const std::unique_ptr<rocksdb::DB> db(opened);
    use(*db);
    env.RunScheduled();
  }
  void WritePlainly(rocksdb::WriteBatch& batch) {
    WithPlainRocksDb([&](rocksdb::DB& db) {
      rocksdb::WriteOptions write;
      write.disableWAL = true;
      ASSERT_TRUE(db.Write(write, &batch).ok());
      rocksdb::FlushOptions flush;
      flush.wait = false;
      flush.allow_write_stall = true;
      ASSERT_TRUE(db.Flush(flush).ok());
    });
  }

  // Fills the store, and returns the paths of its table files.
  std::vector<std::string> FillSeveralTablesOfOneLevel() {
    Fill(/*flushes=*/5, kLargeBytes);
    std::vector<rocksdb::LiveFileMetaData> files;
    WithPlainRocksDb([&](rocksdb::DB& db) { db.GetLiveFilesMetaData(&files); });
    EXPECT_GE(std::ranges::count(files, 1, &rocksdb::LiveFileMetaData::level),
              3);
    std::vector<std::string> paths;
    paths.reserve(files.size());
    for (const auto& file : files) paths.push_back(kDirectory + file.name);
    return paths;
  }

  // Loads the store as a server does, and expects all rows unless that fails.
  absl::Status Load(env::FileSystem& fs) {
    auto store = OpenRocksDbStateStore(fs, kDirectory);
    if (!store.ok()) return store.status();
    const auto state = (*store)->Load();
    if (!state.ok()) return state.status();
    EXPECT_EQ(state->applied, applied_);
    EXPECT_TRUE(state->rows == rows_) << state->rows.size() << " rows";
    return absl::OkStatus();
  }

  SimFileSystem fs_{Prng(1)};
  std::vector<Row> rows_;
  LogIndex applied_;
};

TEST_F(StateStoreDamageTest, ABlockThatWasWrittenOverAnotherIsCorruption) {
  Fill(/*flushes=*/1, /*value_bytes=*/5000);
  const std::string path = ListPaths(fs_, kDirectory, ".sst").value().at(0);
  const std::string intact(fs_.Contents(path));
  // Each row has a block, in which three bytes precede the key.
  const size_t from = intact.find("r1002") - 3;
  const size_t size = intact.find("r1003") - 3 - from;
  const auto file = fs_.Open(path, env::OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->WriteAt(from + 3 * size, intact.substr(from, size)).ok());
  EXPECT_PRED1(IsDamage, ScrubTableFile(fs_, path));
  EXPECT_PRED1(IsDamage, Load(fs_));
}

TEST_F(StateStoreDamageTest, AFlippedBitInAnyBlockIsCorruption) {
  // The index, the properties and the footer are at the end of a file.
  constexpr uint64_t kTailBytes = 1500;
  for (const std::string& path : FillSeveralTablesOfOneLevel()) {
    const uint64_t tail = *fs_.FileSize(path) - kTailBytes;
    const auto load_flipped = [&](uint64_t offset) {
      SCOPED_TRACE(absl::StrCat(path, " ", offset));
      fs_.FlipBit(path, offset, 0);
      absl::Status loaded = Load(fs_);
      fs_.FlipBit(path, offset, 0);
      return loaded;
    };
    for (uint64_t offset = 10; offset < tail; offset += kLargeBytes) {
      EXPECT_TRUE(IsDamage(load_flipped(offset))) << path << " " << offset;
    }
    for (uint64_t offset = 0; offset < kTailBytes; offset += 30) {
      const absl::Status loaded = load_flipped(tail + offset);
      EXPECT_TRUE(loaded.ok() || IsDamage(loaded)) << loaded;
    }
  }
  EXPECT_TRUE(Load(fs_).ok());
}

TEST_F(StateStoreDamageTest, AnUnreadableFirstBlockIsADiskError) {
  for (const std::string& path : FillSeveralTablesOfOneLevel()) {
    fs_.MakeUnreadable(path, 0, 1);
    const absl::Status loaded = Load(fs_);
    EXPECT_TRUE(absl::IsDataLoss(loaded) && !IsDamage(loaded)) << loaded;
    fs_.RereadUnreadable();
  }
}

TEST_F(StateStoreDamageTest, ATableThatCannotBeOpenedIsAnError) {
  sim::UnopenableFileSystem fs(fs_);
  for (const std::string& path : FillSeveralTablesOfOneLevel()) {
    for (const absl::Status& error : sim::UnopenableFileSystem::Errors()) {
      fs.Refuse(path, error);
      const absl::Status loaded = Load(fs);
      EXPECT_EQ(loaded.code(), error.code()) << path;
      EXPECT_FALSE(IsDamage(loaded)) << loaded;
    }
  }
}

TEST_F(StateStoreDamageTest, TheChecksumFindsAMissingRow) {
  Fill(/*flushes=*/5, /*value_bytes=*/10);
  rocksdb::WriteBatch batch;
  ASSERT_TRUE(batch.Delete("r" + rows_[7].key).ok());
  WritePlainly(batch);
  EXPECT_TRUE(IsDamage(Load(fs_)));
  EXPECT_TRUE(IsDamage(ReadRocksDbState(fs_, kDirectory).status()));
}

TEST_F(StateStoreDamageTest, TheChecksumFindsAWrongValue) {
  Fill(/*flushes=*/5, /*value_bytes=*/10);
  rocksdb::WriteBatch batch;
  ASSERT_TRUE(batch.Put("r" + rows_[7].key, "wrong").ok());
  WritePlainly(batch);
  EXPECT_TRUE(IsDamage(Load(fs_)));
}

TEST_F(StateStoreDamageTest, WritesOfAnOlderVersionAreNotCorruption) {
  Fill(/*flushes=*/2, /*value_bytes=*/10);
  applied_ = applied_.Next();
  rocksdb::WriteBatch batch;
  ASSERT_TRUE(batch.Put("m", EncodeAppliedRow(applied_)).ok());
  ASSERT_TRUE(batch.Delete("r" + rows_.back().key).ok());
  rows_.pop_back();
  WritePlainly(batch);
  EXPECT_TRUE(Load(fs_).ok());
  Fill(/*flushes=*/1, /*value_bytes=*/10);
  EXPECT_TRUE(Load(fs_).ok());
}

TEST_F(StateStoreDamageTest, AMissingManifestIsCorruption) {
  Fill(/*flushes=*/2, /*value_bytes=*/10);
  const auto names = *fs_.List(kDirectory);
  for (const std::string& name : names) {
    if (!absl::StartsWith(name, "MANIFEST-")) continue;
    ASSERT_TRUE(fs_.Remove(absl::StrCat(kDirectory, "/", name)).ok());
  }
  EXPECT_PRED1(IsDamage, Load(fs_));
}

TEST_F(StateStoreDamageTest, TheFileCheckFindsAMissingTableOfAnOpenStore) {
  EXPECT_EQ(CheckRocksDbStateFiles(fs_, kDirectory), absl::OkStatus());
  const std::vector<std::string> tables = FillSeveralTablesOfOneLevel();
  const auto store = *OpenRocksDbStateStore(fs_, kDirectory);
  for (const std::string& path : tables) {
    ASSERT_TRUE(fs_.Rename(path, "state/moved").ok());
    EXPECT_PRED1(IsDamage, CheckRocksDbStateFiles(fs_, kDirectory));
    ASSERT_TRUE(fs_.Rename("state/moved", path).ok());
  }
}

TEST_F(StateStoreDamageTest, TheFileCheckTakesNoDiskErrorForCorruption) {
  Fill(/*flushes=*/2, /*value_bytes=*/10);
  for (uint64_t n = 1;; ++n) {
    const uint64_t failing = fs_.operations() + n;
    fs_.FailAt(failing, sim::SimFileSystem::Fault::kIoError);
    const absl::Status status = CheckRocksDbStateFiles(fs_, kDirectory);
    EXPECT_FALSE(IsDamage(status)) << status;
    if (fs_.operations() < failing) break;
  }
}

TEST_F(StateStoreDamageTest, TheFileCheckPassesBetweenCompactions) {
  const auto store = *OpenRocksDbStateStore(fs_, kDirectory);
  for (uint64_t i = 1; i < 20; ++i) {
    ASSERT_TRUE(store->Write({{"key", "value"}}, LogIndex(i)).ok());
    EXPECT_EQ(CheckRocksDbStateFiles(fs_, kDirectory), absl::OkStatus());
    ASSERT_TRUE(store->Flush().ok());
  }
}

}  // namespace
}  // namespace jaco::storage
