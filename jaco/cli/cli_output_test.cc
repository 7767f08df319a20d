#include "jaco/cli/cli_output.h"

#include "gtest/gtest.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

constexpr absl::string_view kJson =
    R"({"initialized":true,"leader":"true","nodes":[{"a":1,"b":null}],)"
    R"("none":[],"nothing":{},"raft_index":18446744073709551615})";

TEST(CliOutputTest, Json) {
  EXPECT_EQ(FormatJson(kJson), R"({
  "initialized": true,
  "leader": "true",
  "nodes": [
    {
      "a": 1,
      "b": null
    }
  ],
  "none": [],
  "nothing": {},
  "raft_index": 18446744073709551615
}
)");
}

TEST(CliOutputTest, WhatATerminalWouldObeyIsEscaped) {
  EXPECT_EQ(EscapeControls("\"a\x7f\xc2\x9b\xc2\xa0\xc3\x9b\xc2\""),
            "\"a\\u007f\\u009b\xc2\xa0\xc3\x9b\xc2\"");
  EXPECT_EQ(FormatJson("\"\x7f\""), "\"\\u007f\"\n");
}

TEST(CliOutputTest, Yaml) {
  EXPECT_EQ(FormatYaml(kJson), R"(initialized: true
leader: "true"
nodes:
  - a: 1
    b: ~
none: []
nothing: {}
raft_index: 18446744073709551615
)");
}

TEST(CliOutputTest, Errors) {
  EXPECT_EQ(FormatError("no_leader", "x"), "Error: no_leader: x\n");
  EXPECT_EQ(FormatError("", "x"), "Error: x\n");
  EXPECT_EQ(FormatError("join_token_expired", "the join token has expired"),
            "Error: join_token_expired: the join token has expired\n"
            "Next: run `jaco node issue-join-token` on a member to get a new "
            "token\n");
  // It says so itself.
  EXPECT_EQ(FormatError("cluster_uninitialized", "run `jaco cluster init`"),
            "Error: cluster_uninitialized: run `jaco cluster init`\n");
  EXPECT_EQ(FormatUsageError("x", "Did you mean y?\n"),
            "Error: validation_failed: x\nDid you mean y?\n"
            "Run with --help for more information.\n");
}

TEST(CliOutputTest, Parts) {
  EXPECT_EQ(*PickNodes(kJson), R"({"nodes":[{"a":1,"b":null}]})");
  EXPECT_EQ(*PickMembers(R"({"Members":[],"ServerDC":"dc1"})"), "[]");
  for (const char* bad : {"", "[]", "{}", R"({"nodes":1,"Members":{}})"}) {
    EXPECT_FALSE(PickNodes(bad).ok()) << bad;
    EXPECT_FALSE(PickMembers(bad).ok()) << bad;
  }
}

}  // namespace
}  // namespace jaco::cmd
