#include "jaco/jobs/file/keys.h"

#include <boost/json/serialize.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/cli/testing/manual_page_test.h"
#include "jaco/jobs/file/json_parts.h"
#include "jaco/jobs/file/testing/reading.h"
#include "jaco/jobs/model/keys/container_keys.h"

namespace jaco::jobs::file {
namespace {

constexpr char kKeysPage[] = "docs/manual/reference/job-keys.md";

bool IsSupportedInHcl(const Key& key) {
  return absl::ascii_islower(key.name[0]) &&
         (key.use == Key::kRead || key.use == Key::kPartly);
}

std::string ValuesOfKey(const Key& key) {
  if (!key.values.empty()) return absl::StrCat("One of: ", key.values);
  if (key.rules.max != UINT64_MAX) {
    return absl::StrCat("From ", key.rules.min, " to ", key.rules.max);
  }
  const std::map<Key::Type, std::string> names = {
      {Key::kText, "String"},
      {Key::kCount, "Number"},
      {Key::kBytes, "Size"},
      {Key::kTime, "Duration"},
      {Key::kBool, "Boolean"},
      {Key::kTexts, "List"},
      {Key::kTextOrTexts, "String or list"},
      {Key::kMap, "Map"},
      {Key::kBlock, "Block"},
      {Key::kBlocks, "Blocks"},
      {Key::kBlocksOrTexts, "Blocks or list"}};
  return names.at(key.type);
}

// Adds the table rows of `block` and of the blocks in it.
void AddBlockRows(const Key& block, std::set<std::string>& rows) {
  std::set<Word> names;
  for (const Key& key : block.keys) {
    if (!IsSupportedInHcl(key)) continue;
    names.insert(key.name);
    AddBlockRows(key, rows);
  }
  if (names.empty() || block.name == "config") return;
  rows.insert(absl::StrCat("| `", block.name, "` | `",
                           absl::StrJoin(names, "`, `"), "` |\n"));
}

TEST(JobKeysTest, TheManualListsEveryContainerKey) {
  std::map<std::string, std::set<Word>> keys;
  for (const Key& key : kContainerKeys) {
    if (IsSupportedInHcl(key)) keys[ValuesOfKey(key)].insert(key.name);
  }
  std::string table = "| Value | Keys of `config` |\n|---|---|\n";
  for (const auto& [values, names] : keys) {
    absl::StrAppend(&table, "| ", values, " | `", absl::StrJoin(names, "`, `"),
                    "` |\n");
  }
  cmd::CompareTable(kKeysPage, table);
}

TEST(JobKeysTest, TheManualListsEveryBlock) {
  std::set<std::string> rows;
  AddBlockRows(JobBlockKey(), rows);
  AddBlockRows(kContainerConfigKey, rows);
  cmd::CompareTable(kKeysPage, "| Block | Supported keys |\n|---|---|\n" +
                                   absl::StrJoin(rows, ""));
}

TEST(JobKeysTest, EachOptionHasItsOwnFieldOfAFittingType) {
  const std::map<Key::Type, std::vector<std::string>> types = {
      {Key::kText, {"string"}},
      {Key::kCount, {"uint32", "uint64"}},
      {Key::kBytes, {"uint64"}},
      {Key::kTime, {"int64"}},
      {Key::kBool, {"bool"}},
      {Key::kTexts, {"string[]"}},
      {Key::kTextOrTexts, {"string[]"}},
      {Key::kMap, {"Pair[]"}}};
  std::set<int> used;
  for (const Key& key : kContainerKeys) {
    if (key.field == 0) continue;
    SCOPED_TRACE(key.name);
    EXPECT_TRUE(used.insert(key.field).second);
    const OptionField& field = *FieldOfOption(key);
    const std::string type = absl::StrCat(
        field.message_type() == Pair::descriptor() ? "Pair" : field.type_name(),
        field.is_repeated() ? "[]" : "");
    EXPECT_THAT(types.at(key.values.empty() ? key.type : Key::kBool),
                ::testing::Contains(type));
  }
}

TEST(JobKeysTest, OptionsKeepTheirOrderInJson) {
  const Job job = JobOf(InDocker(R"(
    hostname = "h"
    pid_mode = "host"
    cap_add = ["chown"]
    oom_score_adj = 5
    shm_size = "1k"
    init = true
    tty = false
    labels = { a = "b" }
    entrypoint = "e"
    image_pull_timeout = "90s")"));
  ASSERT_EQ(job.groups_size(), 1);
  EXPECT_EQ(boost::json::serialize(JsonOfConfig(job.groups(0).tasks(0))),
            R"({"image":"i","image_pull_timeout":"1m30s","entrypoint":["e"],)"
            R"("labels":[{"a":"b"}],"init":true,"shm_size":1024,)"
            R"("oom_score_adj":5,"cap_add":["chown"],"pid_mode":"host",)"
            R"("hostname":"h"})");
}

}  // namespace
}  // namespace jaco::jobs::file
