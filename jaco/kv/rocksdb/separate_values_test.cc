// Runs the state machine on a store with separate values, beside one in memory.

#include "jaco/kv/rocksdb/separate_values.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/rocksdb/file_transfer.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_writer.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"

namespace jaco::kv {
namespace {

// Returns a line for each row and each change after the compacted revision.
std::vector<std::string> ContentsOf(Store& rows) {
  std::vector<std::string> lines;
  const auto hash = [](absl::string_view key, const std::optional<Row>& row) {
    if (!row.has_value()) return uint64_t{0};
    EXPECT_FALSE(row->value.is_reference());
    return HashOfRow(key, *row).low;
  };
  for (const Revision at :
       {std::max(rows.compacted(), kFirstRevision), rows.revision()}) {
    const auto add = [&](absl::string_view key, const Row& row) {
      lines.push_back(absl::StrCat(at, " ", key, " ", hash(key, row)));
      return true;
    };
    EXPECT_EQ(rows.Scan({}, at, add), absl::OkStatus());
  }
  const auto add = [&](Revision revision, const Change& change) {
    const bool is_oldest = revision == rows.compacted();
    lines.push_back(absl::StrCat(
        revision, " ", change.key, " ", hash(change.key, change.now), " ",
        is_oldest ? 0 : hash(change.key, change.before)));
    return true;
  };
  EXPECT_EQ(rows.Replay(1, add), absl::OkStatus());
  return lines;
}

class SeparateValuesTest : public ::testing::Test {
 protected:
  static constexpr size_t kValueBytes = 10'000;
  static constexpr int kKeys = 200;
  static constexpr uint64_t kAllBytes = kKeys * kValueBytes;
  static constexpr LeaseId kLease = 5;

  SeparateValuesTest() {
    options_.flush_bytes = 20 * kValueBytes;
    options_.db.cache_bytes = 0;
    options_.db.sizes.file_bytes = 10 * kValueBytes;
    options_.db.sizes.rewrite_bytes = 20 * kValueBytes;
    options_.db.sizes.ingest_bytes = options_.flush_bytes;
    options_.db.sizes.send_files_bytes = 0;
    Open();
    Grant();
    Flush();
    fs_.SetObserver(
        [this](absl::string_view operation, absl::string_view, uint64_t size) {
          if (absl::StartsWith(operation, "Read")) read_bytes_ += size;
          if (absl::StartsWith(operation, "Write")) written_bytes_ += size;
        });
  }

  void Open() {
    rows_ = nullptr;
    rows_ = RocksDbStore::Open(fs_, "keys", options_).value();
    if (separates_) rows_->AllowSeparateValues();
    machine_ = Machine::Open(*rows_).value();
    machine_->SetPartBytes(5 * kValueBytes);
  }
  void LoadIndex() {
    while (!rows_->LoadIndex(1000).value()) continue;
  }
  void Flush() {
    ASSERT_EQ(rows_->EndFlush(rows_->BeginFlush()()), absl::OkStatus());
  }
  void Defragment() {
    rows_->Defragment();
    for (bool more = true; more && !HasFailure(); Flush())
      more = rows_->NeedsMoreDefragmentSteps();
  }

  void Apply(const Command& command) {
    const raft::LogIndex index = machine_->applied().Next();
    for (Machine* machine : {model_machine_.get(), machine_.get()}) {
      machine->Begin(index, raft::Term(1), command);
      while (!machine->Step(7).value().apply_result.has_value()) continue;
    }
    if (rows_->WantsFlush()) Flush();
  }
  void Grant() {
    Command command;
    command.mutable_lease_grant()->set_id(kLease);
    Apply(command);
  }
  void Put(uint64_t key, size_t bytes = kValueBytes) {
    Command command;
    command.mutable_put()->set_key(absl::StrCat("k", 1000 + key));
    std::string value = absl::StrCat(prng_.Next());
    value.resize(bytes, 'v');
    command.mutable_put()->set_value(value);
    command.mutable_put()->set_lease(kLease);
    Apply(command);
  }
  void Fill() {
    for (uint64_t key = 0; key < kKeys; ++key) Put(key);
    Flush();
  }
  void Delete(uint64_t first, uint64_t end) {
    Command command;
    command.mutable_delete_range()->set_key(absl::StrCat("k", 1000 + first));
    command.mutable_delete_range()->set_range_end(
        absl::StrCat("k", 1000 + end));
    Apply(command);
  }
  void Revoke() {
    Command command;
    command.mutable_lease_revoke()->set_id(kLease);
    Apply(command);
    Grant();
  }
  void Compact(Revision revision) {
    Command command;
    command.mutable_compact()->set_revision(revision);
    Apply(command);
  }

  void ExpectSameContents() {
    EXPECT_EQ(ContentsOf(*rows_), ContentsOf(model_));
    EXPECT_EQ(machine_->digest(), model_machine_->digest());
  }
  static std::vector<std::string> ContentsAfterImport(StoreExport& source) {
    sim::SimFileSystem target(Prng(1));
    auto import = StoreImport::Open(target, "keys", {}).value();
    while (!import->done() && !HasFailure()) {
      EXPECT_EQ(import->Add(source.Read(import->position()).value()),
                absl::OkStatus());
    }
    import = nullptr;
    return ContentsOf(*RocksDbStore::Open(target, "keys", {}).value());
  }
  absl::Status SendFilesTo(sim::SimFileSystem& target) {
    const auto source = rows_->ExportFiles(fs_);
    const auto sink = ReceiveFiles(target, "keys", {}).value();
    absl::Status status;
    while (status.ok() && !sink->done())
      status = sink->Add(source->Read(sink->position()).value());
    return status;
  }
  uint64_t UsedBytes() const { return rows_->bytes() - rows_->garbage_bytes(); }

  Prng prng_{1};
  uint64_t read_bytes_ = 0;
  uint64_t written_bytes_ = 0;
  sim::SimFileSystem fs_{Prng(1)};
  RocksDbStoreOptions options_;
  bool separates_ = true;
  std::unique_ptr<RocksDbStore> rows_;
  std::unique_ptr<Machine> machine_;
  MemoryStore model_;
  std::unique_ptr<Machine> model_machine_ = Machine::Open(model_).value();
};

TEST_F(SeparateValuesTest, WritesEachValueOnce) {
  for (int round = 0; round < 4; ++round) Fill();
  EXPECT_GT(written_bytes_, 4 * kAllBytes);
  EXPECT_LT(written_bytes_, 5 * kAllBytes);
  ExpectSameContents();
}

TEST_F(SeparateValuesTest, ALargeDeletionNeitherReadsNorWritesTheValues) {
  for (const bool by_lease : {false, true}) {
    Fill();
    Open();
    read_bytes_ = written_bytes_ = 0;
    LoadIndex();
    by_lease ? Revoke() : Delete(0, kKeys);
    Flush();
    EXPECT_LT(written_bytes_, kAllBytes / 10);
    // Without a cache, each key of a lease takes a block of rows.
    if (!by_lease) {
      EXPECT_LT(read_bytes_, kAllBytes / 4);
    }
    ExpectSameContents();
  }
}

TEST_F(SeparateValuesTest, TheSizeInUseFollowsTheCompactions) {
  Fill();
  const auto expect_used = [this](uint64_t bytes) {
    EXPECT_GE(UsedBytes(), bytes);
    EXPECT_LE(UsedBytes(), bytes + kAllBytes / 15);
  };
  expect_used(kAllBytes);
  Delete(0, kKeys / 4);
  const Revision first = rows_->revision();
  Delete(kKeys / 4, kKeys / 2);
  Flush();
  expect_used(kAllBytes);
  Compact(first);
  expect_used(kAllBytes * 3 / 4);
  Flush();
  Open();
  expect_used(kAllBytes * 3 / 4);
  LoadIndex();
  Compact(rows_->revision());
  expect_used(kAllBytes / 2);
  Defragment();
  EXPECT_LT(rows_->bytes(), kAllBytes * 11 / 20);
  ExpectSameContents();
}

TEST_F(SeparateValuesTest, TheSizeInUseFallsBeforeTheFlush) {
  Fill();
  Delete(0, kKeys);
  EXPECT_GE(UsedBytes(), kAllBytes);
  Compact(rows_->revision());
  EXPECT_LT(UsedBytes(), kAllBytes / 10);
}

TEST_F(SeparateValuesTest, ChurnNeedsNoDefragmentation) {
  Fill();
  uint64_t largest = 0;
  for (int i = 1; i <= 20 * kKeys; ++i) {
    Put(prng_.Below(kKeys));
    if (i % 20 == 0) Compact(rows_->revision());
    largest = std::max(largest, fs_.used_bytes());
  }
  EXPECT_LT(largest, 3 * kAllBytes);
  EXPECT_LT(written_bytes_, 3 * 20 * kAllBytes);
  EXPECT_LT(rows_->TableFiles().size(), 100);
  ExpectSameContents();
}

TEST_F(SeparateValuesTest, ASlowWriterLeavesFewFiles) {
  for (uint64_t key = 0; key < kKeys; ++key) {
    Put(key);
    Flush();
  }
  ExpectSameContents();
  EXPECT_LT(rows_->TableFiles().size(), kKeys / 3);
}

TEST_F(SeparateValuesTest, AFullDiskIsCuredByDeletingAndCompacting) {
  Fill();
  fs_.SetCapacity(fs_.used_bytes() + kAllBytes / 10);
  Delete(0, kKeys);
  Flush();
  Compact(rows_->revision());
  Defragment();
  EXPECT_LT(fs_.used_bytes(), kAllBytes / 10);
}

TEST_F(SeparateValuesTest, CompactedChangesInTheWriteBufferAreNotInUse) {
  LoadIndex();
  for (uint64_t key = 0; key < 10; ++key) Put(key);
  Delete(0, 3);
  Put(3, 1);
  EXPECT_GT(UsedBytes(), 10 * kValueBytes);
  Compact(rows_->revision());
  EXPECT_GT(UsedBytes(), 6 * kValueBytes);
  EXPECT_LT(UsedBytes(), 7 * kValueBytes);
}

// Every file overlaps all others, and there is no room to merge them.
TEST_F(SeparateValuesTest, SmallValuesAreFreedWithRoomForOneFile) {
  for (uint64_t i = 0; i < 120; ++i) Put(i * 37 % 120, kValueBytes / 2);
  Flush();
  const uint64_t full = fs_.used_bytes();
  fs_.SetCapacity(full + 28 * kValueBytes);
  Open();
  for (uint64_t key = 0; key < 120 && !HasFailure(); key += 10) {
    Delete(key, key + 8);
    Defragment();
  }
  ExpectSameContents();
  Compact(rows_->revision());
  Defragment();
  EXPECT_LT(fs_.used_bytes(), full / 2);
  Open();
  ExpectSameContents();
}

TEST_F(SeparateValuesTest, AStoreOfAnEarlierReleaseKeepsItsFormatUntilAllowed) {
  separates_ = false;
  Open();
  Fill();
  rows_ = nullptr;
  EXPECT_FALSE(KvDatabase::Open(fs_, "keys", {}).value()->has_values());
  separates_ = true;
  Open();
  for (uint64_t key = 0; key < kKeys; key += 2) Put(key);
  Delete(0, kKeys / 2);
  Flush();
  Open();
  ExpectSameContents();
  rows_ = nullptr;
  EXPECT_TRUE(KvDatabase::Open(fs_, "keys", {}).value()->has_values());
}

TEST_F(SeparateValuesTest, AnExportKeepsItsValues) {
  Fill();
  const std::vector<std::string> contents = ContentsOf(model_);
  std::shared_ptr<StoreExport> exported = rows_->BeginExport();
  Delete(0, kKeys);
  Put(0);
  Compact(rows_->revision());
  Defragment();
  EXPECT_EQ(ContentsAfterImport(*exported), contents);
  exported = nullptr;
  Defragment();
  EXPECT_LT(rows_->bytes(), kAllBytes / 10);
}

TEST_F(SeparateValuesTest, AMissingValueIsCorruption) {
  Put(0);
  const Revision written = rows_->revision();
  Flush();
  rows_ = nullptr;
  {
    const auto db = KvDatabase::Open(fs_, "keys", {}).value();
    const auto writer = NewBatchWriter(*db);
    writer->Delete(Family::kValues, ValueKey({written, 0}, "k1000"));
    ASSERT_EQ(writer->Commit(), absl::OkStatus());
  }
  Open();
  EXPECT_TRUE(storage::IsDamage(rows_->Get("k1000").status()));
  const auto next = [](const auto&, const auto&) { return true; };
  EXPECT_TRUE(storage::IsDamage(rows_->Scan({}, rows_->revision(), next)));
  EXPECT_TRUE(storage::IsDamage(rows_->Replay(1, next)));
  EXPECT_TRUE(storage::IsDamage(rows_->BeginExport()->Read("").status()));
  sim::SimFileSystem target(Prng(1));
  EXPECT_TRUE(absl::IsInvalidArgument(SendFilesTo(target)));
}

TEST_F(SeparateValuesTest, OnlyStoredRowsMayHaveReferences) {
  const Row row = {.mod_revision = 3,
                   .value = Value(ValueReference{3, 1, 9, {4, 5}})};
  std::string bytes;
  AppendRow(row, &bytes);
  Row decoded;
  EXPECT_FALSE(DecodeRow(bytes, &decoded));
  EXPECT_FALSE(DecodeStoredRow(bytes + "x", &decoded));
  ASSERT_TRUE(DecodeStoredRow(bytes, &decoded));
  EXPECT_EQ(decoded, row);
  bytes.clear();
  AppendUndo("k", row, &bytes);
  EXPECT_FALSE(DecodeUndo(bytes).has_value());
  EXPECT_EQ(DecodeStoredUndo(bytes), (Undo{"k", row}));
}

TEST_F(SeparateValuesTest, AnswersAsMemoryDoes) {
  std::shared_ptr<StoreExport> exported;
  std::vector<std::string> exported_contents;
  for (int i = 0; i < 3000 && !HasFailure(); ++i) {
    const uint64_t key = prng_.Below(30);
    switch (prng_.Below(60)) {
      case 0:
        Revoke();
        break;
      case 1:
      case 2:
        Delete(key, key + prng_.Below(20));
        break;
      case 3:
      case 4:
        Compact(rows_->revision() -
                static_cast<Revision>(prng_.Below(2) * key));
        break;
      case 5:
        Defragment();
        ExpectSameContents();
        break;
      case 6:
        Flush();
        if (exported == nullptr) {
          exported = rows_->BeginExport();
          exported_contents = ContentsOf(model_);
        } else {
          EXPECT_EQ(ContentsAfterImport(*std::exchange(exported, nullptr)),
                    exported_contents);
          Open();
          if (prng_.Chance(1, 2)) LoadIndex();
        }
        break;
      case 7:
        ExpectSameContents();
        break;
      default:
        Put(key, prng_.Chance(1, 4) ? key : kValueBytes);
    }
  }
  Flush();
  sim::SimFileSystem target(Prng(1));
  ASSERT_EQ(SendFilesTo(target), absl::OkStatus());
  EXPECT_EQ(ContentsOf(*RocksDbStore::Open(target, "keys", {}).value()),
            ContentsOf(model_));
}

}  // namespace
}  // namespace jaco::kv
