// jacod's settings as the manual describes them, independently of their parser.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTING_TABLE_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTING_TABLE_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/app/app.h"
#include "jaco/app/config/config.h"

namespace jaco::sim {

// Values are compared as text. Lists are joined with commas, booleans are 0 or
// 1, and durations are milliseconds.
struct SettingRow {
  absl::string_view key;
  // Spellings, separated by `|`. "A>B" means the value B, and "!A" is invalid.
  // "#MIN MAX" stands for the numbers in that range.
  absl::string_view samples;
  absl::string_view fallback;
  bool is_list = false;
  std::string value;  // What the server or its agent would use.
};

// Returns all settings, with related ones next to each other.
std::vector<SettingRow> SettingRows(const cmd::Config& config,
                                    const app::Settings& settings);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTING_TABLE_H_
