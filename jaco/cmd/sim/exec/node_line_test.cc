#include "jaco/cmd/sim/exec/node_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

void ExpectLineError(const char* dest, const char* body, const char* error) {
  const auto line = ParseNodeLine(
      absl::StrCat(R"({"dest":")", dest, R"(","body":)", body, "}"));
  EXPECT_THAT(std::string(line.status().message()),
              ::testing::HasSubstr(error));
}

TEST(NodeLineTest, ErrorsNameTheField) {
  ExpectLineError("n1", "", "not a JSON object");
  ExpectLineError("n01", "{}", "\"dest\" must be");
  ExpectLineError("n1", R"({},"now_us":1)", "\"now_us\" must be omitted");
  ExpectLineError("sim", "[]", "\"body\" must be an object");
  ExpectLineError("sim", R"({"type":"x"})", "one of done,");
  ExpectLineError("sim", R"({"type":"set_timer","name":"t","after_us":-1})",
                  "\"after_us\" must be in the range");
  ExpectLineError("sim", R"({"type":"hello_ok"})", "\"workloads\" must be");
  ExpectLineError(
      "sim", R"({"type":"hello_ok","workloads":["kv"],"options":{"crash":{}}})",
      "a fault has this name");
  ExpectLineError("disk", R"({"type":"read","path":"a/b"})", "a file name");
  ExpectLineError("disk", R"({"type":"write","path":"a","data":"!"})",
                  "base64");
  ExpectLineError("c1", R"({"type":"write_ok"})", "\"in_reply_to\" must be");
  ExpectLineError("c1",
                  R"({"type":"poll_ok","in_reply_to":1,"msgs":{"a":[[1]]}})",
                  "pairs");
}

TEST(NodeLineTest, DescriptionsArePrintable) {
  EXPECT_EQ(DescribeNodeLine(R"({"body":{"term":3,"type":"vote"}})"),
            "vote term=3");
  EXPECT_EQ(Excerpt("a\xff\n\x1bxyz", 5), "a? ?x...");
}

}  // namespace
}  // namespace jaco::sim
