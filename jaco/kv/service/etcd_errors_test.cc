#include "jaco/kv/service/etcd_errors.h"

#include <map>
#include <optional>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/error_cause.h"

namespace jaco::server {
namespace {

using etcd::Error;

TEST(EtcdErrorsTest, ConvertsEveryCode) {
  const std::map<ErrorCode, Error> counterparts = {
      {ErrorCode::kClusterUninitialized, Error::kStopped},
      {ErrorCode::kConfigMismatch, Error::kNotCapable},
      {ErrorCode::kDiskFull, Error::kUnhealthyCluster},
      {ErrorCode::kNodeAlreadyMember, Error::kPeerUrlsExist},
      {ErrorCode::kNodeNotFound, Error::kMemberNotFound},
      {ErrorCode::kNoLeader, Error::kNoLeader},
      {ErrorCode::kNotAMember, Error::kStopped},
      {ErrorCode::kPermissionDenied, Error::kPermissionDenied},
      {ErrorCode::kQuorumLost, Error::kNoLeader},
      {ErrorCode::kRateLimited, Error::kTooManyRequests},
      {ErrorCode::kTimeout, Error::kTimeout},
      {ErrorCode::kTooLarge, Error::kRequestTooLarge},
  };
  for (int i = 0; i <= static_cast<int>(ErrorCode::kInternal); ++i) {
    const auto code = static_cast<ErrorCode>(i);
    SCOPED_TRACE(ErrorCodeName(code));
    const absl::Status cause = MakeError(code, "why");
    const bool is_known = counterparts.contains(code);
    const absl::Status expected = etcd::MakeError(
        is_known ? counterparts.at(code) : Error::kStopped, cause);
    EXPECT_EQ(EtcdErrorOrStopped(cause), expected);
    EXPECT_EQ(EtcdErrorOf(cause),
              is_known ? expected : absl::Status(cause.code(), "why"));
  }
  EXPECT_TRUE(EtcdErrorOf(absl::OkStatus()).ok());
  EXPECT_TRUE(EtcdErrorOrStopped(absl::OkStatus()).ok());
}

TEST(EtcdErrorsTest, ErrorsReportUnknownWriteOutcome) {
  for (const ErrorCode code : {ErrorCode::kTimeout, ErrorCode::kDiskFull,
                               ErrorCode::kNoLeader, ErrorCode::kNotAMember}) {
    const absl::Status error = EtcdErrorOrStopped(MakeError(code, "why"));
    EXPECT_TRUE(absl::IsUnavailable(error)) << error;
    EXPECT_EQ(CodeOf(etcd::CauseOf(error)), code);
    EXPECT_EQ(etcd::CauseOf(error).message(), "why");
  }
  EXPECT_EQ(
      etcd::ErrorOf(EtcdErrorOrStopped(MakeError(ErrorCode::kRateLimited, ""))),
      Error::kTooManyRequests);
  const absl::Status compacted = etcd::MakeError(Error::kCompacted);
  EXPECT_EQ(EtcdErrorOrStopped(compacted), compacted);
}

TEST(EtcdErrorsTest, RecognizesTheLeadersRejectionByItsText) {
  EXPECT_EQ(EtcdErrorOf(MakeError(ErrorCode::kDiskFull,
                                  etcd::ErrorText(Error::kNoSpace))),
            etcd::MakeError(Error::kNoSpace));
}

TEST(EtcdErrorsTest, DoesNotBlameTheClientForAnUnreadableFile) {
  const absl::Status failure = absl::PermissionDeniedError("open keys/LOCK");
  EXPECT_EQ(etcd::ErrorOf(EtcdErrorOrStopped(failure)), Error::kStopped);
}

}  // namespace
}  // namespace jaco::server
