#include "jaco/sim/report/run_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "jaco/sim/report/invariants.h"
#include "jaco/sim/report/json_text.h"
#include "jaco/sim/report/text_table.h"

namespace jaco::sim {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(JsonTextTest, CannotEndTheElementThatItIsIn) {
  std::string json;
  AppendJsonString(json, "</script><!-- \"\\\n\x7f&");
  EXPECT_EQ(
      json,
      "\"\\u003c/script\\u003e\\u003c!-- \\\"\\\\\\u000a\\u007f\\u0026\"");
}

TEST(TextTableTest, StoresOnceWhatDiffersInNumbersOnly) {
  TextTable table;
  std::vector<absl::string_view> numbers;
  EXPECT_EQ(table.Add("term=2 prev=1:70", numbers), 0u);
  EXPECT_EQ(table.Add("term=3 prev=2:0", numbers), 0u);
  EXPECT_THAT(numbers, ElementsAre("2", "1", "70", "3", "2", "0"));
  EXPECT_THAT(table.patterns(), ElementsAre("term=\1 prev=\1:\1"));
}

TEST(TextTableTest, LeavesNumbersThatScriptsWouldChange) {
  TextTable table;
  std::vector<absl::string_view> numbers;
  table.Add("0001.log \1 1234567890123456", numbers);
  EXPECT_THAT(numbers, ElementsAre());
  EXPECT_THAT(table.patterns(), ElementsAre("0001.log   1234567890123456"));
}

TEST(InvariantsTest, AreSentences) {
  EXPECT_EQ(InvariantSentence("election_safety"),
            "At most one node leads in a term.");
  EXPECT_EQ(InvariantSentence("somebody's own"), "");
}

RunRecord TwoLines() {
  RunRecord record;
  record.lines.push_back({.event = 4,
                          .at = Instant() + Milliseconds(3),
                          .label = {EventKind::kSend, 1, 2, 60},
                          .frame = 9,
                          .text = "Vote term=2"});
  record.lines.push_back({.event = 6,
                          .at = Instant() + Milliseconds(5),
                          .label = {EventKind::kState, 2},
                          .standing = Standing{.role = "leader",
                                               .term = 2,
                                               .last = 8,
                                               .durable = 7,
                                               .commit = 6,
                                               .applied = 5,
                                               .members = "1 2"}});
  return record;
}

TEST(RunJsonTest, HasLinesAsColumns) {
  const std::string json = RunJson({}, {}, {}, TwoLines());
  EXPECT_THAT(json, HasSubstr("\"event\":[4,2]"));
  EXPECT_THAT(json, HasSubstr("\"micros\":[3000,2000]"));
  EXPECT_THAT(json, HasSubstr("\"frame\":[9,0]"));
  EXPECT_THAT(json, HasSubstr("\"numbers\":[2,1,2]"));
  EXPECT_THAT(json, HasSubstr("\"standings\":[2,2,8,7,6,5,3]"));
  EXPECT_THAT(json, HasSubstr("\"patterns\":[\"Vote term=\\u0001\",\"\","
                              "\"leader\",\"\\u0001 \\u0001\"]"));
}

TEST(RunJsonTest, HasTracksAndEvidence) {
  RunRecord record = TwoLines();
  const Instant at = Instant() + Milliseconds(7);
  record.lines.push_back(
      {.at = at, .label = {EventKind::kInvoke}, .text = "put", .track = "c"});
  RunResult result;
  result.violation = {"lock", "", {{"c", at, at, "late"}}};
  const std::string json = RunJson({}, {}, result, record);
  EXPECT_THAT(json, HasSubstr(R"("track":[0,0,1],"tracks":["","c"])"));
  EXPECT_THAT(json, HasSubstr(R"("evidence":[{"track":"c","from":7000,)"
                              R"("until":7000,"text":"late"}])"));
  EXPECT_THAT(
      json, HasSubstr(R"("history":[{"track":"c","from":7000,"text":"put"}])"));
}

TEST(RunJsonTest, NamesTheViolation) {
  RunResult result;
  EXPECT_THAT(RunJson({}, {}, result, {}), Not(HasSubstr("violation")));
  result.violation = {"lock", "two </script> holders"};
  const std::string json = RunJson({.name = "seed 7"}, {}, result, {});
  EXPECT_THAT(json, HasSubstr("\"name\":\"seed 7\""));
  EXPECT_THAT(json, HasSubstr("\"sentence\":\"A lock has one holder"));
  EXPECT_THAT(json, HasSubstr("two \\u003c/script\\u003e holders"));
}

}  // namespace
}  // namespace jaco::sim
