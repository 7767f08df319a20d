#include "jaco/hcl/hcl_tree.h"

#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::hcl {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using Cases = std::vector<std::pair<std::string, std::string>>;

// Returns the text of the first member of a job, or the error.
std::string FirstMember(const std::string& members) {
  const std::string text = absl::StrCat("job j { ", members, "\n}\n");
  Source source("f", text);
  const std::map<std::string, std::string> none;
  const Value job = ReadHclJob(source, {none, {}, none});
  return source.ok() ? job.items[0].text
                     : std::string(source.status().message());
}

// Returns the result as JSON, or the error.
std::string Evaluate(const std::string& expression) {
  return FirstMember(absl::StrCat("a = jsonencode(", expression, ")"));
}

Cases NomadCases() {
  std::ifstream file("jaco/hcl/testdata/expressions.txt");
  Cases cases;
  std::string expression;
  for (std::string line; std::getline(file, line);) {
    if (absl::StartsWith(line, "=> ")) {
      cases.emplace_back(std::exchange(expression, ""), line.substr(3));
    } else {
      absl::StrAppend(&expression, line, "\n");
    }
  }
  return cases;
}

TEST(HclTreeTest, AgreesWithNomad) {
  const Cases cases = NomadCases();
  ASSERT_GT(cases.size(), 100U);
  for (const auto& [expression, wanted] : cases) {
    const std::string result = Evaluate(expression);
    if (wanted == "error") {
      EXPECT_THAT(result, StartsWith("f:")) << expression;
    } else {
      EXPECT_EQ(result, wanted) << expression;
    }
  }
}

TEST(HclTreeTest, RejectsEveryTruncatedExpression) {
  for (auto [expression, wanted] : NomadCases()) {
    for (; !expression.empty(); expression.pop_back()) {
      const std::string text = "a = [" + expression;
      Source source("f", text);
      ReadHcl(source);
      EXPECT_FALSE(source.ok()) << text;
    }
  }
}

TEST(HclTreeTest, AcceptsMoreThanNomad) {
  EXPECT_EQ(
      Evaluate("[setunion([2, 1])[0], length({a = 1}), lookup({}, 1, null)]"),
      "[1,1,null]");
}

TEST(HclTreeTest, ErrorsGiveLineAndCause) {
  for (const auto& [members, wanted] : Cases{
           {"a = (1 +\n[])", "f:2: expected a number, found a list"},
           {"a = 1 +\n2", "f:1: expected a value, found the end of the line"},
           {"a = upper(1, 2)", "f:1: upper: takes 1 argument, not 2"},
           {"a = keys(1)", "f:1: keys: argument 1 must be a map, not 1"},
           {"a = {b.c = 1}", "f:1: a key with dots needs quotes"},
           {"a = <<E\n\n%{if true}\nE", "f:3: %{if} has no %{endif}"},
           {"a = \"%{endfor}\"", "f:1: unexpected %{endfor}"},
           {"a = \"%{http_code}\"", "f:1: unknown directive \"http_code\""},
           {"a = jsondecode(\"\\n]\")", "f:1: jsondecode: argument:2: invalid"},
           {"dynamic b {}", "f:1: expected dynamic \"TYPE\" with for_each"},
           {"dynamic b {\nlabel = 1\n}", "f:2: unexpected \"label\""},
           {"dynamic b {\nfor_each = 1\ncontent {}\n}", "f:2: expected a list"},
       }) {
    EXPECT_THAT(FirstMember(members), StartsWith(wanted));
  }
}

TEST(HclTreeTest, TryDoesNotHideRefusals) {
  for (const std::string call :
       {"uuidv4()", "bcrypt(1)", "rsadecrypt(1, 2)", "file(1)", "filebase64(1)",
        "fileexists(1)", "fileset(1, 2)", "abspath(1)", "pathexpand(1)",
        "pow(10, 200)", "upper(\"\u0561\")"}) {
    EXPECT_THAT(Evaluate(absl::StrCat("try(", call, ", 1)")),
                StartsWith(absl::StrCat("f:1: ", call.substr(0, call.find('(')),
                                        ": ")));
  }
}

std::string Repeated(const std::string& text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) all += text;
  return all;
}

TEST(HclTreeTest, NullDoesNotConvertOtherValues) {
  Source source("f", "variable v { default = null }\njob j { a = var.v }");
  const std::map<std::string, std::string> given = {{"v", "x"}};
  EXPECT_EQ(Shown(ReadHclJob(source, {given, {}, given}).items.at(0)), "\"x\"");
  EXPECT_EQ(Evaluate(R"(lookup(convert({a = null}, map(string)), "b", "x"))"),
            "\"x\"");
}

TEST(HclTreeTest, TryDoesNotHideLimits) {
  EXPECT_EQ(Evaluate(Repeated("1 + ", 1000) + "0"), "1000");
  const std::string wide = R"(indent(100000, "\n"))";
  for (const auto& [expression, wanted] : Cases{
           {Repeated("!", 50'000), "32 deep"},
           {Repeated("true ? 1 : ", 50'000), "32 deep"},
           {"[]" + Repeated("[*]", 50'000), "32 deep"},
           {absl::StrCat("\"", Repeated("%{if true}", 100), "\""), "32 deep"},
           {Repeated("1e99 * ", 9) + "1", "512 digits"},
           {absl::StrCat("regex_replace(1, \"[", Repeated("\\\\pL", 999),
                         "]\", 1)"),
            "too large"},
           {"indent(1e15, 1)", "8388608 bytes"},
           {"setproduct([for i in range(9) : range(99)]...)", "8388608 bytes"},
           {absl::StrCat("replace(", wide, ", \"\", ", wide, ")"),
            "8388608 bytes"},
           {R"(formatlist("%999999s", range(99)))", "8388608 bytes"},
           {Repeated("[for i in [1, 2, 3] : ", 20) + "i" + Repeated("]", 20),
            "8388608 bytes"},
           {absl::StrCat("regex_replace(", wide, ", \" \", 1)"),
            "1000000 steps"},
           {"[for i in range(999) : pow(i, 0)]", "1000000 steps"},
       }) {
    EXPECT_THAT(Evaluate(absl::StrCat("try(", expression, ", 1)")),
                HasSubstr(wanted))
        << expression.substr(0, 60);
  }
}

}  // namespace
}  // namespace jaco::hcl
