// Tests RocksDbStore with files that are corrupt, or partly unreadable or
// unwritable. Every read must return either the complete result or an error
// that identifies the cause.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/rocksdb/rocksdb_backend.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/testing/locked_file_system.h"
#include "jaco/sim/cluster/kv/testing/store_script.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/rocksdb_env.h"

namespace jaco::kv {
namespace {

using sim::SimFileSystem;

constexpr char kDirectory[] = "keys";
constexpr char kCurrent[] = "keys/CURRENT";
// The distance in bytes between the file offsets that tests corrupt. It is
// smaller than a block.
constexpr uint64_t kStride = 3000;

RocksDbStoreOptions SmallOptions() { return {.db = {.cache_bytes = 16 << 10}}; }

// Writes a new value to every `step`th key starting at `first`, in one batch.
absl::Status Put(Store& rows, int first, int step) {
  Batch batch{.applied = rows.applied() + 1, .revision = rows.revision() + 1};
  for (int i = first; i < first + 1000; i += step) {
    Change change{.key = absl::StrCat("k", 10'000 + i)};
    auto before = rows.Get(change.key);
    if (!before.ok()) return before.status();
    change.before = *std::move(before);
    change.now =
        Row{.mod_revision = batch.revision, .value = std::string(100, 'v')};
    batch.changes.push_back(std::move(change));
  }
  return rows.Write(std::move(batch));
}

// Returns all rows at revision `at`, read in consecutive slices as for a
// client's range request.
absl::StatusOr<std::vector<std::string>> ReadSlices(Store& rows, Revision at) {
  constexpr size_t kSlice = 100;
  std::vector<std::string> lines;
  KeyRange range;
  for (size_t count = kSlice; count == kSlice;) {
    count = 0;
    std::string last;
    const absl::Status status =
        rows.Scan(range, at, [&](absl::string_view key, const Row& row) {
          lines.push_back(absl::StrCat(key, "=", row.mod_revision));
          last = std::string(key);
          return ++count < kSlice;
        });
    if (!status.ok()) return status;
    range.begin = KeyAfter(last);
  }
  return lines;
}

absl::Status CheckBeforeOpen(env::FileSystem& fs, uint64_t applied_min) {
  return RocksDbBackendFactory({}).check_before_open(
      fs, kDirectory, raft::LogIndex(applied_min));
}

class RocksDbStoreDamageTest : public ::testing::Test {
 protected:
  // Flushes two revisions to disk. The second overwrites some rows of the
  // first.
  RocksDbStoreDamageTest() {
    auto rows = RocksDbStore::Open(fs_, kDirectory, SmallOptions());
    EXPECT_TRUE(rows.ok()) << rows.status();
    for (const int step : {1, 3}) {
      EXPECT_TRUE(Put(model_, 0, step).ok());
      EXPECT_TRUE(Put(**rows, 0, step).ok());
      EXPECT_TRUE((*rows)->EndFlush((*rows)->BeginFlush()()).ok());
    }
    stored_ = model_.revision();
    // A third revision stays in memory. It has keys both among and after the
    // flushed keys.
    EXPECT_TRUE(Put(model_, 500, 2).ok());
  }

  std::vector<std::string> Tables() {
    std::vector<std::string> paths;
    const auto names = fs_.List(kDirectory);
    for (const std::string& name : *names) {
      if (!absl::EndsWith(name, ".sst")) continue;
      paths.push_back(absl::StrCat(kDirectory, "/", name));
    }
    return paths;
  }

  std::string Manifest() {
    return absl::StrCat(kDirectory, "/",
                        absl::StripAsciiWhitespace(fs_.Contents(kCurrent)));
  }

  // Opens the store and compares its results with the model. Returns the first
  // error, if any.
  absl::Status Check() {
    auto rows = RocksDbStore::Open(fs_, kDirectory, SmallOptions());
    if (!rows.ok()) return rows.status();
    absl::Status error = Put(**rows, 500, 2);
    if (!error.ok()) return error;
    for (const Revision at : {stored_ - 1, stored_, stored_ + 1}) {
      const auto lines = ReadSlices(**rows, at);
      error.Update(lines.status());
      if (!lines.ok()) continue;
      EXPECT_EQ(*lines, *ReadSlices(model_, at)) << at;
    }
    const auto all = AskForAll(**rows);
    error.Update(all.status());
    if (!all.ok()) return error;
    EXPECT_EQ(*all, *AskForAll(model_));
    return error;
  }

  // Applies `harm` to each block of each table file in turn, and expects every
  // resulting error to satisfy `is_right`. Returns the number of errors.
  int HarmAll(const std::function<void(const std::string&, uint64_t)>& harm,
              const std::function<void(const std::string&, uint64_t)>& heal,
              const std::function<bool(const absl::Status&)>& is_right) {
    int errors = 0;
    for (const std::string& path : Tables()) {
      for (uint64_t at = 20; at < *fs_.FileSize(path); at += kStride) {
        SCOPED_TRACE(absl::StrCat(path, " ", at));
        harm(path, at);
        const absl::Status error = Check();
        EXPECT_TRUE(error.ok() || is_right(error)) << error;
        errors += error.ok() ? 0 : 1;
        heal(path, at);
        if (HasFailure()) return errors;
      }
    }
    return errors;
  }

  SimFileSystem fs_{Prng(1)};
  MemoryStore model_;
  Revision stored_ = 0;
};

TEST_F(RocksDbStoreDamageTest, CorruptRowsAreNotReportedAsMissing) {
  ASSERT_TRUE(Check().ok());
  const auto flip = [this](const std::string& path, uint64_t at) {
    fs_.FlipBit(path, at, 5);
  };
  EXPECT_GT(HarmAll(flip, flip, storage::IsDamage), 50);
}

// A read error from the disk must not be reported as corruption.
TEST_F(RocksDbStoreDamageTest, RowsThatCannotBeReadAreNeverMissing) {
  const int errors =
      HarmAll([this](const std::string& path,
                     uint64_t at) { fs_.MakeUnreadable(path, at, 1); },
              [this](const std::string&, uint64_t) { fs_.RereadUnreadable(); },
              [](const absl::Status& error) {
                return absl::IsDataLoss(error) && !storage::IsDamage(error);
              });
  EXPECT_GT(errors, 50);
}

// RocksDB uses the footer and the properties before it verifies a checksum.
TEST_F(RocksDbStoreDamageTest, ACorruptTableEndDoesNotCrashAScrub) {
  const std::string path = Tables().front();
  const uint64_t size = *fs_.FileSize(path);
  int errors = 0;
  for (uint64_t at = size - 900; at < size; ++at) {
    for (int bit = 0; bit < 8; ++bit) {
      fs_.FlipBit(path, at, bit);
      const absl::Status error = storage::ScrubTableFile(fs_, path);
      EXPECT_TRUE(error.ok() || storage::IsDamage(error)) << error;
      errors += error.ok() ? 0 : 1;
      fs_.FlipBit(path, at, bit);
    }
  }
  EXPECT_GT(errors, 6500);
}

TEST_F(RocksDbStoreDamageTest, GarbageInATableEndIsCorruption) {
  const std::string path = Tables().front();
  const std::string intact(fs_.Contents(path));
  const auto file = fs_.Open(path, env::OpenMode::kReadWrite).value();
  const size_t properties = intact.find("rocksdb.block.based");
  const size_t metaindex = intact.rfind("rocksdb.properties");
  ASSERT_LT(properties, metaindex);
  for (size_t at = properties; at < metaindex; ++at) {
    ASSERT_TRUE(file->WriteAt(at, "\xff\xff\xff\xff").ok());
    EXPECT_PRED1(storage::IsDamage, storage::ScrubTableFile(fs_, path)) << at;
    ASSERT_TRUE(file->WriteAt(0, intact).ok());
  }
}

TEST_F(RocksDbStoreDamageTest, ACorruptTableEndDoesNotCrashAStart) {
  const std::string path = Tables().front();
  const uint64_t size = *fs_.FileSize(path);
  int errors = 0;
  for (uint64_t at = size - 170; at < size; ++at) {
    fs_.FlipBit(path, at, 7);
    const absl::Status error =
        RocksDbStore::Open(fs_, kDirectory, SmallOptions()).status();
    EXPECT_TRUE(error.ok() || storage::IsDamage(error)) << error;
    errors += error.ok() ? 0 : 1;
    fs_.FlipBit(path, at, 7);
  }
  EXPECT_GT(errors, 100);
}

TEST_F(RocksDbStoreDamageTest, AnUnreadableTableEndIsNotCorruption) {
  const std::string path = Tables().front();
  const uint64_t size = *fs_.FileSize(path);
  for (uint64_t at = size - 170; at < size; ++at) {
    fs_.MakeUnreadable(path, at, 1);
    const absl::Status error = storage::ScrubTableFile(fs_, path);
    EXPECT_TRUE(absl::IsDataLoss(error) && !storage::IsDamage(error)) << error;
    fs_.RereadUnreadable();
  }
}

TEST_F(RocksDbStoreDamageTest, ATableThatShrinksWhileItIsOpenIsCorruption) {
  const auto store =
      RocksDbStore::Open(fs_, kDirectory, SmallOptions()).value();
  for (const std::string& path : Tables()) {
    const auto file = fs_.Open(path, env::OpenMode::kReadWrite).value();
    ASSERT_TRUE(file->Truncate(file->Size().value() * 3 / 4 | 1).ok());
  }
  const absl::Status error = ReadSlices(*store, store->revision()).status();
  EXPECT_PRED1(storage::IsDamage, error);
  EXPECT_TRUE(absl::StrContains(error.message(), "since it was opened"))
      << error;
}

TEST_F(RocksDbStoreDamageTest, AMissingManifestIsCorruption) {
  const std::vector<std::string> tables = Tables();
  ASSERT_TRUE(fs_.Remove(Manifest()).ok());
  EXPECT_PRED1(storage::IsDamage, Check());
  EXPECT_EQ(Tables(), tables);
}

TEST_F(RocksDbStoreDamageTest, TablesSurviveTheLossOfCurrent) {
  const std::vector<std::string> tables = Tables();
  ASSERT_TRUE(fs_.Remove(kCurrent).ok());
  EXPECT_PRED1(storage::IsDamage, CheckBeforeOpen(fs_, 0));
  for (int start = 0; start < 2; ++start) {
    EXPECT_PRED1(storage::IsDamage, Check());
    EXPECT_EQ(Tables(), tables);
  }
}

TEST_F(RocksDbStoreDamageTest, TheCheckComparesTheAppliedIndex) {
  EXPECT_EQ(CheckBeforeOpen(fs_, 2), absl::OkStatus());
  EXPECT_PRED1(storage::IsDamage, CheckBeforeOpen(fs_, 3));
}

TEST_F(RocksDbStoreDamageTest, TheCheckFindsAManifestThatLostTables) {
  const std::string manifest = Manifest();
  const std::vector<std::string> tables = Tables();
  for (uint64_t at = 0; at < *fs_.FileSize(manifest); at += 3) {
    for (const bool truncate : {false, true}) {
      SCOPED_TRACE(absl::StrCat(truncate ? "truncated at " : "flipped ", at));
      const auto fs = fs_.Clone();
      if (truncate) {
        const auto file = *fs->Open(manifest, env::OpenMode::kCreateTruncate);
        ASSERT_TRUE(
            file->WriteAt(0, fs_.Contents(manifest).substr(0, at)).ok());
      } else {
        fs->FlipBit(manifest, at, 6);
      }
      const absl::Status checked = CheckBeforeOpen(*fs, 2);
      if (checked.ok()) {
        ASSERT_TRUE(RocksDbStore::Open(*fs, kDirectory, {}).ok());
      } else {
        ASSERT_PRED1(storage::IsDamage, checked);
      }
      for (const std::string& path : tables) ASSERT_TRUE(fs->HasFile(path));
    }
  }
}

TEST_F(RocksDbStoreDamageTest, TheCheckDoesNotCallADiskErrorCorruption) {
  for (uint64_t operation = 1;; ++operation) {
    const uint64_t failing = fs_.operations() + operation;
    fs_.FailAt(failing, SimFileSystem::Fault::kIoError);
    const absl::Status checked = CheckBeforeOpen(fs_, 2);
    EXPECT_FALSE(storage::IsDamage(checked)) << checked;
    if (fs_.operations() < failing) break;
  }
}

// After an interrupted removal, the store must open or report corruption. A
// server sets a corrupt store aside, but stops on any other error.
TEST_F(RocksDbStoreDamageTest, AnInterruptedRemovalIsAtWorstCorruption) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    const auto fs = fs_.Clone();
    fs->FailAt(fs->operations() + 1 + seed % 20, SimFileSystem::Fault::kCrash);
    StoreDir{""}.ClearRows(*fs).IgnoreError();
    fs->FailAt(0, SimFileSystem::Fault::kCrash);
    Prng prng(seed);
    fs->Crash(prng);
    const absl::Status opened =
        RocksDbStore::Open(*fs, kDirectory, {}).status();
    EXPECT_TRUE(opened.ok() || storage::IsDamage(opened)) << opened;
  }
}

// Flushes until a flush fails, and returns the error. Writing a table larger
// than `table_bytes_max` fails for lack of space. Only compactions write such
// tables, so other threads keep succeeding.
absl::Status FlushUntilCompactionsFail(uint64_t table_bytes_max) {
  SimFileSystem disk(Prng(1));
  std::map<std::string, uint64_t> bytes;
  disk.SetObserver(
      [&](absl::string_view operation, absl::string_view path, uint64_t size) {
        if (operation != "WriteAt" || !absl::EndsWith(path, ".sst")) return;
        auto& table_bytes = bytes[std::string(path)];
        table_bytes += size;
        if (table_bytes <= table_bytes_max) return;
        disk.FailAt(disk.operations(), SimFileSystem::Fault::kNoSpace);
      });
  LockedFileSystem<std::mutex> fs(disk);
  RocksDbStoreOptions options = SmallOptions();
  options.db.threads = storage::RocksDbThreads::kSystem;
  auto rows = RocksDbStore::Open(fs, kDirectory, options);
  if (!rows.ok()) return rows.status();
  for (int i = 0; i < 50; ++i) {
    const absl::Status written = Put(**rows, 0, 1);
    if (!written.ok()) return written;
    std::future<absl::Status> flush =
        std::async(std::launch::async, (*rows)->BeginFlush());
    // Read during the flush, as KvApplier does.
    const absl::Status read = ReadSlices(**rows, (*rows)->revision()).status();
    const absl::Status flushed = (*rows)->EndFlush(flush.get());
    if (!read.ok()) return read;
    if (!flushed.ok()) return flushed;
  }
  return absl::OkStatus();
}

TEST(RocksDbStoreSpaceTest, CompactionsWithoutSpaceSaySo) {
  for (const uint64_t table_bytes_max : {170'000, 200'000, 250'000}) {
    const absl::Status status = FlushUntilCompactionsFail(table_bytes_max);
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  }
}

}  // namespace
}  // namespace jaco::kv
