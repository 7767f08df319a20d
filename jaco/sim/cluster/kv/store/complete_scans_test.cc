// Tests that every scan of a key store with several table files per level
// either is complete or fails. This covers ranges, watch history, startup, and
// exports (which backups and snapshot transfers read).

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_export.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/rocksdb/rocksdb_store_writer.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/testing/store_script.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/testing/unopenable_file_system.h"

namespace jaco::kv {
namespace {

using sim::SimFileSystem;

constexpr char kDirectory[] = "keys";
// RocksDB opens 16 table files at start-up, and the others when it needs them.
constexpr int kGroups = 18;
constexpr int kKeysPerGroup = 3;
constexpr size_t kValueBytes = 5000;  // Two rows fill a block.

// The result of each kind of scan, by its name.
using Results = std::map<std::string, absl::StatusOr<std::string>>;

absl::StatusOr<std::string> RangeAt(Store& rows, Revision revision) {
  std::string text;
  const absl::Status status =
      rows.Scan({}, revision, [&](absl::string_view key, const Row& row) {
        absl::StrAppend(&text, key, row.mod_revision, row.value.view());
        return true;
      });
  if (!status.ok()) return status;
  return text;
}

absl::StatusOr<std::string> IndexedRangeAt(RocksDbStore& rows,
                                           Revision revision) {
  const absl::StatusOr<bool> loaded = rows.LoadIndex(1000);
  if (!loaded.ok()) {
    EXPECT_EQ(rows.Count({}, revision), std::nullopt);
    return loaded.status();
  }
  absl::StatusOr<std::string> text = RangeAt(rows, revision);
  if (text.ok()) absl::StrAppend(&*text, rows.Count({}, revision).value());
  return text;
}

absl::StatusOr<std::string> WatchHistory(Store& rows) {
  std::string text;
  const absl::Status status =
      rows.Replay(1, [&](Revision revision, const Change& change) {
        absl::StrAppend(&text, revision, change.key,
                        change.before.value_or(Row()).value.view(),
                        change.now.value_or(Row()).value.view());
        return true;
      });
  if (!status.ok()) return status;
  return text;
}

// Returns the whole export. The stores in these tests fit into one chunk.
absl::StatusOr<std::string> Export(RocksDbStore& rows) {
  return rows.BeginExport()->Read("");
}

absl::StatusOr<std::string> Notes(Store& rows) {
  std::string text;
  const absl::Status status = rows.ScanMetadata(
      "", [&](absl::string_view name, absl::string_view value) {
        absl::StrAppend(&text, name, value);
        return true;
      });
  if (!status.ok()) return status;
  return text;
}

// Returns `chunk` without its `omitted`th row, or nullopt if it has fewer.
std::optional<std::string> Without(absl::string_view chunk, int omitted) {
  ChunkReader reader = *ChunkReader::Open(chunk);
  ChunkBuilder builder(reader.header(), reader.begin());
  int count = 0;
  while (const std::optional<ChunkRow> row = reader.Next()) {
    if (count++ != omitted) builder.Add(*row);
  }
  if (omitted >= count) return std::nullopt;
  return builder.Finish(reader.end());
}

class CompleteScansTest : public ::testing::Test {
 protected:
  // Each flush has new keys, so its files join the last level without a
  // compaction. The two last flushes overwrite keys and stay in level 0.
  void SetUp() override {
    RocksDbStoreOptions options;
    options.db.sizes.file_bytes = 1;  // Keeps small files from being merged.
    const auto rows = *RocksDbStore::Open(fs_, kDirectory, options);
    const auto machine = *Machine::Open(*rows);
    Command grant;
    grant.mutable_lease_grant()->set_id(7);
    Apply(*machine, grant);
    for (int group = 0; group < kGroups; ++group) {
      PutGroup(*rows, *machine, group);
    }
    old_revision_ = rows->revision() - 1;
    for (const int group : {3, 11}) PutGroup(*rows, *machine, group);
  }

  static void Apply(Machine& machine, Command command) {
    machine.Begin(machine.applied().Next(), raft::Term(1), std::move(command));
    ASSERT_TRUE(machine.Step(1000)->apply_result->status.ok());
  }
  static void PutGroup(RocksDbStore& rows, Machine& machine, int group) {
    for (int i = 0; i < kKeysPerGroup; ++i) {
      Command command;
      auto& put = *command.mutable_put();
      put.set_key(absl::StrCat("k", 100 + group, "/", i));
      put.set_value(std::string(kValueBytes,
                                static_cast<char>('a' + rows.revision() % 26)));
      put.set_lease(i == 0 ? 7 : 0);
      Apply(machine, std::move(command));
    }
    ASSERT_TRUE(AddBallast(rows).ok());
    ASSERT_TRUE(rows.EndFlush(rows.BeginFlush()()).ok());
  }

  std::vector<std::string> Tables() {
    std::vector<rocksdb::LiveFileMetaData> files;
    (*KvDatabase::Open(fs_, kDirectory, {}))->db().GetLiveFilesMetaData(&files);
    for (const char* family : {"latest", "history", "index"}) {
      EXPECT_GE(std::ranges::count_if(files,
                                      [&](const auto& file) {
                                        return file.level > 0 &&
                                               file.column_family_name ==
                                                   family;
                                      }),
                kGroups - 1)
          << family;
    }
    std::vector<std::string> paths;
    paths.reserve(files.size());
    for (const auto& file : files) paths.push_back(kDirectory + file.name);
    return paths;
  }

  Results ScanAll(env::FileSystem& fs) const {
    const auto rows = RocksDbStore::Open(fs, kDirectory, {});
    if (!rows.ok()) return {{"start-up", rows.status()}};
    return {{"start-up", Notes(**rows)},
            {"range", RangeAt(**rows, (*rows)->revision())},
            {"range at an old revision", RangeAt(**rows, old_revision_)},
            {"indexed range", IndexedRangeAt(**rows, old_revision_)},
            {"watch", WatchHistory(**rows)},
            {"export", Export(**rows)}};
  }

  // Expects each scan to be complete or to fail. Returns the first error.
  absl::Status ExpectCompleteOrError(env::FileSystem& fs,
                                     const Results& complete) const {
    absl::Status error;
    for (const auto& [scan, result] : ScanAll(fs)) {
      error.Update(result.status());
      if (!result.ok()) continue;
      EXPECT_TRUE(*result == *complete.at(scan))
          << scan << " returned " << result->size() << " of "
          << complete.at(scan)->size() << " bytes";
    }
    return error;
  }

  std::string WholeExport() {
    return *Export(**RocksDbStore::Open(fs_, kDirectory, {}));
  }

  SimFileSystem fs_{Prng(1)};
  Revision old_revision_ = 0;
};

TEST_F(CompleteScansTest, WithAFlippedBitInAnyBlock) {
  // The filter, index, properties and footer are small blocks at the end of a
  // file.
  constexpr uint64_t kTailBytes = 1200;
  const Results complete = ScanAll(fs_);
  int noticed = 0;
  for (const std::string& path : Tables()) {
    const uint64_t size = *fs_.FileSize(path);
    const uint64_t tail = size - std::min(size, kTailBytes);
    for (uint64_t offset = 10; offset < size;
         offset = offset < tail ? std::min(offset + kValueBytes, tail)
                                : offset + (size - offset > 200 ? 100 : 30)) {
      SCOPED_TRACE(absl::StrCat(path, " ", offset));
      fs_.FlipBit(path, offset, 0);
      const absl::Status error = ExpectCompleteOrError(fs_, complete);
      EXPECT_TRUE(error.ok() || storage::IsDamage(error)) << error;
      noticed += error.ok() ? 0 : 1;
      fs_.FlipBit(path, offset, 0);
      if (HasFailure()) return;
    }
  }
  EXPECT_GT(noticed, 500);
}

TEST_F(CompleteScansTest, WithAnUnreadableFirstBlock) {
  const Results complete = ScanAll(fs_);
  for (const std::string& path : Tables()) {
    SCOPED_TRACE(path);
    fs_.MakeUnreadable(path, 0, 1);
    const absl::Status error = ExpectCompleteOrError(fs_, complete);
    EXPECT_TRUE(absl::IsDataLoss(error) && !storage::IsDamage(error)) << error;
    fs_.RereadUnreadable();
    if (HasFailure()) return;
  }
}

TEST_F(CompleteScansTest, WithATableThatCannotBeOpened) {
  const Results complete = ScanAll(fs_);
  sim::UnopenableFileSystem fs(fs_);
  for (const std::string& path : Tables()) {
    for (const absl::Status& refusal : sim::UnopenableFileSystem::Errors()) {
      SCOPED_TRACE(path);
      fs.Refuse(path, refusal);
      const absl::Status error = ExpectCompleteOrError(fs, complete);
      EXPECT_EQ(error.code(), refusal.code()) << error;
      EXPECT_FALSE(storage::IsDamage(error)) << error;
      if (HasFailure()) return;
    }
  }
}

// The remaining tests lose rows without any error from RocksDB.

TEST_F(CompleteScansTest, AnImportRefusesAnExportThatLacksAnyRow) {
  const std::string whole = WholeExport();
  const auto import = *StoreImport::Open(fs_, "target", {});
  // Row 0 is the metadata digest, which exports from older versions lack.
  int omitted = 1;
  for (; const auto chunk = Without(whole, omitted); ++omitted) {
    EXPECT_TRUE(absl::IsInvalidArgument(import->Add(*chunk))) << omitted;
    EXPECT_TRUE(absl::IsDataLoss(BackupVerifier().Add(*chunk))) << omitted;
  }
  EXPECT_GT(omitted, 3 * kGroups * kKeysPerGroup);
  EXPECT_TRUE(import->Add(*Without(whole, 0)).ok());
  EXPECT_TRUE(import->done());
  EXPECT_TRUE(BackupVerifier().Add(whole).ok());
}

TEST_F(CompleteScansTest, AStoreThatLacksARowCannotBeExported) {
  const std::string whole = WholeExport();
  std::map<Family, std::string> last_keys;
  ChunkReader reader = *ChunkReader::Open(whole);
  while (const auto row = reader.Next()) {
    last_keys[row->family] = std::string(row->key);
  }
  ASSERT_EQ(last_keys.size(), size_t{kFamilies});
  for (const auto& [family, key] : last_keys) {
    const std::unique_ptr<SimFileSystem> fs = fs_.Clone();
    {
      const auto db = *KvDatabase::Open(*fs, kDirectory, {});
      const auto writer = NewBatchWriter(*db);
      writer->Delete(family, key);
      ASSERT_TRUE(writer->Commit().ok());
    }
    const char* scan = family == Family::kMeta ? "start-up" : "export";
    EXPECT_TRUE(storage::IsDamage(ScanAll(*fs).at(scan).status())) << key;
    if (family != Family::kLatest) continue;
    EXPECT_TRUE(storage::IsDamage(ScanAll(*fs).at("indexed range").status()));
  }
}

TEST_F(CompleteScansTest, WritesWhileTheIndexLoadsAreNotCorruption) {
  const auto rows = *RocksDbStore::Open(fs_, kDirectory, {});
  const auto machine = *Machine::Open(*rows);
  ASSERT_FALSE(*rows->LoadIndex(kKeysPerGroup + 1));
  for (const int group : {0, 1, 2, kGroups}) PutGroup(*rows, *machine, group);
  ASSERT_TRUE(rows->LoadIndex(1000).ok());
  EXPECT_EQ(rows->Count({}, rows->revision()), (kGroups + 1) * kKeysPerGroup);
}

TEST_F(CompleteScansTest, AnImportThatResumesStillKnowsWhatItLacks) {
  const std::string whole = WholeExport();
  for (const bool lacks_row : {false, true}) {
    ChunkReader reader = *ChunkReader::Open(whole);
    ChunkBuilder first(reader.header(), "");
    for (int i = 0; i < 50; ++i) {
      const ChunkRow row = *reader.Next();
      if (!lacks_row || i != 40) first.Add(row);
    }
    ChunkBuilder last(reader.header(), first.position());
    while (const auto row = reader.Next()) last.Add(*row);
    SimFileSystem fs(Prng(1));
    auto import = *StoreImport::Open(fs, "target", {});
    ASSERT_TRUE(import->Add(first.Finish(first.position())).ok());
    ASSERT_TRUE(import->Save().ok());
    import = nullptr;
    import = *StoreImport::Open(fs, "target", {});
    EXPECT_EQ(import->Add(last.Finish("")).ok(), !lacks_row);
  }
}

TEST_F(CompleteScansTest, AFlushOfAnOlderVersionIsNotCorruption) {
  {
    const auto db = *KvDatabase::Open(fs_, kDirectory, {});
    Header header = *db->ReadHeader();
    header.applied = header.applied.Next();
    const auto writer = NewBatchWriter(*db);
    writer->Put(Family::kMeta, kHeaderKey, EncodeHeader(header));
    writer->Put(Family::kMeta, absl::StrCat(kMetadataPrefix, "new"), "note");
    ASSERT_TRUE(writer->Commit().ok());
  }
  for (const auto& [scan, result] : ScanAll(fs_)) {
    EXPECT_TRUE(result.ok()) << scan << ": " << result.status();
  }
}

}  // namespace
}  // namespace jaco::kv
