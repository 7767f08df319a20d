// Generates flags, an environment and files for one start of jacod.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTINGS_CASE_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTINGS_CASE_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/app/config/config.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/lifecycle/daemon/sim_config_host.h"

namespace jaco::sim {

struct SettingsCase {
  static constexpr char kKey[] =
      "00112233445566778899aabbccddeeff00112233445566778899AABBCCDDEEFF";

  // Records that jacod must refuse to start if `applies`.
  void RefuseIf(bool applies, absl::string_view mention,
                ErrorCode code = ErrorCode::kValidationFailed) {
    if (applies) refusals.emplace_back(code, mention);
  }
  // Returns the inputs on one line.
  std::string ToString() const;

  // The inputs.
  SimConfigHost host;
  bool is_arm = false;  // Selects the machine that the agent measures.
  cmd::ConfigFlags flags;
  std::map<std::string, std::string> environment;
  std::string path;  // Of the configuration file.
  std::string text;  // Its contents as UTF-8.

  // The operator's intent.
  std::map<std::string, std::string> values;  // As in SettingRow.
  std::set<std::string> keys_in_file;
  size_t warnings = 0;
  // An error must have one of these codes, and mention the text that goes with
  // it.
  std::vector<std::pair<ErrorCode, std::string>> refusals;
};

// Returns a random case. Its refusals do not include conflicts between
// settings.
SettingsCase DrawSettingsCase(Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DAEMON_SETTINGS_CASE_H_
