#include "jaco/kv/rocksdb/rocksdb_store_export.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/testing/store_script.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::kv {
namespace {

using sim::SimFileSystem;

class RocksDbStoreExportTest : public ::testing::Test {
 protected:
  void SetUp() override {
    rows_ = *RocksDbStore::Open(fs_, "source", {});
    for (int i = 0; i < 100; ++i) WriteLarge(i);
    for (int i = 0; i < 100; ++i) WriteSmall();
    Flush();
  }

  // Writes a row so large that only a few fit in one chunk.
  void WriteLarge(int i) {
    const Revision revision = rows_->revision() + 1;
    Batch batch{.applied = rows_->applied() + 1, .revision = revision};
    Change change{.key = absl::StrCat("large", i)};
    change.now = Row{
        .mod_revision = revision,
        .value = std::string(KvDatabaseSizes().export_chunk_bytes / 20, 'x')};
    batch.changes.push_back(std::move(change));
    ASSERT_TRUE(rows_->Write(std::move(batch)).ok());
  }
  void WriteSmall() {
    ASSERT_TRUE(kv::Run(DrawStep(*rows_, prng_), *rows_).ok());
  }
  void Flush() { ASSERT_TRUE(rows_->EndFlush(rows_->BeginFlush()()).ok()); }

  std::unique_ptr<StoreImport> OpenImport() {
    auto import = StoreImport::Open(fs_, "target", {});
    EXPECT_TRUE(import.ok()) << import.status();
    return *std::move(import);
  }

  Prng prng_{1};
  SimFileSystem fs_{Prng(1)};
  std::unique_ptr<RocksDbStore> rows_;
};

TEST_F(RocksDbStoreExportTest, TheStateStaysWhileWritesContinue) {
  const std::vector<std::string> state = *AskForAll(*rows_);
  std::shared_ptr<StoreExport> source = rows_->BeginExport();
  auto import = OpenImport();
  int chunks = 0;
  for (; !import->done(); ++chunks) {
    for (int i = 0; i < 20; ++i) WriteSmall();
    ASSERT_TRUE(rows_->Compact(rows_->applied() + 1, rows_->revision()).ok());
    if (chunks % 2 == 1) {
      ASSERT_TRUE(AddBallast(*rows_).ok());
    }
    Flush();
    const auto chunk = source->Read(import->position());
    ASSERT_TRUE(chunk.ok()) << chunk.status();
    const absl::Status added = import->Add(*chunk);
    ASSERT_TRUE(added.ok()) << added;
  }
  EXPECT_GT(chunks, 3);
  import = nullptr;
  fs_.Crash(prng_);
  const auto target = RocksDbStore::Open(fs_, "target", {});
  ASSERT_TRUE(target.ok()) << target.status();
  EXPECT_EQ(*AskForAll(**target), state);
}

// In an imported store, all rows were ingested as table files and none has been
// overwritten.
TEST_F(RocksDbStoreExportTest, TheStateOfAnImportedStoreStaysToo) {
  const std::vector<std::string> state = *AskForAll(*rows_);
  for (const char* directory : {"first", "second"}) {
    const std::shared_ptr<StoreExport> source = rows_->BeginExport();
    for (int i = 0; i < 200; ++i) {
      WriteSmall();
      if (i % 20 == 0) Flush();
    }
    auto import = *StoreImport::Open(fs_, directory, {});
    while (!import->done()) {
      ASSERT_TRUE(import->Add(*source->Read(import->position())).ok());
    }
    import = nullptr;
    rows_ = *RocksDbStore::Open(fs_, directory, {});
    ASSERT_TRUE(*AskForAll(*rows_) == state) << directory;
  }
}

TEST_F(RocksDbStoreExportTest, AnImportContinuesAfterACrash) {
  const std::vector<std::string> state = *AskForAll(*rows_);
  const std::shared_ptr<StoreExport> source = rows_->BeginExport();
  auto import = OpenImport();
  ASSERT_TRUE(import->Add(*source->Read("")).ok());
  ASSERT_TRUE(import->Save().ok());
  const std::string saved = import->position();
  ASSERT_TRUE(import->Add(*source->Read(saved)).ok());
  import = nullptr;
  EXPECT_EQ(RocksDbStore::Open(fs_, "target", {}).status().code(),
            absl::StatusCode::kFailedPrecondition);
  import = OpenImport();
  EXPECT_EQ(import->position(), saved);
  EXPECT_EQ(import->header(), source->header());
  while (!import->done()) {
    ASSERT_TRUE(import->Add(*source->Read(import->position())).ok());
  }
  import = nullptr;
  EXPECT_EQ(StoreImport::Open(fs_, "target", {}).status().code(),
            absl::StatusCode::kFailedPrecondition);
  const auto target = RocksDbStore::Open(fs_, "target", {});
  EXPECT_EQ(*AskForAll(**target), state);
}

TEST_F(RocksDbStoreExportTest, AnImportContinuesAfterAnyFailedOperation) {
  const std::vector<std::string> state = *AskForAll(*rows_);
  const std::shared_ptr<StoreExport> source = rows_->BeginExport();
  const auto copy = [&](SimFileSystem& fs) {
    auto import = StoreImport::Open(fs, "target", {});
    absl::Status status = import.status();
    for (int i = 0; status.ok() && !(*import)->done(); ++i) {
      status = (*import)->Add(*source->Read((*import)->position()));
      if (status.ok() && i == 1) status = (*import)->Save();
    }
    return status;
  };
  SimFileSystem whole(Prng(1));
  ASSERT_TRUE(copy(whole).ok());
  for (uint64_t operation = 1; operation <= whole.operations(); ++operation) {
    SCOPED_TRACE(absl::StrCat("operation ", operation));
    SimFileSystem fs(Prng(1));
    fs.FailAt(operation, SimFileSystem::Fault::kIoError);
    copy(fs).IgnoreError();
    fs.Crash(prng_);
    const absl::Status again = copy(fs);
    ASSERT_TRUE(again.ok() || absl::IsFailedPrecondition(again)) << again;
    const auto target = RocksDbStore::Open(fs, "target", {});
    ASSERT_TRUE(target.ok()) << target.status();
    ASSERT_TRUE(*AskForAll(**target) == state);
  }
}

TEST_F(RocksDbStoreExportTest, OnlyTheNextChunkIsTaken) {
  const std::shared_ptr<StoreExport> source = rows_->BeginExport();
  std::string first = *source->Read("");
  const auto import = OpenImport();
  for (size_t i = 0; i < first.size(); i += 1 + first.size() / 50) {
    first[i] ^= 1;
    EXPECT_TRUE(absl::IsInvalidArgument(import->Add(first)));
    first[i] ^= 1;
  }
  EXPECT_TRUE(absl::IsInvalidArgument(import->Add("")));
  ASSERT_TRUE(import->Add(first).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(import->Add(first)));
  WriteSmall();
  Flush();
  const auto other = rows_->BeginExport()->Read(import->position());
  EXPECT_TRUE(absl::IsInvalidArgument(import->Add(*other)));
  EXPECT_TRUE(import->Add(*source->Read(import->position())).ok());
  EXPECT_TRUE(absl::IsInvalidArgument(source->Read("\x09").status()));
}

}  // namespace
}  // namespace jaco::kv
