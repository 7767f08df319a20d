// Compares generated files with the tables in the code. If $JACO_REWRITE_MANUAL
// is set to the root of a working copy, rewrites the files instead.

#ifndef JACO_CLI_TESTING_MANUAL_PAGE_TEST_H_
#define JACO_CLI_TESTING_MANUAL_PAGE_TEST_H_

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::cmd {

inline void CompareFile(const std::string& path, const std::string& expected) {
  if (const char* const root = std::getenv("JACO_REWRITE_MANUAL")) {
    std::ofstream(absl::StrCat(root, "/", path)) << expected;
    return;
  }
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  EXPECT_EQ(text.str(), expected) << "tools/rewrite-golden writes it again";
}

// Compares `table` with the table in the page `path` that has the same header
// line.
inline void CompareTable(const std::string& path, const std::string& table) {
  const absl::string_view head =
      absl::string_view(table).substr(0, table.find('\n'));
  std::ifstream file(path);
  ASSERT_TRUE(file.is_open()) << path;
  std::string page;
  bool inside = false;
  for (std::string line; std::getline(file, line);) {
    if (line == head) page += table;
    inside = line == head || (inside && absl::StartsWith(line, "|"));
    if (!inside) page += line + "\n";
  }
  ASSERT_THAT(page, testing::HasSubstr(table));
  CompareFile(path, page);
}

}  // namespace jaco::cmd

#endif  // JACO_CLI_TESTING_MANUAL_PAGE_TEST_H_
