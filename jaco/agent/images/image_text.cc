#include "jaco/agent/images/image_text.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::agent {
namespace {

constexpr size_t kImageGroupsMax = 64;

absl::Status BadImageName(absl::string_view text, absl::string_view reason) {
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", absl::Utf8SafeCHexEscape(text), "\" names no image: ", reason));
}

bool IsReference(absl::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("._-/:@", c);
  });
}

absl::StatusOr<ImageName> InRegistry(absl::string_view text) {
  // Nomad's podman driver accepts the first prefix, and its docker driver the
  // second.
  const absl::string_view whole =
      absl::StripPrefix(absl::StripPrefix(text, "docker://"), "https://");
  if (whole.empty() || !absl::ascii_isalnum(whole[0]) || !IsReference(whole) ||
      absl::StrContains(whole, ":/")) {
    return BadImageName(text,
                        "write [HOST/]NAME[:TAG], or oci:, oci-archive: or "
                        "docker-archive: and a file");
  }
  const absl::string_view tagged = whole.substr(0, whole.find('@'));
  const absl::string_view digest = whole.substr(tagged.size());
  const absl::string_view name =
      tagged.substr(0, tagged.find(':', tagged.rfind('/') + 1));
  const absl::string_view first = name.substr(0, name.find('/'));
  const bool has_host =
      first != name &&
      (first == "localhost" || first.find_first_of(".:") != first.npos);
  // skopeo rejects a reference with both a tag and a digest.
  return ImageName{
      .transport = "docker",
      .reference = absl::StrCat(digest.empty() ? tagged : name, digest),
      .registry = has_host ? absl::AsciiStrToLower(first) : "docker.io",
      .is_latest = digest.empty() &&
                   (tagged == name || absl::EndsWith(tagged, ":latest"))};
}

// Reads a JSON string into `text`. A missing or null value counts as empty.
bool TakeText(const boost::json::value* value, std::string* text) {
  if (value == nullptr || value->is_null()) return true;
  if (!value->is_string()) return false;
  text->assign(value->get_string().data(), value->get_string().size());
  return true;
}

bool TakeTexts(const boost::json::value* value,
               std::vector<std::string>* texts) {
  if (value == nullptr || value->is_null()) return true;
  if (!value->is_array()) return false;
  for (const boost::json::value& item : value->get_array()) {
    if (!TakeText(&item, &texts->emplace_back())) return false;
  }
  return true;
}

bool TakeKeys(const boost::json::value* value, std::vector<std::string>* keys) {
  if (value == nullptr || value->is_null()) return true;
  if (!value->is_object()) return false;
  for (const auto& item : value->get_object()) {
    keys->emplace_back(item.key().data(), item.key().size());
  }
  return true;
}

// Returns the command of Docker's HEALTHCHECK. The field is not part of OCI, so
// an unknown form does not make the image invalid.
std::vector<std::string> HealthCheckIn(const boost::json::object& config) {
  const boost::json::value* check = config.if_contains("Healthcheck");
  std::vector<std::string> test, command;
  if (check == nullptr || !check->is_object() ||
      !TakeTexts(check->get_object().if_contains("Test"), &test) ||
      test.size() < 2) {
    return {};
  }
  if (test[0] == "CMD-SHELL") {
    if (!TakeTexts(config.if_contains("Shell"), &command) || command.empty()) {
      command = {"/bin/sh", "-c"};
    }
  } else if (test[0] != "CMD") {
    return {};
  }
  command.insert(command.end(), test.begin() + 1, test.end());
  return command;
}

// Parses a user or group ID. Rejects IDs of 2^31 and above, which some programs
// treat as negative and the highest of which means "no change" to the kernel.
std::optional<uint32_t> IdOf(absl::string_view text) {
  int32_t id = 0;
  if (!absl::SimpleAtoi(text, &id) || id < 0) return std::nullopt;
  return id;
}

// A line of /etc/passwd or /etc/group.
struct AccountLine {
  absl::string_view name;
  uint32_t id = 0;
  absl::string_view fourth;  // The user's group, or the group's members.
};

std::vector<AccountLine> AccountLines(absl::string_view text) {
  std::vector<AccountLine> lines;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    std::vector<absl::string_view> fields =
        absl::StrSplit(absl::StripAsciiWhitespace(line), ':');
    fields.resize(4);
    if (const auto id = IdOf(fields[2])) {
      lines.push_back({fields[0], *id, fields[3]});
    }
  }
  return lines;
}

std::optional<AccountLine> FindLine(absl::string_view text,
                                    absl::string_view name) {
  const auto id = IdOf(name);
  for (const AccountLine& line : AccountLines(text)) {
    if (id ? line.id == *id : line.name == name) return line;
  }
  if (id) return AccountLine{.id = *id};
  return std::nullopt;
}

absl::Status NotInImage(absl::string_view kind, absl::string_view name) {
  return absl::NotFoundError(absl::StrCat(
      "there is no ", kind, " \"", absl::CHexEscape(name), "\" in the image"));
}

}  // namespace

absl::StatusOr<ImageName> ParseImageName(absl::string_view text) {
  std::vector<std::string> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 2));
  if (parts.size() == 1 || (parts[0] != "oci" && parts[0] != "oci-archive" &&
                            parts[0] != "docker-archive")) {
    return InRegistry(text);
  }
  parts.resize(3);
  if (parts[1].empty() || absl::StrContains(parts[1], '\0') ||
      !IsReference(parts[2])) {
    return BadImageName(text, absl::StrCat("write ", parts[0], ":FILE[:NAME]"));
  }
  return ImageName{parts[0], parts[1], parts[2]};
}

absl::StatusOr<ImageConfig> ParseImageConfig(absl::string_view text) {
  boost::json::error_code error;
  const boost::json::value all =
      boost::json::parse({text.data(), text.size()}, error);
  ImageConfig config;
  if (all.is_object()) {
    const auto* const value = all.get_object().if_contains("config");
    if (value == nullptr || value->is_null()) return config;
    const boost::json::object* const part = value->if_object();
    if (part != nullptr &&
        TakeTexts(part->if_contains("Entrypoint"), &config.entrypoint) &&
        TakeTexts(part->if_contains("Cmd"), &config.cmd) &&
        TakeTexts(part->if_contains("Env"), &config.env) &&
        TakeText(part->if_contains("User"), &config.user) &&
        TakeText(part->if_contains("StopSignal"), &config.stop_signal) &&
        TakeKeys(part->if_contains("Volumes"), &config.volumes) &&
        TakeText(part->if_contains("WorkingDir"), &config.work_dir)) {
      config.health_check = HealthCheckIn(*part);
      return config;
    }
  }
  return absl::InvalidArgumentError("the image's configuration is malformed");
}

std::string WithHealthCheckOf(absl::string_view original,
                              absl::string_view text) {
  const auto image = ParseImageConfig(original);
  boost::json::error_code error;
  boost::json::value all =
      boost::json::parse({text.data(), text.size()}, error);
  if (!image.ok() || image->health_check.empty() || !all.is_object())
    return std::string(text);
  boost::json::value& config = all.get_object()["config"];
  if (!config.is_object()) config.emplace_object();
  boost::json::array& test = config.get_object()["Healthcheck"]
                                 .emplace_object()["Test"]
                                 .emplace_array();
  test.emplace_back("CMD");
  for (const std::string& word : image->health_check) test.emplace_back(word);
  return boost::json::serialize(all);
}

absl::StatusOr<Account> FindAccount(absl::string_view name,
                                    absl::string_view passwd,
                                    absl::string_view group) {
  const std::pair<absl::string_view, absl::string_view> names =
      absl::StrSplit(name, absl::MaxSplits(':', 1));
  const auto user = FindLine(passwd, names.first == "root" ? "0" : names.first);
  if (!user) return NotInImage("user", names.first);
  Account account = {std::string(user->name), user->id,
                     IdOf(user->fourth).value_or(0)};
  if (!names.second.empty()) {
    const auto line =
        FindLine(group, names.second == "root" ? "0" : names.second);
    if (!line) return NotInImage("group", names.second);
    account.gid = line->id;
    return account;
  }
  for (const AccountLine& line : AccountLines(group)) {
    for (const absl::string_view member :
         absl::StrSplit(line.fourth, ',', absl::SkipEmpty())) {
      if (member == user->name && account.groups.size() < kImageGroupsMax) {
        account.groups.push_back(line.id);
      }
    }
  }
  return account;
}

}  // namespace jaco::agent
