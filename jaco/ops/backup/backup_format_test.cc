#include "jaco/ops/backup/backup_format.h"

#include <cstddef>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::server {
namespace {

BackupContent ContentWith(std::string state) {
  return {.meta = {.index = 5, .term = 2, .cluster_id = "id"},
          .state = std::move(state),
          .keyring = "keyring"};
}

TEST(BackupFormatTest, HoldsAStateAboveTheArchiveLimit) {
  constexpr size_t kBytes = kArchiveBytesMax + 1;
  PartedArchiveWriter writer;
  std::string archive =
      writer.Add(EncodeBackup(ContentWith(std::string(kBytes, 's'))).value());
  archive += writer.Add("keys");
  archive += writer.Finish();
  EXPECT_EQ(DecodeBackup(archive).value().state.size(), kBytes);
}

TEST(BackupFormatTest, RejectsADamagedLargeArchive) {
  EXPECT_FALSE(IsLargeArchive(*EncodeBackup(ContentWith("state"))));
  std::string archive = *EncodeBackup(ContentWith("state"), 4);
  ASSERT_TRUE(IsLargeArchive(archive));
  EXPECT_EQ(DecodeBackup(archive).value().state, "state");
  EXPECT_EQ(DecodeBackup(archive).value().keyring, "keyring");
  for (size_t size = 0; size < archive.size(); ++size) {
    EXPECT_EQ(CodeOf(DecodeBackup(archive.substr(0, size)).status()),
              ErrorCode::kDataLoss);
  }
  EXPECT_FALSE(DecodeBackup(archive + "x").ok());
  archive.back() = 'x';
  EXPECT_FALSE(DecodeBackup(archive).ok());
}

}  // namespace
}  // namespace jaco::server
