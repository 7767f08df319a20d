#include "jaco/kv/proto/error.h"

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"

namespace jaco::etcd {
namespace {

TEST(EtcdErrorTest, StatusHasCodeAndTextOfTheError) {
  const absl::Status status = MakeError(Error::kLeaseNotFound);
  EXPECT_EQ(static_cast<int>(status.code()), 5);
  EXPECT_EQ(status.message(), "etcdserver: requested lease not found");
  EXPECT_EQ(ErrorOf(status), Error::kLeaseNotFound);
}

TEST(EtcdErrorTest, CodesAreThoseOfGrpc) {
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kWatchCanceled)), 1);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kElectionNoLeader)), 2);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kKeyNotProvided)), 3);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kDeadlineExceeded)), 4);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kPermissionDenied)), 7);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kNoSpace)), 8);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kLeaseExists)), 9);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kCompacted)), 11);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kNoLeader)), 14);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kCorrupt)), 15);
  EXPECT_EQ(static_cast<int>(ErrorStatusCode(Error::kInvalidAuthToken)), 16);
}

TEST(EtcdErrorTest, EveryErrorHasATextOfItsOwn) {
  std::set<std::string> texts;
  const int last = static_cast<int>(Error::kElectionLeaderMissing);
  for (int i = 0; i <= last; ++i) {
    const auto error = static_cast<Error>(i);
    texts.emplace(ErrorText(error));
    EXPECT_EQ(ErrorOf(MakeError(error)), error);
  }
  EXPECT_EQ(texts.size(), static_cast<size_t>(last) + 1);
}

TEST(EtcdErrorTest, OtherStatusesAreNotEtcdErrors) {
  EXPECT_EQ(ErrorOf(absl::OkStatus()), std::nullopt);
  EXPECT_EQ(ErrorOf(absl::DataLossError("etcdserver: corrupt cluster")),
            std::nullopt);
}

}  // namespace
}  // namespace jaco::etcd
