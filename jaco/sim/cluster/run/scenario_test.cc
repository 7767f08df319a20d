#include "jaco/sim/scenario.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/option_fields.h"
#include "jaco/sim/scenario.pb.h"

namespace jaco::sim {
namespace {

std::string ErrorOf(absl::string_view text) {
  const auto scenario = ParseScenario(text);
  return scenario.ok() ? "" : std::string(scenario.status().message());
}

Scenario DrawOne(uint64_t seed) {
  const ClusterSubject subject;
  return subject.Draw(seed, subject.DrawOptions(seed));
}

TEST(ScenarioTest, AFileSaysAllThatASeedDoes) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    const Scenario drawn = DrawOne(seed);
    const std::string text = ScenarioText(drawn);
    const auto read = ParseScenario(text);
    ASSERT_TRUE(read.ok()) << seed << ": " << read.status();
    EXPECT_EQ(read->seed, seed);
    EXPECT_EQ(Describe(read->options), Describe(drawn.options));
    EXPECT_EQ(read->faults, drawn.faults);
    EXPECT_EQ(read->operations, drawn.operations);
    EXPECT_EQ(ScenarioText(*read), text);
  }
}

TEST(ScenarioTest, AFileRunsAsItsSeed) {
  const ClusterSubject subject;
  for (const bool keys : {false, true}) {
    for (uint64_t seed = 1; seed <= 4; ++seed) {
      SwarmOptions options = subject.DrawOptions(seed);
      options.keys = keys;
      if (seed == 4) MakeWalk(seed, options);
      const Scenario drawn = subject.Draw(seed, options);
      const auto read = ParseScenario(ScenarioText(drawn));
      ASSERT_TRUE(read.ok()) << read.status();
      EXPECT_EQ(subject.Run(*read, nullptr).hash,
                subject.Run(drawn, nullptr).hash)
          << seed;
    }
  }
}

// scenario.proto and OptionFields() list the options separately and must agree.
TEST(ScenarioTest, TheFileHasAllOptions) {
  const auto* options = file::Options::descriptor();
  for (const OptionField& field : OptionFields()) {
    EXPECT_NE(options->FindFieldByName(std::string(field.name)), nullptr)
        << field.name;
    EXPECT_GE(field.calm, field.min) << field.name;
    EXPECT_LE(field.calm, field.max) << field.name;
    const int64_t first = field.get(SwarmOptions());
    EXPECT_GE(first, field.min) << field.name;
    EXPECT_LE(first, field.max) << field.name;
  }
  EXPECT_EQ(static_cast<size_t>(options->field_count()),
            OptionFields().size() + 1);  // Plus `rate`.
}

TEST(ScenarioTest, ErrorsNameTheirPlace) {
  EXPECT_EQ(ErrorOf("seed: 7\noptions { servers: 12 }"),
            "options: servers: 12 is not in the range 1 to 9");
  EXPECT_EQ(ErrorOf("options { servers: 5 spares: 5 }"),
            "options: servers plus spares must not exceed 9");
  EXPECT_EQ(ErrorOf("fault { at_us: 5 kind: \"crahs\" }"),
            "fault at 5 us: unknown fault \"crahs\"; valid faults: " +
                FaultKindNames());
  EXPECT_EQ(ErrorOf("fault { at_us: 5 kind: \"crash\" node: 4 }"),
            "fault at 5 us: there are only 3 nodes");
  EXPECT_EQ(ErrorOf("fault { at_us: -5 kind: \"crash\" }"),
            "fault at -5 us: a time is negative or too long");
  EXPECT_EQ(ErrorOf("operation { at_us: 5 }"),
            "operation at 5 us: the field \"what\" is missing");
  EXPECT_EQ(ErrorOf("operation { at_us: 5 what: \"put\" client: 1000 }"),
            "operation at 5 us: the client number must not exceed 999");
  EXPECT_EQ(ErrorOf("seed: 7\nsede: 7"),
            "line 2, column 5: Message type \"jaco.sim.file.Scenario\" has no "
            "field named \"sede\".");
}

TEST(ScenarioTest, ReportsUnknownOperation) {
  Scenario scenario;
  scenario.operations.push_back({Instant() + Microseconds(5), "pay", 0, 0});
  const std::string message(ClusterSubject().Check(scenario).message());
  EXPECT_THAT(
      message,
      ::testing::StartsWith(
          "operation at 5 us: unknown operation \"pay\"; valid operations: "
          "issue "
          "revoke list backup show put get delete swap transaction compact "
          "lease lock watch job-run "));
  for (const char* name : {" task-kill ", " var-events ", " bulk-write ",
                           " api-probe ", " drill-"}) {
    EXPECT_THAT(message, ::testing::HasSubstr(name));
  }
}

}  // namespace
}  // namespace jaco::sim
