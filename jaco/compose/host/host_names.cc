#include "jaco/compose/host/host_names.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/interpolation.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

constexpr absl::string_view kHostCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";

// Returns true if the word between `before` and `after` looks like a host name.
// `key` is the name of the variable, if any.
bool IsHostPosition(absl::string_view key, absl::string_view before,
                    absl::string_view after) {
  if (before.empty() && after.empty()) {
    const std::string upper = absl::AsciiStrToUpper(key);
    return absl::StrContains(upper, "HOST") ||
           absl::StrContains(upper, "ADDR") || absl::EndsWith(upper, "SERVER");
  }
  if (absl::ConsumePrefix(&after, ":")) {
    const absl::string_view port =
        Take(after, after.find_first_not_of(kHostCharacters));
    // Image tags and the user names in URLs are also followed by a colon.
    return port.size() >= 2 && std::ranges::all_of(port, absl::ascii_isdigit) &&
           !absl::StartsWith(after, "@");
  }
  return !absl::StartsWith(after, "@") &&
         (absl::EndsWith(before, "://") || absl::EndsWith(before, "@") ||
          absl::EndsWithIgnoreCase(before, "host="));
}

void WarnOfHostsIn(const Document& document,
                   const std::map<std::string, const Value*>& services,
                   const Value& value) {
  for (const Value& item : value.items) WarnOfHostsIn(document, services, item);
  const absl::string_view text = value.text;
  for (absl::string_view rest = text; !rest.empty();) {
    Take(rest, rest.find_first_of(kHostCharacters));
    const absl::string_view before = text.substr(0, text.size() - rest.size());
    const std::string word(Take(rest, rest.find_first_not_of(kHostCharacters)));
    if (!services.contains(word) || !IsHostPosition(value.name, before, rest))
      continue;
    document.Warn(value.line, "the service name ", Quoted(word),
                  " does not resolve as a host name; use $${service.", word,
                  "} for its address and port");
  }
}

}  // namespace

void WarnOfHostNames(const Document& document, const Value& project) {
  const auto services = ByName(ItemsAt(project, "services"));
  for (const auto& [name, service] : services) {
    for (const Value& key : service->items) {
      if (IsOneOf(key.name, "command entrypoint environment healthcheck"))
        WarnOfHostsIn(document, services, key);
    }
  }
}

}  // namespace jaco::compose
