#include "jaco/storage/block_checksums.h"

#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "gtest/gtest.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/env/file_system.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/rocksdb_options.h"
#include "jaco/storage/rocksdb_table_check.h"

namespace jaco::storage {
namespace {

class BlockChecksumsTest : public ::testing::Test {
 protected:
  static constexpr char kPath[] = "1.sst";

  // Writes a table that has a block for each row, and returns its contents.
  std::string WriteTable(int rows) {
    const RocksDbEnv env(fs_);
    rocksdb::Options options = RepeatableOptions(env.get());
    rocksdb::BlockBasedTableOptions tables = RepeatableTableOptions(0);
    tables.block_size = 1;
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
    rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), options);
    JACO_CHECK(writer.Open(kPath).ok());
    for (int i = 0; i < rows; ++i)
      JACO_CHECK(writer.Put(absl::StrCat(1'000'000 + i), "v").ok());
    JACO_CHECK(writer.Finish().ok());
    return std::string(fs_.Contents(kPath));
  }
  static size_t BlockBytes(const std::string& table) {
    return table.find("1000001") - table.find("1000000");
  }

  sim::SimFileSystem fs_{Prng(1)};
};

TEST_F(BlockChecksumsTest, AReadMayBeginAndEndAnywhere) {
  std::string table = WriteTable(3);
  const auto file = fs_.Open(kPath, env::OpenMode::kRead).value();
  const BlockChecksums checksums(
      ReadPropertiesBlock(*file, table.size()).value());
  const size_t size = BlockBytes(table);
  table.replace(size, size, table.substr(0, size));
  std::string whole = table;
  checksums.InvalidateMismatches(0, absl::MakeSpan(whole));
  ASSERT_NE(whole, table);
  for (size_t split = 0; split <= 3 * size; ++split) {
    std::string first = table.substr(0, split);
    std::string second = table.substr(split);
    checksums.InvalidateMismatches(0, absl::MakeSpan(first));
    checksums.InvalidateMismatches(split, absl::MakeSpan(second));
    EXPECT_TRUE(first + second == whole) << split;
  }
}

TEST_F(BlockChecksumsTest, TheListDoesNotHideACorruptChecksum) {
  const size_t size = BlockBytes(WriteTable(3));
  for (size_t at = size - kBlockTrailerBytes; at < size; ++at) {
    for (int bit = 0; bit < 8; ++bit) {
      fs_.FlipBit(kPath, at, bit);
      EXPECT_PRED1(IsDamage, ScrubTableFile(fs_, kPath)) << at << " " << bit;
      fs_.FlipBit(kPath, at, bit);
    }
  }
}

TEST_F(BlockChecksumsTest, ATableWithTooManyBlocksToListCanBeRead) {
  WriteTable(kTableMetadataBytesMax / 8);
  EXPECT_EQ(ScrubTableFile(fs_, kPath), absl::OkStatus());
}

}  // namespace
}  // namespace jaco::storage
