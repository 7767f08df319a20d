#include "jaco/net/filter/filter.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::net {
namespace {

using ::testing::HasSubstr;

std::string Verdict(const std::string& text) {
  RowFilter filter(text);
  const std::string selected = filter.Select(
      R"({"Name":"web","N":-5,"Stop":false,"Nil":null,"Tags":["a","b"],)"
      R"("Meta":{"a.b":"1","c/d":"1"},"Groups":[{"N":1},{"N":2}],"note":""})");
  if (!filter.status().ok()) return std::string(filter.status().message());
  return selected.empty() ? "no" : "yes";
}

TEST(RowFilterTest, EvaluatesEveryOperator) {
  for (const std::string text : {"Name==web",
                                 R"(Name == "w\x65b")",
                                 "Name != `we`",
                                 "N == -5",
                                 "Stop == false",
                                 "e in Name",
                                 "Tags contains a",
                                 "c not in Tags",
                                 "`a.b` in Meta",
                                 R"(Meta["a.b"] == 1)",
                                 R"("/Meta/c~1d" == 1)",
                                 "Groups.1.N == 2",
                                 "Name matches `^w.b$`",
                                 "Name not matches x",
                                 "Nil is nil",
                                 "Meta is not nil",
                                 "Tags is not empty",
                                 "note is empty",
                                 "Meta.x != ``",
                                 "Nil.x is empty",
                                 "NodeID == ``",
                                 "N == -5 or N == 1 and N == 2",
                                 "not N == -5 or N == -5",
                                 "any Groups as g { g.N == 2 }",
                                 "not all Groups as g { g.N == 2 }",
                                 "all Nil as g { g == 1 }",
                                 "any Tags as i, t { i == 1 and t == b }",
                                 "any Meta as k { k == a.b }",
                                 "all Meta as _, v { v == 1 }"}) {
    EXPECT_EQ(Verdict(text), "yes") << text;
    EXPECT_EQ(Verdict(absl::StrCat("not (", text, ")")), "no") << text;
  }
}

TEST(RowFilterTest, ReportsMistakes) {
  for (const char* text : {" ", "Name", "Name ==", "N > 1", "(N == 1",
                           "N == 1 N", "1 == N", "Name == \"a", "Meta[a] == 1",
                           "Name matches `(`", "any Tags { N == 1 }", "N is"}) {
    EXPECT_THAT(Verdict(text), HasSubstr("failed to read filter")) << text;
  }
  for (const char* text :
       {"name == web", "not name == web", "N == x", "Tags == a", "N matches a",
        "1 in N", "N is empty", "all N as n { n == 1 }"}) {
    EXPECT_THAT(Verdict(text), HasSubstr("cannot filter by")) << text;
  }
}

TEST(RowFilterTest, LimitsItsWork) {
  EXPECT_THAT(Verdict(std::string(5000, 'a')), HasSubstr("4096 bytes"));
  EXPECT_THAT(Verdict(std::string(4000, '(')), HasSubstr("32 nested"));
  std::string text = "N == 1";
  for (int i = 0; i < 30; ++i)
    text = absl::StrCat("any Tags as t {", text, "}");
  EXPECT_THAT(Verdict(text), HasSubstr("too much work"));
}

TEST(RowFilterTest, SelectsAmongSeveralObjects) {
  EXPECT_EQ(RowFilter("N != 2").Select(R"({"N":1},{"N":2},{"N":3})"),
            R"({"N":1},{"N":3})");
}

}  // namespace
}  // namespace jaco::net
