// Parsers that store a value in a member of AgentConfig. See Setting::parse.

#ifndef JACO_APP_CONFIG_AGENT_VALUES_H_
#define JACO_APP_CONFIG_AGENT_VALUES_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/base/unicode.h"

namespace jaco::cmd {

inline constexpr int64_t kCapacityMax = 1'000'000'000;

// Returns true if `text` is UTF-8 without control characters.
inline bool IsPlainText(absl::string_view text) {
  while (!text.empty()) {
    const auto c = TakeUtf8(&text);
    if (!c || *c < ' ' || (*c >= 0x7f && *c <= 0xa0)) return false;
  }
  return true;
}

inline absl::Status NotA(absl::string_view value, absl::string_view expected) {
  return InvalidValue(absl::StrCat(QuotedValue(value), " is not ", expected));
}

template <bool AgentConfig::*kField>
absl::Status SetAgentBool(const std::string& value, Config* config) {
  return ParseBool(value, &(config->agent.*kField));
}

template <std::string AgentConfig::*kField>
absl::Status SetAgentPath(const std::string& value, Config* config) {
  return ParsePath(value, &(config->agent.*kField));
}

template <std::string AgentConfig::*kField>
absl::Status SetAgentName(const std::string& value, Config* config) {
  if (ParseNodeName(value, &(config->agent.*kField)).ok()) {
    return absl::OkStatus();
  }
  return InvalidValue(absl::StrCat(QuotedValue(value),
                                   " is not a name: 1 to 128 letters, digits, "
                                   "dashes, dots and underscores"));
}

template <int64_t AgentConfig::*kField>
absl::Status SetCapacity(const std::string& value, Config* config) {
  return ParseNumber(value, 1, kCapacityMax, &(config->agent.*kField));
}

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_AGENT_VALUES_H_
