#include "jaco/kv/etcd/operator_service.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/kv/etcd/testing/etcd_world.h"
#include "jaco/kv/proto/error_cause.h"

namespace jaco::server {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class OperatorServiceTest : public ::testing::Test {
 protected:
  absl::StatusOr<std::string> Ask(absl::string_view path,
                                  absl::string_view request) {
    absl::StatusOr<std::string> answer = absl::UnknownError("none");
    calls_->Ask({}, path, request,
                [&answer](absl::StatusOr<std::string> given) {
                  answer = std::move(given);
                });
    world_.Advance(Milliseconds(1));
    return answer;
  }
  std::string Read(net::BodyStream& stream) {
    std::string text = stream.Next([] {}).value_or("the end");
    if (!text.empty()) return text;
    world_.Advance(Milliseconds(1));
    return stream.Next([] {}).value_or("the end");
  }

  testing::EtcdWorld world_;
  std::optional<EtcdOperatorCalls> calls_{std::in_place, world_.context()};
};

TEST_F(OperatorServiceTest, AnswersInJson) {
  EXPECT_THAT(*Ask("/v3/kv/put", R"({"key": "aw==", "value": "dg=="})"),
              HasSubstr(R"("revision":"2")"));
  EXPECT_THAT(*Ask("/v3/kv/range", R"({"key": "aw=="})"),
              HasSubstr(R"("value":"dg==")"));
  EXPECT_THAT(*Ask("/v3/lease/keepalive", R"({"ID": 5})"),
              HasSubstr(R"("ID":"5")"));
}

TEST_F(OperatorServiceTest, ErrorsUseJacoCodes) {
  const absl::Status lease =
      Ask("/v3/kv/put", R"({"key": "aw==", "lease": 5})").status();
  EXPECT_EQ(CodeOf(lease), ErrorCode::kNotFound);
  EXPECT_EQ(lease.message(), "requested lease not found");
  EXPECT_EQ(CodeOf(Ask("/v3/kv/range", "{").status()), ErrorCode::kParseFailed);
}

TEST_F(OperatorServiceTest, ErrorsOfTheServerStayAsTheyAre) {
  for (const ErrorCode code :
       {ErrorCode::kDiskFull, ErrorCode::kNotAMember, ErrorCode::kTimeout,
        ErrorCode::kQuorumLost, ErrorCode::kPermissionDenied}) {
    world_.keys().FailWith(
        etcd::MakeError(etcd::Error::kStopped, MakeError(code, "it is so")));
    const absl::Status status =
        Ask("/v3/kv/put", R"({"key": "aw=="})").status();
    EXPECT_EQ(CodeOf(status), code);
    EXPECT_EQ(status.message(), "it is so");
  }
}

TEST_F(OperatorServiceTest, AWriteWhoseServerLeavesHasAnUnknownOutcome) {
  world_.keys().SetSilent(true);
  absl::Status status = absl::UnknownError("none");
  calls_->Ask({}, "/v3/kv/put", R"({"key": "aw=="})",
              [&status](const absl::StatusOr<std::string>& response) {
                status = response.status();
              });
  world_.cluster().Leave();
  world_.Advance(Seconds(1));
  EXPECT_EQ(world_.keys().writes(), 1);
  EXPECT_EQ(CodeOf(status), ErrorCode::kTimeout);
}

TEST_F(OperatorServiceTest, ReadersMayHaveTransactionsThatRead) {
  const auto ask = [this](absl::string_view request) {
    absl::Status status = absl::UnknownError("none");
    calls_->Ask({.read_only = true}, "/v3/kv/txn", request,
                [&status](const absl::StatusOr<std::string>& given) {
                  status = given.status();
                });
    world_.Advance(Milliseconds(1));
    return status;
  };
  EXPECT_TRUE(ask(R"({"success": [{"request_range": {"key": "aw=="}}]})").ok());
  EXPECT_EQ(CodeOf(ask(R"({"failure": [{"request_put": {"key": "aw=="}}]})")),
            ErrorCode::kPermissionDenied);
}

TEST_F(OperatorServiceTest, AWatchContinues) {
  const auto stream =
      calls_->Open({}, "/v3/watch", R"({"create_request": {"key": "aw=="}})");
  EXPECT_THAT(Read(*stream), HasSubstr(R"("created":true)"));
  EXPECT_EQ(Read(*stream), "");
  ASSERT_TRUE(Ask("/v3/kv/put", R"({"key": "aw==", "value": "dg=="})").ok());
  EXPECT_THAT(Read(*stream), StartsWith(R"({"result":{)"));
  calls_.reset();
  EXPECT_EQ(Read(*stream), "the end");
}

TEST_F(OperatorServiceTest, AStreamEndsWithItsError) {
  const auto stream = calls_->Open({}, "/v3/watch", "[");
  EXPECT_THAT(Read(*stream), StartsWith(R"({"error":{"code":"parse_failed")"));
  EXPECT_EQ(Read(*stream), "the end");
}

TEST_F(OperatorServiceTest, IgnoresLoweredLimits) {
  EtcdContext context = world_.context();
  context.options = {.request_bytes_max = 1, .txn_operations_max = 1};
  calls_.emplace(context);
  EXPECT_TRUE(Ask("/v3/kv/txn", R"({"success": [
      {"request_put": {"key": "YQ=="}},
      {"request_put": {"key": "Yg=="}}]})")
                  .ok());
}

}  // namespace
}  // namespace jaco::server
