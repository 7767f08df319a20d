#include "jaco/kv/proto/error_cause.h"

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"

namespace jaco::etcd {
namespace {

TEST(ErrorCauseTest, KeepsEtcdErrorText) {
  const absl::Status full =
      jaco::MakeError(ErrorCode::kDiskFull, "the disk is full");
  const absl::Status status = MakeError(Error::kUnhealthyCluster, full);
  EXPECT_EQ(ErrorOf(status), Error::kUnhealthyCluster);
  EXPECT_EQ(status.message(), ErrorText(Error::kUnhealthyCluster));
  EXPECT_EQ(CodeOf(CauseOf(status)), ErrorCode::kDiskFull);
  EXPECT_EQ(CauseOf(status).message(), "the disk is full");
  EXPECT_TRUE(CauseOf(MakeError(Error::kUnhealthyCluster)).ok());
}

}  // namespace
}  // namespace jaco::etcd
