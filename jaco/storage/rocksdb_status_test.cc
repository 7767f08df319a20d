#include "jaco/storage/rocksdb_status.h"

#include <rocksdb/io_status.h>
#include <rocksdb/status.h>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/storage/damage.h"

namespace jaco::storage {
namespace {

using rocksdb::Status;

TEST(RocksDbStatusTest, ErrorsKeepTheirCodes) {
  EXPECT_TRUE(FromRocksDb(ToRocksDb(absl::OkStatus()), "rows").ok());
  for (const auto code :
       {absl::StatusCode::kResourceExhausted, absl::StatusCode::kDataLoss,
        absl::StatusCode::kFailedPrecondition, absl::StatusCode::kInternal}) {
    const Status inside = ToRocksDb(absl::Status(code, "write 7.sst: why"));
    const absl::Status error = FromRocksDb(inside, "rows");
    EXPECT_EQ(error, absl::Status(code, "rows: IO error: write 7.sst: why"));
    EXPECT_FALSE(IsDamage(error));
  }
}

// RocksDB wraps errors like this when it fails to get a file's size at startup.
TEST(RocksDbStatusTest, ErrorsWithinOthersKeepTheirCodes) {
  const Status inside = ToRocksDb(absl::ResourceExhaustedError("no room"));
  const Status outside = Status::Corruption(
      absl::StrCat("Can't access /7.sst: ", inside.ToString()));
  EXPECT_EQ(FromRocksDb(outside, "rows"),
            absl::ResourceExhaustedError(
                "rows: Corruption: Can't access /7.sst: IO error: no room"));
}

TEST(RocksDbStatusTest, RocksDbCorruptionIsDataLoss) {
  EXPECT_TRUE(IsDamage(FromRocksDb(Status::Corruption("checksum"), "rows")));
  EXPECT_EQ(FromRocksDb(Status::Busy("so"), "rows").code(),
            absl::StatusCode::kInternal);
}

TEST(RocksDbStatusTest, NotFoundIsWhatRocksDbAsksFor) {
  EXPECT_TRUE(ToRocksDb(absl::NotFoundError("7.sst")).IsPathNotFound());
}

}  // namespace
}  // namespace jaco::storage
