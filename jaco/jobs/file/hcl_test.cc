#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/jobs/file/testing/reading.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// Returns a job file with `values` on line 2 and `top` after the job, starting
// at line 4.
std::string WithValues(const std::string& values, const std::string& top = "") {
  return InJob("datacenters = " + values) + top;
}

std::string ValuesOf(const std::string& values, const std::string& top = "",
                     const JobVariables& variables = {}) {
  return absl::StrJoin(JobOf(WithValues(values, top), variables).datacenters(),
                       "|");
}

TEST(HclTest, Values) {
  for (const auto& [written, wanted] : Cases{
           {R"(["a\n\t\"\\", "\u00e9\U0001F600"])", "a\n\t\"\\|é😀"},
           {R"(["$${a} %%{b} $$ $$${c} 5%"])", "${a} %{b} $$ $${c} 5%"},
           {"[1.50, 1e3, 007, -2, 25e-3, true]", "1.5|1000|7|-2|0.025|true"},
           {R"(["${"a"}${1.0}-${false}", ("b")])", "a1-false|b"},
           {"[ # a\n\"x\", /* b\n */ \"y\", // c\n]", "x|y"},
           {R"(["# // /*"])", "# // /*"},
           {"[<<E\n  a\\n \"b\"\n  E\n, <<E\nE\n]", "  a\\n \"b\"\n|"},
           {"[<<-E\n    a\n\n      ${1}\n  E\n]", "a\n\n  1\n"},
           {"[<<-E \t\n  a\n  E \n]", "a\n"},
           {"[<<-E\n  a\n${1}\n  E\n]", "  a\n1\n"},
           {R"(concat(["a"], [join("-", ["b", 1])]))", "a|b-1"},
           {R"(["${attr.a-b.c}:${env["X"]}", node.class, "${NOMAD_DC}"])",
            R"(${attr.a-b.c}:${env["X"]}|${node.class}|${NOMAD_DC})"},
       }) {
    EXPECT_EQ(ValuesOf(written), wanted) << written;
  }
}

TEST(HclTest, RefusesByNameAndLine) {
  for (const auto& [written, wanted] : Cases{
           {"[uper(1)]", "f:2: there is no function \"uper\"; did you mean"},
           {"[1,\n2 / 0]", "f:3: division by zero"},
           {"[file(\"a\")]", "f:2: file: file system functions work only"},
           {"[\"${A:-b}\"]", "f:2: expected \"}\", found \":\"; a \"${\" that"},
           {"[30s]", "f:2: \"30s\" is not a number"},
           {"[\"a]", "f:2: the string has no closing quote"},
           {"[\"\\d\"]", "f:2: \"\\d\" is not a valid escape"},
           {"[\"\\ud800\"]", "f:2: "},
           {"[<<E\na", "f:2: the heredoc has no line \"E\""},
           {"[] /* a", "f:2: the comment has no \"*/\""},
           {"[]\ngroup \"g\" {", "f:1: the block \"job\" has no \"}\""},
           {"[] name = 1", "f:2: expected a new line, found \"name\""},
           {"[\"a${[]}\"]", "f:2: expected a string, found a list"},
           {"[meta[var.a]]", "f:2: the key in \"${meta[var.a]}\" must be"},
           {"{a = 1, a = 2}", "f:2: \"a\" is set twice"},
       }) {
    EXPECT_THAT(ErrorOf(WithValues(written)), StartsWith(wanted)) << written;
  }
}

TEST(HclTest, DynamicBlocksEqualWrittenBlocks) {
  EXPECT_EQ(Read(InJob(R"(
    group "first" {}
    dynamic "group" {
      for_each = {b = [], a = ["x", "y"]}
      labels = [group.key]
      content {
        count = length(group.value) + 1
        dynamic "task" {
          for_each = group.value
          iterator = it
          labels = [it.value]
          content { user = "${group.key}${it.key}${task.key}" }
        }
      }
    })")),
            Read(InJob(R"(
    group "first" {}
    group "a" {
      count = 3
      task "x" { user = "a0${task.key}" }
      task "y" { user = "a1${task.key}" }
    }
    group "b" {})")));
}

TEST(HclTest, ExampleInTheManual) {
  const std::string page = BytesOf("docs/manual/reference/hcl.md");
  const size_t start = page.find("variable \"");
  const std::string text = page.substr(start, page.find("```", start) - start);
  EXPECT_EQ(JobOf(text).groups(1).count(), 1);
  EXPECT_EQ(JobOf(text, {.flags = {{"stage", "live"}}}).groups(1).count(), 4);
  EXPECT_EQ(
      ErrorOf(text, {.flags = {{"stage", "x"}}}),
      "f:6: variable \"stage\" is invalid: The stage must be test or live.");
}

TEST(HclTest, OverridesKeepTheKindOfTheDefaultAndTheirText) {
  EXPECT_EQ(ValuesOf("[var.a == 2, var.b]", "variables {\na = 1\nb = 1\n}",
                     {.flags = {{"a", "2"}, {"b", "1.10"}}}),
            "true|1.10");
}

TEST(HclTest, LocalsAreIndependentOfTheirFirstUse) {
  EXPECT_EQ(
      ValuesOf("local.a", "locals {\na = [for x in [1] : local.b]\nb = x\n}"),
      "${x}");
  EXPECT_EQ(
      ErrorOf(WithValues("[]", "locals {\na = can(local.b)\nb = 1 / 0\n}")),
      "f:6: division by zero");
}

TEST(HclTest, TopLevel) {
  EXPECT_EQ(ErrorOf("# nothing\n"), "f:1: the file has no block job \"NAME\"");
  EXPECT_EQ(ErrorOf(InJob("") + InJob("")),
            "f:4: a file can have only one job");
  EXPECT_EQ(ErrorOf("job {}"), "f:1: expected job \"NAME\" { ... }");
  EXPECT_THAT(ErrorOf("local {}"), HasSubstr("did you mean \"locals\"?"));
}

TEST(HclTest, LocalsInAnyOrderWithItems) {
  EXPECT_EQ(ValuesOf(R"([local.a, local.b["d e"], local.b.c.0, local.b.z])", R"(
    locals { a = "${local.b.c[1]}!" }
    locals {
      b = {c = [1, "x"], "d e": 2
           (var.key) = 3}
    }
    variables { key = "z" })"),
            "x!|2|1|3");
}

TEST(HclTest, BadDefinitions) {
  for (const auto& [top, wanted] : Cases{
           {"", "f:2: there is no variable \"name\""},
           {"variables { nmae = 1 }",
            "f:2: there is no variable \"name\"; did you mean \"nmae\"?"},
           {"variables { name = [] }", "f:2: there is no item \"0\" in a list"},
           {"variable name {}", "f:4: the variable \"name\" has no value"},
           {"variable a {}\nvariable a {}", "f:5: \"a\" is defined twice"},
           {"variable a { validation {} }", "f:4: a validation block takes"},
           {"variable a { type = text }", "f:4: the type \"text\" is not"},
           {"variable a { default = var.b }", "f:4: expected a plain value"},
           {"variable a {\ntype = list(bool)\ndefault = [2]\n}",
            "f:6: variable \"a\": 2 is not a valid bool"},
           {"variable a {\ntype = object({b = any})\ndefault = {}\n}",
            "f:6: variable \"a\": \"b\" is missing"},
           {"locals {\na = local.b\nb = local.a\n}",
            "f:5: the local \"a\" depends on itself"},
       }) {
    EXPECT_THAT(ErrorOf(WithValues("[var.name[0]]", top)), StartsWith(wanted));
  }
}

TEST(HclTest, LaterValuesOfVariablesWin) {
  const std::string top = "variables {\na = 0\nb = 0\nc = 0\nd = 0\ne = 0\n}";
  const JobVariables given{
      .from_environment = {{"b", "1"}, {"c", "1"}, {"e", "1"}, {"other", "1"}},
      .files = {{"one", "c = 2\r\nd = 2\r\ne = 2"}, {"two", R"({"d": 3})"}},
      .flags = {{"e", "\"${4}"}}};
  EXPECT_EQ(ValuesOf("[var.a, var.b, var.c, var.d, var.e]", top, given),
            "0|1|2|3|\"${4}");
}

TEST(HclTest, VariablesTakeTheirType) {
  EXPECT_EQ(ValuesOf("var.a", "variable a { type = set(number) }",
                     {.flags = {{"a", R"([10, "9.0", 9])"}}}),
            "9|10");
  const std::string file = WithValues("[]", "variable size { type = number }");
  EXPECT_EQ(ErrorOf(file, {.flags = {{"size", "x"}}}),
            "--var size: variable \"size\": \"x\" is not a valid number");
  EXPECT_EQ(ErrorOf(file, {.files = {{"v", "\nsise = 1"}}}),
            "v:2: the job has no variable \"sise\"; did you mean \"size\"?");
  EXPECT_THAT(ErrorOf(file, {.flags = {{"other", "1"}}}),
              HasSubstr("no variable \"other\""));
}

std::string Chain(const char* step, int length, bool forwards) {
  std::string locals = "l0 = \"abc\"\n";
  for (int i = 1; i <= length; ++i) {
    const std::string line = absl::StrCat(
        "l", i, " = ",
        absl::StrReplaceAll(step, {{"@", absl::StrCat("local.l", i - 1)}}),
        "\n");
    locals.insert(forwards ? locals.size() : 0, line);
  }
  return WithValues("[]", "locals {\n" + locals + "}");
}

TEST(HclTest, Limits) {
  EXPECT_EQ(ErrorOf(Chain("@", 1000, true)), "");
  std::string blocks;
  std::string texts;
  for (int i = 0; i < 50'000; ++i) {
    blocks += "a {";
    texts += "\"${";
  }
  for (const std::string& file :
       {Chain("\"${@}${@}\"", 60, true), Chain("concat([@], [@])", 30, true),
        Chain("join(@, [1, 2, 3])", 60, true), Chain("[@]", 100, true),
        Chain("@", 1000, false), WithValues(std::string(100'000, '[')),
        WithValues(std::string(100'000, '(')), WithValues(texts), blocks}) {
    const absl::Status status = ReadJobFile("f", file).status();
    ASSERT_FALSE(status.ok()) << file.substr(0, 100);
    EXPECT_EQ(CodeOf(status), ErrorCode::kTooLarge) << status;
  }
}

}  // namespace
}  // namespace jaco::jobs
