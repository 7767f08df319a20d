#include "jaco/variables/variable_json.h"

#include "gtest/gtest.h"

namespace jaco::net {
namespace {

// Routes check access to the request's namespace even if decoding fails.
TEST(VariableJsonTest, OnlyAValidNamespaceReplacesTheDefault) {
  server::VariableRequest request;
  request.verb = server::VariableRequest::Verb::kPut;
  request.path = "a";
  request.name_space = "default";
  EXPECT_FALSE(DecodeVariableRequest(R"({"Items":{"a":"b"},"Namespace":"x.y"})",
                                     &request)
                   .ok());
  EXPECT_EQ(request.name_space, "default");
  EXPECT_TRUE(
      DecodeVariableRequest(R"({"Items":{"a":"b"},"Namespace":"x"})", &request)
          .ok());
  EXPECT_EQ(request.name_space, "x");
}

}  // namespace
}  // namespace jaco::net
