#include "jaco/sim/cluster/lifecycle/daemon/settings_case.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/lifecycle/daemon/setting_table.h"

namespace jaco::sim {
namespace {

// Saves UTF-8 `text` as one of several editors would.
std::string EncodeLikeAnEditor(std::string text, Prng& prng) {
  if (prng.Chance(1, 4))
    absl::StrReplaceAll({{"\n", prng.Chance(1, 2) ? "\r\n" : "\r"}}, &text);
  if (text.empty() || prng.Chance(3, 4)) return text;
  const bool is_ascii = std::ranges::all_of(text, absl::ascii_isascii);
  if (!is_ascii || prng.Chance(1, 2)) text.insert(0, "\ufeff");
  if (prng.Chance(1, 3)) return text;
  const int first_shift = prng.Chance(1, 2) ? 8 : 0;
  std::string utf16;
  const auto append = [&](uint32_t unit) {
    utf16 += static_cast<char>(unit >> first_shift);
    utf16 += static_cast<char>(unit >> (8 - first_shift));
  };
  for (size_t i = 0; i < text.size();) {
    const auto lead = static_cast<uint8_t>(text[i++]);
    const int length = std::countl_one(lead);
    uint32_t code = lead & (0x7fU >> length);
    for (int n = 1; n < length; ++n)
      code = code << 6 | (static_cast<uint8_t>(text[i++]) & 0x3fU);
    if (code > 0xffff) append(0xd800 + ((code - 0x10000) >> 10));
    append(code > 0xffff ? 0xdc00 + (code & 0x3ff) : code);
  }
  return utf16;
}

class SettingsCaseBuilder {
 public:
  explicit SettingsCaseBuilder(Prng& prng)
      : prng_(prng), is_careless_(prng.Chance(1, 4)) {}

  SettingsCase Build() && {
    const std::vector<SettingRow> rows = SettingRows({}, {});
    ChooseFile();
    // A run of neighbors makes combinations of related settings likely.
    const size_t first = prng_.Below(rows.size());
    const size_t run = prng_.Below(12);
    for (size_t i = 0; i < rows.size(); ++i) {
      const SettingRow& row = rows[(first + i) % rows.size()];
      case_.values[std::string(row.key)] = std::string(row.fallback);
      if (has_file_ && prng_.Chance(i < run ? 75 : 1, 100)) WriteEntry(row);
      Override(row);
    }
    if (has_file_) SaveFile();
    DrawHost();
    return std::move(case_);
  }

 private:
  struct Sample {
    std::string text;
    std::string value;
    bool is_valid = true;
  };

  bool MakesMistake() { return is_careless_ && prng_.Chance(1, 6); }

  Sample DrawSample(absl::string_view samples) {
    const bool is_valid = !MakesMistake();
    std::string numbers;
    if (absl::ConsumePrefix(&samples, "#")) {
      const std::pair<std::string, std::string> range =
          absl::StrSplit(samples, ' ');
      const int64_t min = std::stoll(range.first);
      const uint64_t max = std::stoull(range.second);
      numbers = absl::StrCat(min, "|", min + 1, "|", max, "|!", min - 1, "|!",
                             max + 1, "|!1k");
      samples = numbers;
    }
    const std::vector<absl::string_view> all = absl::StrSplit(samples, '|');
    for (;;) {
      absl::string_view sample = all[prng_.Below(all.size())];
      if (absl::ConsumePrefix(&sample, "!") == is_valid) continue;
      const std::vector<std::string> parts = absl::StrSplit(sample, '>');
      return {parts.front(), parts.back(), is_valid};
    }
  }

  // Addresses need no quotes in jacod's files, although they do in YAML. But a
  // list of one bare IPv6 address would read as an address in brackets.
  std::string Quote(const std::string& text) {
    const bool needs_quotes = text.empty() ||
                              text.find_first_of("#\"") != std::string::npos ||
                              text.back() == '/' || text.starts_with("fd00");
    return needs_quotes || prng_.Chance(1, 3) ? absl::StrCat("'", text, "'")
                                              : text;
  }

  std::string NextLine() const {
    return absl::StrCat(case_.path, ":",
                        std::ranges::count(case_.text, '\n') + 1, ": ");
  }

  void ChooseFile() {
    constexpr char kDefault[] = "/etc/jaco/jacod.yaml";
    case_.flags.dev = prng_.Chance(1, 10);
    case_.path = kDefault;
    // Files with a lower precedence are invalid, so reading them shows.
    const auto replace = [this](const char* path) {
      case_.host.files[case_.path] = "[";
      return case_.path = path;
    };
    if (prng_.Chance(1, 2))
      case_.environment["JACO_CONFIG"] = replace("/env.yaml");
    if (prng_.Chance(1, 2)) case_.flags.config = replace("/flag.yaml");
    has_file_ = prng_.Chance(29, 30);
    case_.RefuseIf(!has_file_ && case_.path != kDefault, case_.path,
                   ErrorCode::kNotFound);
    if (case_.flags.dev && case_.path == kDefault) {
      replace(kDefault);
      has_file_ = false;
    }
  }

  void WriteEntry(const SettingRow& row) {
    const std::string key(row.key);
    const std::string place = NextLine() + key;
    std::vector<std::string> texts;
    std::vector<std::string> values;
    const uint64_t most = prng_.Chance(1, 10) ? 65 : 2;
    for (uint64_t left = row.is_list ? prng_.Between(most - 1, most) : 1;
         left > 0; --left) {
      const Sample sample = DrawSample(row.samples);
      case_.RefuseIf(!sample.is_valid, place);
      texts.push_back(Quote(sample.text));
      values.push_back(sample.value);
    }
    if (key == "node_meta" || key == "agent_host_volumes" ||
        key == "agent_host_networks") {
      std::ranges::sort(values);
      case_.RefuseIf(std::ranges::adjacent_find(values) != values.end(), place);
    }
    case_.RefuseIf(key == "tls_names" && values.size() > 8, place);
    case_.RefuseIf(
        (key == "retry_join" || key == "agent_servers") && values.size() > 64,
        place);
    case_.values[key] = absl::StrJoin(values, ",");
    case_.keys_in_file.insert(key);

    std::string value = texts[0];
    if (row.is_list && (texts.size() > 1 || prng_.Chance(1, 2))) {
      value = prng_.Chance(1, 2)
                  ? absl::StrCat("[", absl::StrJoin(texts, ", "), "]")
                  : "\n  - " + absl::StrJoin(texts, "\n  - ");
    }
    absl::StrAppend(&case_.text, key, ": ", value,
                    prng_.Chance(1, 4) ? " # it's [::1]\n" : "\n");
  }

  void Override(const SettingRow& row) {
    static constexpr struct {
      absl::string_view key;
      const char* variable;
      const char* flag;
    } kSources[] = {
        {"data_dir", "JACO_DATA_DIR", "--data-dir"},
        {"unix_socket", "JACO_SOCKET", "--socket"},
        {"log_level", "JACO_LOG", "--log-level"},
        {"record_dir", nullptr, "--record"},
        {"record_bytes", nullptr, "--record-bytes"},
        {"seal_key_file", "JACO_SEAL_KEY_FILE", nullptr},
        {"bootstrap_key", "JACO_BOOTSTRAP_KEY", nullptr},
        {"bootstrap_key_file", "JACO_BOOTSTRAP_KEY_FILE", nullptr},
        {"memory_budget_bytes", "JACO_MEMORY_BUDGET_BYTES", nullptr},
        {"etcd_client_thread", "JACO_ETCD_CLIENT_THREAD", nullptr},
        {"agent", "JACO_AGENT", nullptr},
        {"agent_token", "JACO_AGENT_TOKEN", nullptr}};
    for (const auto& [name, variable, flag] : kSources) {
      if (name != row.key || !prng_.Chance(1, 6)) continue;
      const std::string key(name);
      Sample sample = DrawSample(row.samples);
      if (sample.text == "relative") sample = {sample.text, "/cwd/relative"};
      const bool by_flag =
          flag != nullptr && (variable == nullptr || prng_.Chance(1, 2));
      if (by_flag) case_.flags.settings[key] = sample.text;
      if (variable != nullptr)
        case_.environment[variable] = by_flag ? "~ignored" : sample.text;
      if (!by_flag) case_.warnings += case_.keys_in_file.count(key);
      case_.RefuseIf(!sample.is_valid,
                     absl::NullSafeStringView(by_flag ? flag : variable));
      case_.values[key] = sample.value;
    }
  }

  void SaveFile() {
    constexpr std::pair<const char*, const char*> kMistakes[] = {
        {"datadir: /a", R"(unknown key "datadir"; did you mean "data_dir"?)"},
        {"election: 1", "unknown key"},
        {"colour: red", "unknown key"},
        {"priority:", ""},
        {"priority: [1]", ""},
        {"tls_names: [[a]]", ""},
        {"node_meta: {a: b}", ""},
        {"[a]: b", "a key must be a word"}};
    std::string& text = case_.text;
    if (MakesMistake()) {
      const auto& [line, mention] =
          kMistakes[prng_.Below(std::size(kMistakes))];
      case_.RefuseIf(true, NextLine() + mention);
      absl::StrAppend(&text, line, "\n");
    } else if (MakesMistake()) {
      case_.RefuseIf(true, "is repeated");
      text += "priority: 1\npriority: 1\n";
    } else if (MakesMistake()) {
      case_.RefuseIf(true, case_.path, ErrorCode::kParseFailed);
      text += prng_.Chance(1, 2) ? "a: [\n" : "a: b\n---\nc: d\n";
    }
    if (text.empty()) ++case_.warnings;
    std::string& file = case_.host.files[case_.path];
    file = EncodeLikeAnEditor(text, prng_);
    if (prng_.Chance(1, 200)) file.resize((64 << 10) + 1, '#');
    case_.RefuseIf(file.size() > 64 << 10, case_.path, ErrorCode::kTooLarge);
  }

  void DrawHost() {
    SimConfigHost& host = case_.host;
    host.files["/key"] = EncodeLikeAnEditor(
        absl::StrCat(prng_.Chance(1, 4) ? "\u200b\u00a0" : "",
                     SettingsCase::kKey, "\n"),
        prng_);
    host.files["/bad-key"] = prng_.Chance(1, 2)
                                 ? "too short"
                                 : "a passphrase: \u00fc u\u0308\u0323 \ud55c";
    case_.is_arm = prng_.Chance(1, 2);
    host.disk_bytes = uint64_t{64} << prng_.Between(20, 27);
    if (MakesMistake()) host.name = "my laptop";
    case_.RefuseIf(
        host.name != "machine" && !case_.keys_in_file.contains("node_name"),
        "set node_name");
    for (std::string* file : {&host.public_file, &host.group_file}) {
      if (prng_.Chance(1, 4)) *file = prng_.Chance(1, 2) ? case_.path : "/key";
    }
  }

  Prng& prng_;
  const bool is_careless_;
  bool has_file_ = false;
  SettingsCase case_;
};

}  // namespace

std::string SettingsCase::ToString() const {
  return absl::StrCat(
      "flags {", flags.dev ? "--dev " : "",
      absl::StrJoin(flags.settings, " ", absl::PairFormatter("=")),
      "}, environment {",
      absl::StrJoin(environment, " ", absl::PairFormatter("=")), "}, ", path,
      " {", absl::Utf8SafeCEscape(text), "}");
}

SettingsCase DrawSettingsCase(Prng& prng) {
  return SettingsCaseBuilder(prng).Build();
}

}  // namespace jaco::sim
