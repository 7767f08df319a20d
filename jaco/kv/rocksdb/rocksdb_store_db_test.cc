#include "jaco/kv/rocksdb/rocksdb_store_db.h"

#include <rocksdb/write_batch.h>

#include <cstddef>
#include <filesystem>
#include <string>

#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/storage/rocksdb_env.h"

namespace jaco::kv {
namespace {

TEST(KvDatabaseTest, DefragmentWaitsForBackgroundCompaction) {
  constexpr int kKeys = 4 * kManyDeletions;
  std::string value(size_t{8} << 10, '\0');
  Prng prng(1);
  for (char& byte : value) byte = static_cast<char>(prng.Next());
  const std::string directory = ::testing::TempDir() + "/defragment";
  std::filesystem::remove_all(directory);
  env::PosixFileSystem fs;
  const auto opened = KvDatabase::Open(
      fs, directory, {.threads = storage::RocksDbThreads::kSystem});
  ASSERT_TRUE(opened.ok());
  KvDatabase& db = **opened;
  auto* const latest = db.handle(Family::kLatest);
  rocksdb::WriteBatch batch;
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_TRUE(batch.Put(latest, std::to_string(i), value).ok());
  }
  ASSERT_TRUE(db.Write(batch).ok() && db.Flush().ok());
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_TRUE(batch.Delete(latest, std::to_string(i)).ok());
  }
  // Flushing this many deletions starts a background compaction.
  ASSERT_TRUE(db.Write(batch).ok() && db.Flush().ok());

  ASSERT_TRUE(db.Defragment().ok());
  EXPECT_LT(db.bytes(), size_t{1} << 20);
}

}  // namespace
}  // namespace jaco::kv
