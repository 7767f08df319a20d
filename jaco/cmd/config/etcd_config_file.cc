#include "jaco/cmd/config/etcd_config_file.h"

#include <yaml-cpp/yaml.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/cmd/config/etcd_flag_table.h"

namespace jaco::cmd {
namespace {

struct FileSection {
  absl::string_view key;
  // A key in the section names the first flag that exists with one of these
  // prefixes.
  std::array<const char*, 3> prefixes;
  bool is_security = false;
};

constexpr FileSection kTopLevel = {"", {""}};
constexpr FileSection kFileSections[] = {
    {"client-transport-security", {"", "client-", "client-cert-"}, true},
    {"peer-transport-security", {"peer-", "peer-cert-"}, true},
    {"socket-options", {"socket-"}},
    {"discovery-config", {"discovery-", ""}},
};

absl::Status Refuse(absl::string_view why) {
  return MakeError(ErrorCode::kParseFailed,
                   absl::StrCat("--config-file: ", why));
}

const EtcdFlag* FlagOfKey(const FileSection& section, std::string key) {
  // This is the only key that etcd spells differently from its flag.
  if (key == "experimental-snapshot-catch-up-entries") {
    key = "snapshot-catchup-entries";
  }
  for (const char* prefix : section.prefixes) {
    if (prefix == nullptr) break;
    if (const EtcdFlag* flag = FindEtcdFlag(prefix + key)) return flag;
  }
  return nullptr;
}

// Returns a scalar or a list as a flag's value, or nullopt for other nodes.
std::optional<std::string> FlagValueOf(const YAML::Node& node) {
  if (node.IsMap()) return std::nullopt;
  if (!node.IsSequence()) return node.Scalar();
  std::vector<std::string> items;
  for (const auto& item : node) {
    if (!item.IsScalar()) return std::nullopt;
    items.push_back(item.Scalar());
  }
  return absl::StrJoin(items, ",");
}

absl::Status AddKey(const FileSection& section, const std::string& key,
                    const YAML::Node& node, GivenEtcdFlags* given) {
  const std::string path =
      absl::StrCat(section.key, section.key.empty() ? "" : ".", key);
  if (key == "<<") return Refuse("merge keys (<<) are not supported");
  std::optional<std::string> text = FlagValueOf(node);
  // A key without a value, which is common in these files, counts as not set.
  if (text.has_value() && text->empty()) return absl::OkStatus();
  const std::string source = path + " in --config-file";
  const EtcdFlag* const flag = FlagOfKey(section, key);
  if (flag == nullptr) {
    if (section.is_security && text != "false") {
      return Refuse(path + " is not a security setting that jaco supports");
    }
    given->log.push_back(absl::StrCat("warning: ", source,
                                      " is ignored: etcd has no such flag"));
    return absl::OkStatus();
  }
  if (!text) return Refuse(path + " must be a value or a list of values");
  // In etcd's file, a duration is a number of nanoseconds.
  int64_t number = 0;
  if (flag->type == EtcdFlag::Type::kDuration &&
      absl::SimpleAtoi(*text, &number)) {
    *text += "ns";
  }
  const GivenEtcdFlags::Value& used =
      given->values.insert({std::string(flag->name), {*text, source}})
          .first->second;
  if (used.text == *text) return absl::OkStatus();
  if (flag->is_security) {
    return Refuse(path + " is set twice with different values");
  }
  given->log.push_back(absl::StrCat("warning: ", source,
                                    " is set twice: using the first value"));
  return absl::OkStatus();
}

absl::Status AddTopLevelKey(const std::string& key, const YAML::Node& node,
                            GivenEtcdFlags* given) {
  for (const FileSection& section : kFileSections) {
    if (section.key != key || node.IsNull()) continue;
    if (!node.IsMap()) return Refuse(key + " must contain key: value lines");
    absl::Status status;
    for (const auto& entry : node) {
      status.Update(AddKey(section, entry.first.Scalar(), entry.second, given));
    }
    return status;
  }
  return AddKey(kTopLevel, key, node, given);
}

}  // namespace

absl::StatusOr<GivenEtcdFlags> ParseEtcdConfigFile(absl::string_view yaml) {
  GivenEtcdFlags given;
  try {
    const YAML::Node root = YAML::Load(std::string(yaml));
    if (!root.IsMap()) return Refuse("the file must contain key: value lines");
    for (const auto& entry : root) {
      const absl::Status status =
          AddTopLevelKey(entry.first.Scalar(), entry.second, &given);
      if (!status.ok()) return status;
    }
  } catch (const YAML::Exception& error) {
    return Refuse(error.what());
  }
  return given;
}

}  // namespace jaco::cmd
