#include "jaco/cli/cli_arguments.h"

#include "absl/strings/str_join.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

std::string Arranged(std::vector<std::string> arguments) {
  const auto arranged =
      ArrangeArguments(std::move(arguments), {"token", "backup", "compose"});
  return arranged.ok() ? absl::StrJoin(*arranged, " ")
                       : std::string(arranged.status().message());
}

TEST(CliArgumentsTest, TheOutputGoesBehindTheCommand) {
  EXPECT_EQ(Arranged({"-o", "json", "token", "list"}), "token list -o json");
  EXPECT_EQ(Arranged({"-ojson", "token", "list"}), "token list -ojson");
  EXPECT_EQ(Arranged({"--output=json", "--socket", "s", "token", "list"}),
            "--socket s token list --output=json");
  EXPECT_EQ(Arranged({"--socket", "s", "--output", "yaml", "token", "list"}),
            "--socket s token list --output yaml");
  EXPECT_EQ(Arranged({"-o"}), "-o");
  EXPECT_EQ(Arranged({}), "");
}

TEST(CliArgumentsTest, TheRestStaysAsItIs) {
  EXPECT_EQ(Arranged({"token", "list", "-o", "json", "--socket=s"}),
            "token list -o json --socket=s");
  EXPECT_EQ(Arranged({"backup", "-o", "file"}), "backup -o file");
  EXPECT_EQ(Arranged({"tokn", "x"}), "tokn x");
}

TEST(CliArgumentsTest, ProjectOptionsGoBehindTheSubcommand) {
  EXPECT_EQ(Arranged({"compose", "-f", "x.yaml", "logs", "-f"}),
            "compose logs --file x.yaml -f");
  EXPECT_EQ(Arranged({"compose", "-p", "up", "--profile=a", "-fx", "ps", "b"}),
            "compose ps --project-name up --profile=a --file=x b");
  EXPECT_EQ(Arranged({"compose", "--dry-run", "-f", "-", "up"}),
            "compose up --dry-run --file -");
  EXPECT_EQ(Arranged({"compose", "config", "-f", "x"}), "compose config -f x");
  EXPECT_EQ(Arranged({"compose", "--ansi", "never", "--compatibility",
                      "--progress=plain", "-fx", "up", "-d"}),
            "compose up --file=x -d");
  EXPECT_EQ(Arranged({"compose", "--help"}), "compose --help");
  EXPECT_EQ(Arranged({"compose", "-f"}), "compose -f");
}

TEST(CliArgumentsTest, AnOptionNeedsItsValue) {
  EXPECT_EQ(Arranged({"token", "list", "--token=", "--socket", "s"}),
            "--token has no value");
  EXPECT_EQ(Arranged({"token", "--socket=a="}), "token --socket=a=");
  EXPECT_EQ(Arranged({"token", "--", "--token="}), "token -- --token=");
  EXPECT_EQ(Arranged({"compose", "exec", "db", "mysql", "--password="}),
            "compose exec db mysql --password=");
  EXPECT_EQ(Arranged({"compose", "exec", "--user=", "db", "ls"}),
            "--user has no value");
  EXPECT_EQ(Arranged({"compose", "run", "--entrypoint=", "db", "ls"}),
            "compose run --entrypoint  db ls");
}

}  // namespace
}  // namespace jaco::cmd
