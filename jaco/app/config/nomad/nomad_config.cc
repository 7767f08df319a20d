#include "jaco/app/config/nomad/nomad_config.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/app/config/nomad/nomad_translator.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/app/config/settings.h"
#include "jaco/hcl/tree.h"

namespace jaco::cmd {
namespace {

constexpr size_t kRefusalsShownMax = 20;
constexpr size_t kShownValueBytesMax = 256;

std::string DescribeTreatment(NomadKey::Treatment treatment,
                              absl::string_view detail) {
  return absl::StrCat(TreatmentName(treatment), detail.empty() ? "" : ". ",
                      detail);
}

}  // namespace

NomadTranslator::NomadTranslator(std::vector<NomadEntry> entries,
                                 std::string paths, const NomadOptions& options,
                                 Config* config)
    : entries_(std::move(entries)),
      paths_(std::move(paths)),
      options_(options),
      config_(*config),
      given_before_(config->given) {
  if (options.host != nullptr) interfaces_ = options.host->Interfaces();
}

absl::Status NomadTranslator::Run() {
  is_server_ = IsOn(Find("server.enabled"));
  is_client_ = IsOn(Find("client.enabled"));
  has_https_ = IsOn(Find("tls.http"));
  has_vault_ = IsOn(Find("vault.enabled"));
  config_.from_nomad = true;
  config_.agent_only = !is_server_;
  for (const NomadEntry& entry : entries_) Treat(entry);
  if (!is_server_ && !is_client_)
    Refuse(nullptr, "neither server.enabled nor client.enabled is true");
  SetCommon();
  if (is_server_) SetServer();
  if (is_client_) SetClient();
  if (options_.explanation != nullptr) *options_.explanation = Explanation();
  return Result();
}

absl::string_view NomadTranslator::WhyUnused(const NomadEntry& entry) const {
  const std::string& key = entry.found.pattern;
  const std::string block = key.substr(0, key.find('.'));
  if (!is_client_ &&
      (block == "client" || block == "plugin" || block == "vault"))
    return "The client is not enabled";
  if (!has_vault_ && block == "vault") return "Vault is not enabled";
  if (!has_https_ && key == "tls.verify_https_client")
    return "`tls.http` is not set";
  if (is_server_) return "";
  if (block == "server" || block == "autopilot" || block == "keyring")
    return "The server is not enabled";
  const bool is_of_api = block == "bind_addr" || block == "addresses" ||
                         block == "ports" || block == "advertise" ||
                         block == "tls" || block == "ui";
  return is_of_api ? "An agent serves no API, and always uses TLS" : "";
}

void NomadTranslator::Treat(const NomadEntry& entry) {
  using Treatment = NomadKey::Treatment;
  const NomadKey* const row = entry.found.row;
  if (row == nullptr) return TreatUnknown(entry);
  std::string& shown = treatments_[&entry];
  if (!shown.empty()) return;
  const absl::string_view unused = WhyUnused(entry);
  const bool is_neutral =
      entry.shape != NomadEntry::kEmptyBlock && row->is_neutral(entry.values);
  if (entry.overridden) {
    shown =
        DescribeTreatment(Treatment::kNoEffect, "Another value overrides it");
  } else if (!unused.empty()) {
    shown = DescribeTreatment(Treatment::kNoEffect, unused);
  } else if (row->treatment == Treatment::kApplied && !row->setting.empty()) {
    shown = DescribeTreatment(row->treatment,
                              absl::StrCat("Sets `", row->setting, "`"));
    if (!is_neutral) Set(row->setting, Text(&entry), &entry);
  } else if (is_neutral && row->treatment > Treatment::kNoEffect) {
    shown = DescribeTreatment(Treatment::kNoEffect, "");
  } else if (row->treatment == Treatment::kRefused) {
    Refuse(&entry, row->note);
  } else {
    shown = DescribeTreatment(row->treatment, row->note);
    if (row->treatment == Treatment::kDiffers &&
        warned_notes_.insert(row->note).second) {
      Warn(&entry, row->note);
    }
  }
}

void NomadTranslator::TreatUnknown(const NomadEntry& entry) {
  if (IsNomadBlock(entry.key)) {
    if (!entry.values.empty()) Refuse(&entry, "must be a block");
    return;
  }
  const std::string meant = SuggestNomadKey(entry.key);
  if (FindSetting(entry.key) != nullptr && meant.empty()) {
    return Refuse(&entry,
                  "unknown key; jacod's own settings belong in jacod.yaml");
  }
  Refuse(&entry, meant.empty() ? "unknown key"
                               : absl::StrCat("unknown key; did you mean \"",
                                              meant, "\"?"));
}

std::vector<const NomadEntry*> NomadTranslator::All(
    absl::string_view pattern) const {
  std::vector<Entry> found;
  for (const NomadEntry& entry : entries_) {
    if (!entry.overridden && entry.found.pattern == pattern)
      found.push_back(&entry);
  }
  return found;
}

const NomadEntry* NomadTranslator::Find(absl::string_view key) const {
  const std::vector<Entry> found = All(key);
  if (found.empty()) return nullptr;
  const std::vector<std::string>& values = found.back()->values;
  return values.size() == 1 && values[0].empty() ? nullptr : found.back();
}

std::string NomadTranslator::Text(Entry entry) {
  if (entry == nullptr) return "";
  if (entry->shape == NomadEntry::kValue) return entry->values[0];
  Refuse(entry, "must be a single value");
  return "";
}

bool NomadTranslator::IsOn(Entry entry) {
  bool is_on = false;
  if (entry == nullptr) return is_on;
  const absl::Status status = ParseBool(Text(entry), &is_on);
  if (!status.ok()) Refuse(entry, status.message());
  return is_on;
}

int64_t NomadTranslator::Number(Entry entry, int64_t min, int64_t max,
                                int64_t otherwise) {
  if (entry == nullptr || AreOff(entry->values)) return otherwise;
  const absl::Status status = ParseNumber(Text(entry), min, max, &otherwise);
  if (!status.ok()) Refuse(entry, status.message());
  return otherwise;
}

void NomadTranslator::Set(absl::string_view key, const std::string& value,
                          Entry from) {
  if (given_before_.contains(std::string(key))) return;
  const absl::Status status = FindSetting(key)->parse(value, &config_);
  if (!status.ok()) return Refuse(from, status.message());
  config_.given.emplace(key);
  settings_.push_back(absl::StrCat(
      key, ": ",
      key == "bootstrap_key" ? "(hidden)"
                             : hcl::Escaped(value, kShownValueBytesMax)));
}

void NomadTranslator::Refuse(Entry entry, absl::string_view why) {
  if (entry != nullptr) {
    const absl::string_view refused =
        TreatmentName(NomadKey::Treatment::kRefused);
    // Later errors about the same key are consequences of the first.
    if (std::exchange(treatments_[entry], std::string(refused)) == refused)
      return;
  }
  refusals_.push_back(
      absl::StrCat(entry == nullptr ? paths_ : entry->Source(), ": ", why));
}

void NomadTranslator::Warn(Entry entry, absl::string_view what) {
  config_.warnings.push_back(absl::StrCat(entry->Source(), ": ", what));
}

std::string NomadTranslator::Explanation() const {
  std::string text;
  for (const NomadEntry& entry : entries_) {
    const auto treatment = treatments_.find(&entry);
    if (treatment == treatments_.end()) continue;
    absl::StrAppend(&text, entry.Source(), ": ", treatment->second, "\n");
  }
  absl::StrAppend(&text, "\nThe files give these settings:\n");
  for (const std::string& setting : settings_)
    absl::StrAppend(&text, "  ", setting, "\n");
  return text;
}

absl::Status NomadTranslator::Result() const {
  if (refusals_.empty()) return secret_status_;
  const size_t shown = std::min(refusals_.size(), kRefusalsShownMax);
  std::string text =
      absl::StrJoin(absl::MakeConstSpan(refusals_).first(shown), "\n");
  if (shown < refusals_.size())
    absl::StrAppend(&text, "\nand ", refusals_.size() - shown, " more");
  return InvalidValue(text);
}

absl::Status ApplyNomadFiles(absl::Span<const ConfigFile> files,
                             const NomadOptions& options, Config* config) {
  auto entries = ReadNomadEntries(files);
  if (!entries.ok()) return entries.status();
  std::string paths = absl::StrJoin(
      files, ", ",
      [](std::string* out, const ConfigFile& file) { *out += file.path; });
  return NomadTranslator(*std::move(entries), std::move(paths), options, config)
      .Run();
}

}  // namespace jaco::cmd
