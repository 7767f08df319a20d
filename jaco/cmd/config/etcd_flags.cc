#include "jaco/cmd/config/etcd_flags.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/base/check.h"
#include "jaco/cmd/config/etcd_flag_table.h"

namespace jaco::cmd {
namespace {

absl::Status ReadArguments(absl::Span<const std::string> arguments,
                           GivenEtcdFlags* given) {
  for (size_t i = 0; i < arguments.size(); ++i) {
    absl::string_view name = arguments[i];
    if (!absl::ConsumePrefix(&name, "-")) {
      return InvalidValue(absl::StrCat(QuotedValue(name), " is not a flag"));
    }
    absl::ConsumePrefix(&name, "-");
    const size_t equals = name.find('=');
    std::optional<std::string> value;
    if (equals != name.npos) value.emplace(name.substr(equals + 1));
    name = name.substr(0, equals);
    const std::string source = absl::StrCat("--", name);
    const EtcdFlag* const flag = FindEtcdFlag(name);
    if (flag == nullptr) {
      return InvalidValue(absl::StrCat("unknown flag ", source,
                                       ": `jaco-etcd --help` lists the flags"));
    }
    if (!value && flag->type == EtcdFlag::Type::kSwitch) value = "true";
    if (!value && ++i < arguments.size()) value = arguments[i];
    if (!value) return InvalidValue(source + ": a value is required");
    given->values[std::string(flag->name)] = {*value, source};
  }
  return absl::OkStatus();
}

void ReadVariable(const std::string& item, GivenEtcdFlags* given) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(item, absl::MaxSplits('=', 1));
  const auto& [variable, text] = parts;
  absl::string_view name = variable;
  if (!absl::ConsumePrefix(&name, "ETCD_") || text.empty()) return;
  const EtcdFlag* const flag = FindEtcdFlag(
      absl::AsciiStrToLower(absl::StrReplaceAll(name, {{"_", "-"}})));
  if (flag == nullptr || name != absl::AsciiStrToUpper(name)) {
    return given->log.push_back(absl::StrCat(
        "warning: ", variable, " is ignored: etcd has no such setting"));
  }
  const GivenEtcdFlags::Value& used =
      given->values.insert({std::string(flag->name), {text, variable}})
          .first->second;
  if (used.text == text) return;
  given->log.push_back(
      absl::StrCat("warning: ", variable, " is overridden by ", used.source));
}

// Returns "true" or "false" for any spelling of a switch in Go or YAML. Returns
// other values unchanged.
std::string NormalValue(const EtcdFlag& flag, const std::string& text) {
  bool is_on = false;
  if (flag.type != EtcdFlag::Type::kSwitch ||
      !(absl::SimpleAtob(text, &is_on) || ParseBool(text, &is_on).ok())) {
    return text;
  }
  return is_on ? "true" : "false";
}

bool IsNeutral(const EtcdFlag& flag, const std::string& text) {
  return text.empty() || NormalValue(flag, text) == flag.neutral;
}

absl::Status ApplyTreatment(const EtcdFlag& flag, GivenEtcdFlags::Value* value,
                            std::vector<std::string>* log) {
  using Treatment = EtcdFlag::Treatment;
  auto& [text, source] = *value;
  text = NormalValue(flag, text);
  if (flag.treatment == Treatment::kHarmless) {
    log->push_back(absl::StrCat(source, " is without effect. ", flag.note));
    return absl::OkStatus();
  }
  if (flag.type == EtcdFlag::Type::kSwitch && text != "true" &&
      text != "false") {
    return InvalidValue(
        absl::StrCat(source, ": ", QuotedValue(text), " is not true or false"));
  }
  if (flag.treatment == Treatment::kWorks) return absl::OkStatus();
  if (IsNeutral(flag, text)) {
    log->push_back(absl::StrCat(source, " is without effect at this value"));
  } else if (flag.treatment == Treatment::kDiffers) {
    log->push_back(absl::StrCat("warning: ", source,
                                " does not work as in etcd. ", flag.note));
  } else {
    return InvalidValue(absl::StrCat(source, " is not supported: ", flag.note));
  }
  return absl::OkStatus();
}

absl::Status ApplyFeatureGates(EtcdFlags* flags) {
  constexpr char kFlag[] = "feature-gates";
  const absl::Span<const EtcdFlag> gates = EtcdFeatureGates();
  for (const std::string& item : flags->List(kFlag)) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(item, absl::MaxSplits('=', 1));
    const absl::string_view name = absl::StripAsciiWhitespace(parts.first);
    const auto* const gate = std::ranges::find(gates, name, &EtcdFlag::name);
    if (gate == gates.end()) {
      flags->log.push_back(
          absl::StrCat("warning: feature gate ", QuotedValue(name),
                       " is ignored: etcd 3.6 has no such gate"));
      continue;
    }
    GivenEtcdFlags::Value value = {
        parts.second, absl::StrCat(flags->values.at(kFlag).source, " ", name)};
    const absl::Status status = ApplyTreatment(*gate, &value, &flags->log);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Applies etcd's defaults.
void SetDefaults(EtcdFlags* flags) {
  const auto set = [flags](const std::string& name, const std::string& text) {
    if (flags->Get(name).empty()) flags->values[name] = {text, "--" + name};
  };
  set("name", "default");
  set("data-dir", flags->Get("name") + ".etcd");
  set("listen-client-urls", "http://localhost:2379");
  set("listen-peer-urls", "http://localhost:2380");
  set("initial-advertise-peer-urls", "http://localhost:2380");
  set("advertise-client-urls", flags->Get("listen-client-urls"));
  set("initial-cluster",
      absl::StrCat(flags->Get("name"), "=",
                   flags->Get("initial-advertise-peer-urls")));
  set("initial-cluster-state", "new");
  // A member that was added later may not know its cluster's token.
  if (flags->Get("initial-cluster-state") == "new") {
    set("initial-cluster-token", "etcd-cluster");
  }
  set("auto-compaction-mode", "periodic");
  set("auto-compaction-retention", "0");
}

}  // namespace

const std::string& EtcdFlags::Get(const std::string& name) const {
  static const auto* const kUnset = new std::string();
  JACO_CHECK_MSG(FindEtcdFlag(name) != nullptr, name);
  const auto value = values.find(name);
  return value == values.end() ? *kUnset : value->second.text;
}

std::vector<std::string> EtcdFlags::List(const std::string& name) const {
  if (Get(name).empty()) return {};
  std::vector<std::string> items =
      absl::StrSplit(Get(name), ',', absl::SkipWhitespace());
  for (std::string& item : items) absl::StripAsciiWhitespace(&item);
  // A value such as "," must fail validation instead of counting as not set.
  if (items.empty()) items.emplace_back();
  return items;
}

absl::Status EtcdFlags::Invalid(const std::string& name,
                                absl::string_view why) const {
  return InvalidValue(absl::StrCat(values.at(name).source, ": ", why));
}

absl::StatusOr<GivenEtcdFlags> ParseEtcdFlags(
    absl::Span<const std::string> arguments,
    absl::Span<const std::string> environment) {
  GivenEtcdFlags given;
  const absl::Status status = ReadArguments(arguments, &given);
  if (!status.ok()) return status;
  for (const std::string& item : environment) ReadVariable(item, &given);
  return given;
}

absl::StatusOr<GivenEtcdFlags> PreferConfigFile(GivenEtcdFlags file,
                                                const GivenEtcdFlags& others) {
  file.log.insert(file.log.end(), others.log.begin(), others.log.end());
  for (const auto& [name, value] : others.values) {
    if (name == "config-file") continue;
    const EtcdFlag& flag = *FindEtcdFlag(name);
    const auto in_file = file.values.find(name);
    const bool is_implied = (name == "client-cert-auth" &&
                             file.values.contains("trusted-ca-file")) ||
                            (name == "peer-client-cert-auth" &&
                             file.values.contains("peer-trusted-ca-file"));
    if (flag.is_security && !is_implied && !IsNeutral(flag, value.text) &&
        (in_file == file.values.end() ||
         IsNeutral(flag, in_file->second.text))) {
      return InvalidValue(
          absl::StrCat(value.source,
                       " is a security setting, but --config-file replaces all "
                       "flags and variables: move it into the file"));
    }
    file.log.push_back(absl::StrCat(
        "warning: ", value.source,
        " is ignored: --config-file replaces all flags and variables"));
  }
  return file;
}

absl::StatusOr<EtcdFlags> CompleteFlags(GivenEtcdFlags given) {
  EtcdFlags flags = {.values = std::move(given.values),
                     .log = std::move(given.log)};
  absl::Status status = ApplyFeatureGates(&flags);
  for (auto& [name, value] : flags.values) {
    const EtcdFlag* const flag = FindEtcdFlag(name);
    JACO_CHECK_MSG(flag != nullptr && flag->name == name, name);
    status.Update(ApplyTreatment(*flag, &value, &flags.log));
  }
  if (!status.ok()) return status;
  SetDefaults(&flags);
  return flags;
}

}  // namespace jaco::cmd
