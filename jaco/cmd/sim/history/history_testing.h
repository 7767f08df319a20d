// Test helpers that build and check short histories.

#ifndef JACO_CMD_SIM_HISTORY_HISTORY_TESTING_H_
#define JACO_CMD_SIM_HISTORY_HISTORY_TESTING_H_

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cmd/sim/history/history_file.h"

namespace jaco::sim::testing {

inline std::string HistoryOf(const std::vector<std::string>& lines) {
  return absl::StrCat("jaco-history 1\n", absl::StrJoin(lines, "\n"), "\n");
}

// Checks the history. Returns the violated invariant and the offending line
// numbers as "invariant: lines", or an empty string if there is no violation.
inline std::string Verdict(const std::vector<std::string>& lines) {
  const auto history = ParseHistory(HistoryOf(lines));
  if (!history.ok()) return std::string(history.status().message());
  const auto violation = CheckHistory(*history);
  if (!violation.has_value()) return "";
  std::string verdict = absl::StrCat(violation->invariant, ":");
  for (const PastOperation* operation : Offenders(*history, *violation, 10)) {
    absl::StrAppend(&verdict, " ", operation->line);
  }
  return verdict;
}

}  // namespace jaco::sim::testing

#endif  // JACO_CMD_SIM_HISTORY_HISTORY_TESTING_H_
