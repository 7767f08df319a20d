// The table of all jacod settings. The configuration parser, its suggestions,
// jacod's flags, packaging/jacod.yaml and the table in
// docs/manual/reference/settings.md are all derived from it.

#ifndef JACO_APP_CONFIG_SETTINGS_H_
#define JACO_APP_CONFIG_SETTINGS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/app/config/config.h"

namespace jaco::cmd {

struct Setting {
  absl::string_view key;
  // Validates one value and stores it in `config`. Returns validation_failed
  // with a message that does not include the key. For a list, it is called once
  // for each item.
  absl::Status (*parse)(const std::string& value, Config* config);
  bool list = false;
  // Whether the value is a path. A path from a flag or environment variable may
  // be relative.
  bool path = false;
  absl::string_view variable = "";  // The environment variable, if any.
  absl::string_view flag = "";      // The jacod flag, if any.
  // The default, in Markdown. A literal value is in backquotes; a description
  // is not.
  absl::string_view fallback = "none";
  // The value shown in packaging/jacod.yaml if the default is not a literal
  // value. If this is also empty, that file omits the key.
  absl::string_view example = "";
  // The description, in Markdown, without a final period. Its first sentence
  // summarizes the setting and is used as the help of the flag.
  absl::string_view help;
};

absl::Span<const Setting> Settings();

// Returns the setting for `key`, or nullptr if there is none.
const Setting* FindSetting(absl::string_view key);

std::vector<std::string> SettingKeys();

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_H_
