// Tests that the memory backend has the same contents after a restart and after
// a snapshot transfer.

#include "jaco/kv/store/memory_backend.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/store/backend.h"
#include "jaco/kv/store/memory_store.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/testing/store_script.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"

namespace jaco::kv {
namespace {

constexpr uint64_t kFlushEntries = 20;
constexpr char kRows[] = "/data/keys";

class MemoryBackendTest : public ::testing::Test {
 protected:
  MemoryBackendTest() {
    EXPECT_TRUE(files_.CreateDirectory("/data").ok());
    EXPECT_TRUE(files_.SyncDirectory("/").ok());
  }
  void Open() {
    kept_.reset();
    ASSERT_TRUE(place_.Settle(files_).ok());
    auto opened = format_.open(files_, place_.rows());
    ASSERT_TRUE(opened.ok()) << opened.status();
    kept_ = *std::move(opened);
  }
  void Step() {
    const auto step = DrawStep(model_, prng_);
    ASSERT_TRUE(kv::Run(step, model_).ok());
    ASSERT_TRUE(kv::Run(step, kept_->rows()).ok());
  }
  absl::Status Flush() {
    Backend::FlushJob job = kept_->BeginFlush();
    EXPECT_FALSE(kept_->WantsFlush());
    return kept_->EndFlush(job(files_));
  }
  void ExpectSame() {
    EXPECT_EQ(*AskForAll(kept_->rows()), *AskForAll(model_));
  }

  // Transfers a snapshot of the store, as another server would receive it.
  void Receive() {
    const std::shared_ptr<KvSnapshot> copy = *kept_->Copy();
    EXPECT_EQ(copy->applied(), model_.applied());
    auto received = format_.receive(files_, place_.received());
    ASSERT_TRUE(received.ok()) << received.status();
    while (!(*received)->done()) {
      const auto chunk = copy->Read((*received)->position());
      ASSERT_TRUE(chunk.ok()) << chunk.status();
      ASSERT_TRUE((*received)->Add(*chunk).ok());
    }
  }

  Prng prng_{3};
  sim::SimFileSystem files_{Prng(4)};
  const StoreDir place_{"/data"};
  const BackendFactory format_ = MemoryBackendFactory(kFlushEntries);
  std::unique_ptr<Backend> kept_;
  MemoryStore model_;
};

TEST_F(MemoryBackendTest, AreFoundAsTheyWereFlushed) {
  Open();
  for (int round = 0; round < 100; ++round) {
    while (!kept_->WantsFlush()) Step();
    ASSERT_TRUE(Flush().ok());
    EXPECT_EQ(kept_->durable(), model_.applied());
    Open();
    ExpectSame();
  }
}

TEST_F(MemoryBackendTest, ContinueWithoutSpace) {
  Open();
  Step();
  files_.SetCapacity(0);
  EXPECT_TRUE(absl::IsResourceExhausted(Flush()));
  EXPECT_EQ(kept_->durable().value(), 0u);
  EXPECT_TRUE(kept_->flushing());
  Step();
  ExpectSame();
}

TEST_F(MemoryBackendTest, TakeThePlaceOfOthers) {
  Open();
  while (!kept_->WantsFlush()) Step();
  Receive();
  for (uint64_t i = 0; i < kFlushEntries; ++i) {
    ASSERT_TRUE(kv::Run(DrawStep(kept_->rows(), prng_), kept_->rows()).ok());
  }
  ASSERT_TRUE(Flush().ok());
  kept_.reset();
  ASSERT_TRUE(place_.Adopt(files_).ok());
  Open();
  ExpectSame();
}

// Simulates a power failure at each file operation in turn.
TEST_F(MemoryBackendTest, AreTheOldOrTheNewOnesAfterACrash) {
  bool old_rows = false;
  bool new_rows = false;
  for (int operation = 1; operation < 30; ++operation) {
    files_.Replace();
    ASSERT_TRUE(files_.CreateDirectory("/data").ok());
    ASSERT_TRUE(files_.SyncDirectory("/").ok());
    model_ = MemoryStore();
    Open();
    while (model_.applied().value() < 5) Step();
    ASSERT_TRUE(Flush().ok());
    const raft::LogIndex before = model_.applied();
    while (!kept_->WantsFlush()) Step();
    Receive();
    kept_.reset();
    files_.FailAt(files_.operations() + operation,
                  sim::SimFileSystem::Fault::kCrash);
    place_.Adopt(files_).IgnoreError();
    files_.FailAt(0, sim::SimFileSystem::Fault::kCrash);
    files_.Crash(prng_);
    Open();
    const raft::LogIndex found = kept_->rows().applied();
    old_rows |= found == before;
    new_rows |= found == model_.applied();
    EXPECT_TRUE(found == before || found == model_.applied()) << found.value();
  }
  EXPECT_TRUE(old_rows && new_rows);
}

TEST_F(MemoryBackendTest, NoticeCorruption) {
  Open();
  Step();
  ASSERT_TRUE(Flush().ok());
  const auto file =
      files_.Open(std::string(kRows) + "/rows", env::OpenMode::kReadWrite);
  ASSERT_TRUE((*file)->WriteAt(1, "?").ok());
  kept_.reset();
  EXPECT_TRUE(storage::IsDamage(format_.open(files_, kRows).status()));
  ASSERT_TRUE(place_.ClearRows(files_).ok());
  Open();
  EXPECT_EQ(kept_->rows().applied().value(), 0u);
}

}  // namespace
}  // namespace jaco::kv
