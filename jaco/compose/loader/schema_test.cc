#include "jaco/compose/loader/schema.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/cli/testing/manual_page_test.h"

namespace jaco::compose {
namespace {

// Returns a Markdown table row for each record in `type`, which is at `path`.
std::string KeyRows(const std::string& path, const Type& type) {
  if (type.kind == Type::kList) return KeyRows(path, *type.item);
  if (type.kind == Type::kMap) return KeyRows(path + ".*", *type.item);
  if (type.kind != Type::kRecord) return "";
  std::set<absl::string_view> keys;
  for (const Field& field : type.fields) {
    for (const absl::string_view key : absl::StrSplit(field.keys, ' ')) {
      keys.insert(key);
    }
  }
  const std::string place = path.empty() ? "The top level" : "`" + path + "`";
  std::string rows =
      absl::StrCat("| ", place, " | `", absl::StrJoin(keys, "`, `"), "` |\n");
  const std::string prefix = path.empty() ? "" : path + ".";
  for (const absl::string_view key : keys) {
    rows += KeyRows(absl::StrCat(prefix, key), *type.Of(key));
  }
  return rows;
}

TEST(SchemaTest, TheManualListsEveryKey) {
  const std::string table =
      "| Place | Keys |\n|---|---|\n" + KeyRows("", ProjectType());
  cmd::CompareTable("docs/manual/reference/compose-keys.md", table);
}

}  // namespace
}  // namespace jaco::compose
