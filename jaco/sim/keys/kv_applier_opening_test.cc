// Tests how KvApplier opens its store after a crash or on a full disk.

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/store/memory_backend.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

TEST(KvApplierOpeningTest, ChecksAStoreRestoredAfterAnInterruptedReplacement) {
  sim::SimFileSystem fs(Prng(1));
  ASSERT_TRUE(fs.CreateDirectory("/data").ok());
  ASSERT_TRUE(fs.CreateDirectory("/data/keys.old").ok());
  kv::BackendFactory factory = kv::MemoryBackendFactory(8);
  factory.check_before_open = [](env::FileSystem& files,
                                 const std::string& directory, raft::LogIndex) {
    return *files.Exists(directory) ? storage::DamageError("short manifest")
                                    : absl::OkStatus();
  };
  KvApplier applier({"/data"}, factory);
  ApplyBatch batch{.opening = ApplyBatch::Opening::kOpen,
                   .applied_min = raft::LogIndex(5)};
  ASSERT_EQ(applier.Run(fs, batch), absl::OkStatus());
  EXPECT_TRUE(storage::IsDamage(batch.damage));
  EXPECT_FALSE(batch.opened);
}

TEST(KvApplierOpeningTest, RetriesSettingTheStoreAsideAfterAFullDisk) {
  sim::SimFileSystem fs(Prng(1));
  ASSERT_TRUE(fs.CreateDirectory("/data").ok());
  ASSERT_TRUE(fs.CreateDirectory("/data/keys").ok());
  fs.SetObserver(
      [&fs](absl::string_view operation, absl::string_view, uint64_t) {
        if (operation != "Rename") return;
        fs.FailAt(fs.operations(), sim::SimFileSystem::Fault::kNoSpace);
      });
  KvApplier applier({"/data"}, kv::MemoryBackendFactory(8));
  ApplyBatch reset{.opening = ApplyBatch::Opening::kReset, .diverged = true};
  ASSERT_EQ(applier.Run(fs, reset), absl::OkStatus());
  EXPECT_FALSE(reset.has_rows);
  ASSERT_FALSE(*fs.Exists("/data/keys.diverged"));

  fs.SetObserver(nullptr);
  ApplyBatch retry{.opening = ApplyBatch::Opening::kOpen};
  ASSERT_EQ(applier.Run(fs, retry), absl::OkStatus());
  EXPECT_TRUE(retry.opened);
  EXPECT_TRUE(*fs.Exists("/data/keys.diverged"));
}

}  // namespace
}  // namespace jaco::server
