#include "jaco/cmd/sim/history/key_operation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {
namespace {

using ::testing::HasSubstr;

std::string ErrorOf(const absl::Status& status) {
  return std::string(status.message());
}

TEST(KeyOperationTest, ASinglePutIsATransaction) {
  KeyOperationReader reader;
  KeyOperation operation;
  ASSERT_TRUE(
      reader.ReadRequest("put", R"({"key":"YQ==","value":"MQ=="})", &operation)
          .ok());
  ASSERT_EQ(operation.request.success_size(), 1);
  EXPECT_EQ(operation.request.success(0).request_put().key(), "a");
  ASSERT_TRUE(KeyOperationReader::ReadResponse(
                  "put", R"({"header":{"revision":"2"}})", &operation)
                  .ok());
  EXPECT_EQ(operation.response.header().revision(), 2);
  EXPECT_TRUE(operation.response.succeeded());
  EXPECT_TRUE(operation.response.responses(0).has_response_put());
}

TEST(KeyOperationTest, AValueIsPutOnce) {
  constexpr absl::string_view kPut = R"({"key":"YQ==","value":"MQ=="})";
  KeyOperationReader reader;
  KeyOperation operation;
  EXPECT_TRUE(reader.ReadRequest("put", kPut, &operation).ok());
  EXPECT_THAT(ErrorOf(reader.ReadRequest("put", kPut, &operation)),
              HasSubstr("was put before"));
}

TEST(KeyOperationTest, RejectsUncheckableRequests) {
  struct Case {
    const char* method;
    const char* json;
    const char* error;
  };
  for (const Case& c : std::vector<Case>{
           {"put", "{", "not JSON"},
           {"put", "{}{}", "more than one"},
           {"put", "{}", "invalid key range"},
           {"put", R"({"key":"YQ==","ignore_value":true})", "do not support"},
           {"range", R"({"key":"Yg==","range_end":"YQ=="})",
            "invalid key range"},
           {"range", R"({"key":"YQ==","sort_order":"DESCEND"})",
            "do not support"},
           {"txn", R"({"success":[{}]})", "an empty operation"},
           {"txn", R"({"compare":[{"key":"YQ==","range_end":"Yg=="}]})",
            "compares a range"},
           {"watch", R"({"key":"YQ=="})", "no start_revision"},
           {"watch", R"({"key":"YQ==","start_revision":"1","fragment":true})",
            "do not support"},
       }) {
    KeyOperationReader reader;
    KeyOperation operation;
    EXPECT_THAT(ErrorOf(reader.ReadRequest(c.method, c.json, &operation)),
                HasSubstr(c.error))
        << c.json;
  }
}

TEST(KeyOperationTest, AnswersHaveARevision) {
  KeyOperation operation;
  for (const absl::string_view method : {"txn", "range", "deleterange"}) {
    EXPECT_THAT(
        ErrorOf(KeyOperationReader::ReadResponse(method, "{}", &operation)),
        HasSubstr("no revision"));
  }
  EXPECT_TRUE(KeyOperationReader::ReadResponse("watch", "{}", &operation).ok());
  EXPECT_THAT(ErrorOf(KeyOperationReader::ReadResponse(
                  "watch", R"({"events":[{"kv":{}}]})", &operation)),
              HasSubstr("no revision"));
}

}  // namespace
}  // namespace jaco::sim
