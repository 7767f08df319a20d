#include "jaco/jobs/images/stored_login.h"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::images {
namespace {

bool IsInRegistry(absl::string_view name, const std::string& registry) {
  name = absl::StripPrefix(absl::StripPrefix(name, "docker://"), "https://");
  const absl::string_view first = name.substr(0, name.find('/'));
  const bool has_host =
      first != name &&
      (first == "localhost" || first.find_first_of(".:") != first.npos);
  if (!has_host || absl::EndsWithIgnoreCase(first, ".docker.io"))
    return registry == "docker.io";
  return absl::EqualsIgnoreCase(first, registry);
}

// Returns the value in a line of the form NAME="JSON string".
std::string LoginValueIn(absl::string_view line) {
  line.remove_prefix(line.find('=') + 1);
  boost::json::error_code error;
  const boost::json::value value =
      boost::json::parse({line.data(), line.size()}, error);
  return value.is_string() ? value.get_string().c_str() : "";
}

}  // namespace

void UseStoredLogin(const std::string& registry,
                    const std::map<std::string, std::string>& items,
                    Target& target) {
  const auto item =
      items.find("jaco_compose_x" + absl::BytesToHexString(registry));
  std::string text;
  if (item == items.end() || !IsInRegistry(target.name(), registry) ||
      !absl::Base64Unescape(item->second, &text))
    return;
  const std::pair<absl::string_view, absl::string_view> lines =
      absl::StrSplit(text, '\n');
  target.set_user(LoginValueIn(lines.first));
  target.set_password(LoginValueIn(lines.second));
}

}  // namespace jaco::images
