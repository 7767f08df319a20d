#include "jaco/kv/rocksdb/file_transfer.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/sim/cluster/kv/testing/store_script.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/cancellable_file_system.h"
#include "jaco/storage/file_scrub.h"

namespace jaco::kv {
namespace {

class FileTransferTest : public ::testing::Test {
 protected:
  void SetUp() override {
    RocksDbStoreOptions options;
    options.db.sizes.export_chunk_bytes = 1000;
    options.db.sizes.send_files_bytes = 0;
    store_ = RocksDbStore::Open(source_, "keys", options).value();
    for (int i = 0; i < 2; ++i) WriteAndFlush();
    state_ = AskForAll(*store_).value();
    snapshot_ = store_->ExportFiles(source_);
    ASSERT_NE(snapshot_, nullptr);
  }

  void WriteAndFlush() {
    for (int i = 0; i < 30; ++i) {
      ASSERT_TRUE(kv::Run(DrawStep(*store_, prng_), *store_).ok());
    }
    ASSERT_TRUE(store_->EndFlush(store_->BeginFlush()()).ok());
  }

  // If the transfer succeeds, checks the store after a power failure.
  absl::Status TransferTo(sim::SimFileSystem& target) {
    auto sink = ReceiveFiles(target, "keys", {});
    if (!sink.ok()) return sink.status();
    while (!(*sink)->done()) {
      const auto chunk = snapshot_->Read((*sink)->position());
      absl::Status status = chunk.ok() ? (*sink)->Add(*chunk) : chunk.status();
      if (!status.ok()) return status;
    }
    sink->reset();
    target.Crash(prng_);
    const auto store = RocksDbStore::Open(target, "keys", {}).value();
    EXPECT_EQ(AskForAll(*store).value(), state_);
    return absl::OkStatus();
  }
  absl::Status Transfer() {
    sim::SimFileSystem target(Prng(2));
    return TransferTo(target);
  }

  Prng prng_{1};
  sim::SimFileSystem source_{Prng(1)};
  std::unique_ptr<RocksDbStore> store_;
  std::vector<std::string> state_;
  std::shared_ptr<KvSnapshot> snapshot_;
};

TEST_F(FileTransferTest, SendsFilesThatHaveSinceBeenDeleted) {
  const std::string oldest = store_->TableFiles().front().path;
  for (int i = 0; i < 8; ++i) WriteAndFlush();
  ASSERT_FALSE(source_.Exists(oldest).value());
  EXPECT_EQ(Transfer(), absl::OkStatus());
}

TEST_F(FileTransferTest, RefusesCorruptFiles) {
  int refused = 0;
  const std::vector<std::string> names = source_.List("keys").value();
  for (const std::string& name : names) {
    const auto file =
        source_.Open("keys/" + name, env::OpenMode::kReadWrite).value();
    for (uint64_t at = 0; at < file->Size().value(); at += 211) {
      std::string byte(1, '\0');
      ASSERT_TRUE(file->ReadAt(at, 1, byte.data()).ok());
      ASSERT_TRUE(
          file->WriteAt(at, std::string(1, static_cast<char>(byte[0] ^ 4)))
              .ok());
      const absl::Status status = Transfer();
      EXPECT_TRUE(status.ok() || absl::IsInvalidArgument(status)) << status;
      refused += status.ok() ? 0 : 1;
      ASSERT_TRUE(file->WriteAt(at, byte).ok());
    }
  }
  EXPECT_GT(refused, 30);
}

TEST_F(FileTransferTest, SurvivesCorruptionThatNoChecksumPrecedes) {
  const auto file =
      source_.Open(store_->TableFiles().front().path, env::OpenMode::kReadWrite)
          .value();
  const uint64_t size = file->Size().value();
  for (uint64_t at = size - 170; at < size; ++at) {
    std::string byte(1, '\0');
    ASSERT_TRUE(file->ReadAt(at, 1, byte.data()).ok());
    ASSERT_TRUE(file->WriteAt(at, "\x80").ok());
    const absl::Status status = Transfer();
    EXPECT_TRUE(status.ok() || absl::IsInvalidArgument(status)) << status;
    ASSERT_TRUE(file->WriteAt(at, byte).ok());
  }
}

// The padding in the footer stands for any change that leaves the blocks
// intact.
TEST_F(FileTransferTest, VerifiesTheChecksumOfEachWholeFile) {
  const storage::TableFile table = store_->TableFiles().front();
  source_.FlipBit(table.path, table.bytes - 13, 0);
  ASSERT_TRUE(storage::ScrubTableFile(source_, table.path).ok());
  const absl::Status status = Transfer();
  EXPECT_NE(status.message().find("checksum of the file"), std::string::npos)
      << status;
}

TEST_F(FileTransferTest, ReportsAFullDisk) {
  sim::SimFileSystem target(Prng(2));
  target.SetCapacity(3000);
  EXPECT_TRUE(absl::IsResourceExhausted(TransferTo(target)));
}

TEST_F(FileTransferTest, EndsTheVerificationIfReadsAreCancelled) {
  sim::SimFileSystem target(Prng(2));
  const std::atomic<bool> cancelled = true;
  const auto files = storage::WithCancellableReads(target, cancelled);
  const auto sink = ReceiveFiles(*files, "keys", {}).value();
  absl::Status status;
  while (status.ok() && !sink->done()) {
    status = sink->Add(snapshot_->Read(sink->position()).value());
  }
  EXPECT_FALSE(sink->done());
  EXPECT_TRUE(absl::StrContains(status.message(), "cancelled")) << status;
}

TEST_F(FileTransferTest, WritesOnlyTablesAndManifests) {
  sim::SimFileSystem target(Prng(2));
  const auto sink = ReceiveFiles(target, "keys", {}).value();
  for (const char* name : {"../1.sst", "MANIFEST-/1", "CURRENT", ".sst", ""}) {
    ChunkBuilder chunk({}, "");
    chunk.Add({Family::kMeta, name, "bytes"});
    EXPECT_TRUE(absl::IsInvalidArgument(sink->Add(chunk.Finish("next"))));
  }
  EXPECT_TRUE(target.List("keys").value().empty());
}

TEST_F(FileTransferTest, RefusesInvalidPositions) {
  for (const size_t size : {1u, 8u, 9u}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        snapshot_->Read(std::string(size, 'x')).status()));
  }
}

}  // namespace
}  // namespace jaco::kv
