#include "jaco/jobs/exec/exec_spec.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace jaco::jobs {
namespace {

constexpr std::pair<const char*, std::vector<std::string> ExecSpec::*>
    kListOptions[] = {{"word", &ExecSpec::words},
                      {"variable", &ExecSpec::variables}};
constexpr std::pair<const char*, std::string ExecSpec::*> kTextOptions[] = {
    {"user", &ExecSpec::user},
    {"directory", &ExecSpec::directory},
    {"copy", &ExecSpec::copy},
    {"path", &ExecSpec::path},
    {"name", &ExecSpec::name}};
constexpr std::pair<const char*, bool ExecSpec::*> kFlagOptions[] = {
    {"detach", &ExecSpec::detach},
    {"keeps_owners", &ExecSpec::keeps_owners},
    {"follows_link", &ExecSpec::follows_link}};

bool AddForwardedPort(const std::string& text,
                      std::vector<ForwardedPort>& ports) {
  const std::vector<std::string> parts = absl::StrSplit(text, ' ');
  uint32_t inner = 0, on_node = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[0], &inner) ||
      !absl::SimpleAtoi(parts[1], &on_node) || inner > UINT16_MAX ||
      on_node > UINT16_MAX || ports.size() == kForwardedPortsMax)
    return false;
  ports.push_back(
      {static_cast<uint16_t>(inner), static_cast<uint16_t>(on_node), parts[2]});
  return true;
}

}  // namespace

bool ExecSpec::SetOption(absl::string_view option) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(option, absl::MaxSplits('=', 1));
  for (const auto& [key, member] : kListOptions) {
    if (parts.first != key) continue;
    (this->*member).push_back(parts.second);
    return true;
  }
  for (const auto& [key, member] : kTextOptions) {
    if (parts.first != key) continue;
    this->*member = parts.second;
    return true;
  }
  for (const auto& [key, member] : kFlagOptions) {
    if (option != key) continue;
    this->*member = true;
    return true;
  }
  return parts.first == "port" && AddForwardedPort(parts.second, ports);
}

std::vector<std::string> ExecSpec::Options() const {
  std::vector<std::string> options;
  for (const auto& [key, member] : kListOptions) {
    for (const std::string& value : this->*member)
      options.push_back(absl::StrCat(key, "=", value));
  }
  for (const auto& [key, member] : kTextOptions) {
    if (!(this->*member).empty())
      options.push_back(absl::StrCat(key, "=", this->*member));
  }
  for (const auto& [key, member] : kFlagOptions) {
    if (this->*member) options.emplace_back(key);
  }
  for (const ForwardedPort& port : ports) {
    options.push_back(absl::StrCat("port=", port.inner, " ", port.on_node, " ",
                                   port.node_address));
  }
  return options;
}

}  // namespace jaco::jobs
