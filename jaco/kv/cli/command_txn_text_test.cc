#include "jaco/kv/cli/command_txn_text.h"

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/kv/proto/gateway_json.h"

namespace jaco::cmd {
namespace {

std::string Read(absl::string_view text) {
  const auto txn =
      ReadTxn(text, [](const std::string& word) -> absl::StatusOr<std::string> {
        return word == "@file" ? "bytes" : word;
      });
  if (!txn.ok()) return std::string(txn.status().message());
  std::string json;
  etcd::AppendGatewayJson(*txn, &json);
  return json;
}

TEST(TxnTextTest, ThreeParts) {
  EXPECT_EQ(Read("value(\"a\") = \"b c\"\n"
                 "mod(a) != 7\n"
                 "\n"
                 "put a \"\\x01\" --lease=1f\n"
                 "\n"
                 "get a\n"
                 "del a --prefix\n"),
            R"({"compare":[{"target":"VALUE","key":"YQ==","value":"YiBj"},)"
            R"({"result":"NOT_EQUAL","target":"MOD","key":"YQ==",)"
            R"("mod_revision":"7"}],)"
            R"("success":[{"request_put":{"key":"YQ==","value":"AQ==",)"
            R"("lease":"31"}}],)"
            R"("failure":[{"request_range":{"key":"YQ=="}},)"
            R"({"request_delete_range":{"key":"YQ==","range_end":"Yg=="}}]})");
}

TEST(TxnTextTest, AnEmptyFirstPartAlwaysHolds) {
  EXPECT_EQ(Read("\nput a b"),
            R"({"success":[{"request_put":{"key":"YQ==","value":"Yg=="}}]})");
}

TEST(TxnTextTest, OptionsAreAsOnTheCommandLine) {
  const std::string leased =
      R"({"success":[{"request_put":{"key":"YQ==","value":"Yg==",)"
      R"("lease":"31"}}]})";
  EXPECT_EQ(Read("\nput a b --lease=1f"), leased);
  EXPECT_EQ(Read("\nput --lease 1f a b"), leased);
  EXPECT_EQ(Read("\nput a --lost"),
            "line 2: \"--lost\" is not a valid option here; put takes --lease. "
            "Put text that "
            "looks like an option in quotes");
  EXPECT_EQ(Read("\nput a \"--lost\""),
            R"({"success":[{"request_put":{"key":"YQ==",)"
            R"("value":"LS1sb3N0"}}]})");
}

TEST(TxnTextTest, ValuesMayBeFiles) {
  EXPECT_EQ(Read("\nput a @file"),
            R"({"success":[{"request_put":{"key":"YQ==",)"
            R"("value":"Ynl0ZXM="}}]})");
  EXPECT_EQ(Read("\nput a '@file'"),
            R"({"success":[{"request_put":{"key":"YQ==",)"
            R"("value":"QGZpbGU="}}]})");
}

TEST(TxnTextTest, RefusesQuotesOfWordProcessors) {
  EXPECT_EQ(Read("value(\"a\") = “b”"),
            "line 1: “ is not a valid quote character, write \"");
  EXPECT_EQ(Read("\nput ‘a’ b"),
            "line 2: ‘ is not a valid quote character, write '");
  EXPECT_EQ(Read("\nput a b’s"), R"({"success":[{"request_put":{"key":"YQ==",)"
                                 R"("value":"YuKAmXM="}}]})");
}

TEST(TxnTextTest, RefusesPartsThatAreEmptyByMistake) {
  EXPECT_EQ(Read("mod(a) = 1\n\n\nput a b").substr(0, 47),
            "line 4: this line follows more than one empty l");
  EXPECT_EQ(Read("\n\nput a b").substr(0, 20), "line 3: this line fo");
  EXPECT_EQ(Read("\n \n"), "the transaction is empty");
  EXPECT_EQ(Read("mod(a) = 1\n\nget a\n\n\n"), Read("mod(a) = 1\n\nget a"));
}

TEST(TxnTextTest, ErrorsNameTheLine) {
  EXPECT_EQ(Read("a = b"),
            "line 1: a condition has the form value(\"KEY\") = \"VALUE\"");
  EXPECT_EQ(Read("mod(a) = b"), "line 1: \"b\" is not a number");
  EXPECT_EQ(Read("\nput a"), "line 2: put takes a key and a value");
  EXPECT_EQ(Read("\nset a b"),
            "line 2: \"set\" is not one of put, get and del");
  EXPECT_EQ(Read("\nget \"a"), "line 2: a quote is not closed");
  EXPECT_EQ(Read("\nget a\n\nget a\n\nget a"),
            "line 6: a transaction has at most three sections");
}

}  // namespace
}  // namespace jaco::cmd
