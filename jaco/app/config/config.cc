#include "jaco/app/config/config.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/app/config/config_conflicts.h"
#include "jaco/app/config/config_files.h"
#include "jaco/app/config/nomad/nomad_config.h"
#include "jaco/app/config/raft_settings.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/app/config/settings.h"
#include "jaco/app/config/settings_yaml.h"
#include "jaco/base/error.h"
#include "jaco/base/suggest.h"

namespace jaco::cmd {
namespace {

// Word processors and web pages make them of plain ones, and YAML takes them
// for a part of the value.
absl::Status CheckQuotes(absl::string_view value) {
  const absl::string_view quote = QuoteAtBegin(value);
  if (quote.size() <= 1) return absl::OkStatus();
  return InvalidValue(absl::StrCat(
      "the value begins with the typographic quote ", quote,
      ", which YAML does not treat as a quote: use \" or no quotes"));
}

absl::Status UnknownKey(const std::string& key) {
  const std::string meant = Suggest(key, SettingKeys());
  return InvalidValue(absl::StrCat(
      "unknown key ", QuotedValue(key),
      meant.empty() ? "" : absl::StrCat("; did you mean \"", meant, "\"?")));
}

// What a file says, before it is known whether that makes sense.
struct Entry {
  int line = 0;
  std::string key;
  std::optional<std::string> value;  // nullopt: not a single value
  // Of a list of single values; nullopt: not such a list.
  std::optional<std::vector<std::string>> items;
};

// Collects the entries of a flat map from the parser's events. The library's
// own loader is no use for a file that may hold anything: LoadAll never returns
// for some, Load ignores what follows the first document, and both keep
// repeated keys apart only by chance.
class EntryCollector final : public YAML::EventHandler {
 public:
  const std::vector<Entry>& entries() const { return entries_; }
  // Of the first thing that is not a map of words; 0 when there is none.
  int bad_root_line() const { return bad_root_line_; }
  int bad_key_line() const { return bad_key_line_; }

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t) override {
    if (depth_ > 0) OnItem(mark, std::nullopt);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
    OnItem(mark, std::nullopt);
  }
  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t,
                const std::string& value) override {
    OnItem(mark, value);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&,
                       YAML::anchor_t, YAML::EmitterStyle::value) override {
    OnItem(mark, std::nullopt);
    // A value, as OnItem has just found.
    if (depth_ == 1 && key_next_) entries_.back().items.emplace();
    ++depth_;
  }
  void OnSequenceEnd() override { --depth_; }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t,
                  YAML::EmitterStyle::value) override {
    if (depth_ > 0) OnItem(mark, std::nullopt);
    ++depth_;
  }
  void OnMapEnd() override { --depth_; }

 private:
  // A key or a value of the outer map; what is nested deeper is part of one.
  void OnItem(const YAML::Mark& mark, std::optional<std::string> text) {
    const int line = mark.line + 1;
    if (depth_ == 0 && bad_root_line_ == 0) bad_root_line_ = line;
    if (depth_ == 2 && !entries_.empty() && entries_.back().items) {
      auto& items = entries_.back().items;
      text ? items->push_back(*text) : items.reset();
    }
    if (depth_ != 1) return;
    key_next_ = !key_next_;
    if (key_next_) {
      entries_.back().value = std::move(text);
      return;
    }
    if (!text && bad_key_line_ == 0) bad_key_line_ = line;
    entries_.push_back({.line = line, .key = text.value_or("")});
  }

  std::vector<Entry> entries_;
  int depth_ = 0;
  bool key_next_ = true;
  int bad_root_line_ = 0;
  int bad_key_line_ = 0;
};

// One file being read; `path` is for messages.
class FileParser {
 public:
  explicit FileParser(absl::string_view path) : path_(path) {}

  absl::Status Parse(absl::string_view text, Config* config) {
    EntryCollector collector;
    const absl::Status status = Collect(text, &collector);
    if (!status.ok()) return status;
    if (collector.bad_root_line() > 0) {
      return At(collector.bad_root_line(),
                "the file must hold `key: value` lines");
    }
    if (collector.bad_key_line() > 0) {
      return At(collector.bad_key_line(), "a key must be a word");
    }
    std::set<std::string> seen;
    for (const Entry& entry : collector.entries()) {
      if (!seen.insert(entry.key).second) {
        return At(entry.line,
                  absl::StrCat("key ", QuotedValue(entry.key), " is repeated"));
      }
      const absl::Status set = SetEntry(entry, config);
      if (!set.ok()) return At(entry.line, set.message());
    }
    const absl::Status fits = CheckRaft(config->raft);
    return fits.ok() ? fits
                     : InvalidValue(absl::StrCat(path_, ": ", fits.message()));
  }

 private:
  absl::Status Collect(absl::string_view text, EntryCollector* collector) {
    std::istringstream stream{std::string(text)};
    try {
      YAML::Parser parser(stream);
      if (!parser.HandleNextDocument(*collector)) return absl::OkStatus();
      EntryCollector rest;
      if (parser.HandleNextDocument(rest)) {
        return MakeError(
            ErrorCode::kParseFailed,
            absl::StrCat(path_, ":", 1 + CountLines(text),
                         ": there is text after the end of the settings"));
      }
    } catch (const YAML::Exception& error) {
      return MakeError(
          ErrorCode::kParseFailed,
          absl::StrCat(path_, ":", std::max(0, error.mark.line) + 1, ": ",
                       error.msg, DescribeTab(text)));
    }
    return absl::OkStatus();
  }

  static std::string DescribeTab(absl::string_view text) {
    int number = 0;
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      ++number;
      if (absl::StrContains(line.substr(0, line.find_first_not_of(" \t")),
                            '\t')) {
        return absl::StrCat("; line ", number, " is indented with a tab");
      }
    }
    return "";
  }

  static ptrdiff_t CountLines(absl::string_view text) {
    return std::count(text.begin(), text.end(), '\n');
  }

  static absl::Status SetEntry(const Entry& entry, Config* config) {
    const Setting* const setting = FindSetting(entry.key);
    if (setting == nullptr) return UnknownKey(entry.key);
    absl::Status status;
    if (setting->list && entry.items) {
      // Even an empty list overrides Nomad's keys.
      config->given.insert(entry.key);
      for (const std::string& item : *entry.items) {
        if (status.ok()) status = SetValue(*setting, item, config);
      }
    } else {
      status = entry.value ? SetValue(*setting, *entry.value, config)
                           : InvalidValue("must be a single value");
    }
    if (status.ok()) return status;
    return InvalidValue(absl::StrCat(entry.key, ": ", status.message()));
  }

  static absl::Status SetValue(const Setting& setting, const std::string& value,
                               Config* config) {
    const absl::Status plain = CheckQuotes(value);
    if (!plain.ok()) return plain;
    config->given.insert(std::string(setting.key));
    return setting.parse(value, config);
  }

  absl::Status At(int line, absl::string_view message) {
    return InvalidValue(absl::StrCat(path_, ":", line, ": ", message));
  }

  std::string path_;
};

// Whether there is neither a key nor a comment: {}, --- or a mark alone say no
// more than no byte does.
bool SaysNothing(absl::string_view text) {
  return !absl::StrContains(text, ":") && !absl::StrContains(text, "#");
}

// Takes the value of `setting` from a flag, else from the environment, if it is
// in one of them.
absl::Status Override(const Setting& setting, const ConfigFlags& flags,
                      EnvironmentReader environment, const ConfigHost& host,
                      Config* config) {
  std::optional<std::string> value;
  std::string source(setting.flag);
  const auto flag = flags.settings.find(std::string(setting.key));
  if (flag != flags.settings.end()) {
    value = flag->second;
  } else if (!setting.variable.empty()) {
    source = absl::StrCat("$", setting.variable);
    value = environment(std::string(setting.variable).c_str());
  }
  if (!value) return absl::OkStatus();
  absl::Status status =
      setting.path ? ResolvePath(*value, host, &*value) : absl::OkStatus();
  if (status.ok()) status = setting.parse(*value, config);
  // The environment is for other commands, too.
  if (flag != flags.settings.end()) {
    config->given.insert(std::string(setting.key));
  } else if (config->given.contains(std::string(setting.key))) {
    config->warnings.push_back(absl::StrCat(
        setting.key, " is taken from ", source, ", which overrides the file"));
  }
  if (status.ok()) return status;
  return InvalidValue(absl::StrCat(source, ": ", status.message()));
}

// Of the file `path`, what was read from it, and the files that it names.
absl::Status CheckSecrets(const std::string& path, bool key_inside,
                          bool token_inside, const ConfigHost& host,
                          Config* config) {
  for (const auto& [what, file] :
       std::initializer_list<std::pair<absl::string_view, std::string>>{
           {"bootstrap_key", key_inside ? path : ""},
           {"bootstrap_key", config->bootstrap_key_file},
           {"agent_token", token_inside ? path : ""},
           {"agent_token", config->agent.token_file},
           {"backup passphrase", config->backups.passphrase_file},
           {"web UI key", config->ui_key_file},
           {"seal key", config->seal_key_file}}) {
    if (file.empty()) continue;
    auto warning = host.CheckPrivate(what, file);
    if (!warning.ok()) return warning.status();
    if (!warning->empty()) config->warnings.push_back(*std::move(warning));
  }
  return absl::OkStatus();
}

absl::Status AddNomadFiles(const std::vector<ConfigFile>& files,
                           const ConfigFlags& flags,
                           EnvironmentReader environment,
                           const ConfigHost& host, Config* config) {
  if (files.empty()) return absl::OkStatus();
  if (flags.dev) return InvalidValue("--dev does not read Nomad's agent files");
  const absl::Status status =
      ApplyNomadFiles(files,
                      {.host = flags.explanation == nullptr ? &host : nullptr,
                       .has_key = environment("JACO_BOOTSTRAP_KEY") ||
                                  environment("JACO_BOOTSTRAP_KEY_FILE"),
                       .has_token = environment("JACO_AGENT_TOKEN").has_value(),
                       .explanation = flags.explanation},
                      config);
  return status.ok() ? CheckRaft(config->raft) : status;
}

}  // namespace

absl::Status CheckBootstrapKey(absl::string_view key) {
  constexpr size_t kBytesMin = 16;
  constexpr size_t kBytesMax = 1024;
  const bool fits = key.size() >= kBytesMin && key.size() <= kBytesMax &&
                    std::all_of(key.begin(), key.end(), absl::ascii_isgraph);
  if (fits) return absl::OkStatus();
  return InvalidValue(
      absl::StrCat("must be ", kBytesMin, " to ", kBytesMax,
                   " printable characters without spaces; generate a key with "
                   "`openssl rand -hex 32`"));
}

absl::StatusOr<Config> ParseConfig(absl::string_view text,
                                   absl::string_view path) {
  Config config;
  const absl::Status status = FileParser(path).Parse(AsYaml(text), &config);
  if (!status.ok()) return status;
  return config;
}

absl::Status CheckDev(const Config& config) {
  for (const char* key :
       {"data_dir", "seal_key_file", "bootstrap_expect", "retry_join",
        "bootstrap_key", "bootstrap_key_file", "remote_bootstrap",
        "leave_on_terminate", "agent_dir", "agent_servers"}) {
    const absl::string_view name = key;
    const bool is_empty_list =
        (name == "retry_join" && config.retry_join.empty()) ||
        (name == "agent_servers" && config.agent.servers.empty());
    if (!config.given.contains(key) || is_empty_list) continue;
    return InvalidValue(
        absl::StrCat(key,
                     " is set, but --dev would ignore it, because --dev runs a "
                     "single-server cluster with its data in memory. Remove "
                     "the setting or --dev"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Config> LoadConfig(const ConfigFlags& flags,
                                  EnvironmentReader environment,
                                  const ConfigHost& host) {
  std::optional<std::string> named = flags.config;
  if (!named) named = environment("JACO_CONFIG");
  std::vector<std::string> paths = flags.more_configs;
  if (named || !flags.dev)
    paths.insert(paths.begin(),
                 named.value_or(std::string(kDefaultConfigPath)));
  const auto files = ReadConfigFiles(paths, host);
  if (!files.ok()) return files.status();
  const ConfigFile yaml = files->yaml.value_or(
      ConfigFile{named.value_or(std::string(kDefaultConfigPath)), ""});
  const std::string& path = yaml.path;
  auto config = ParseConfig(yaml.bytes, path);
  if (!config.ok()) return config.status();
  const bool key_inside = !config->bootstrap_key.empty();
  const bool token_inside = !config->agent.token.empty();
  if (absl::Status applied =
          AddNomadFiles(files->nomad, flags, environment, host, &*config);
      !applied.ok()) {
    return applied;
  }
  for (const Setting& setting : Settings()) {
    const absl::Status status =
        Override(setting, flags, environment, host, &*config);
    if (!status.ok()) return status;
  }
  if (files->yaml && files->nomad.empty() && path != "/dev/null" &&
      SaysNothing(yaml.bytes)) {
    config->warnings.push_back(
        absl::StrCat(path, " is empty: using the defaults, with data in ",
                     config->data_dir));
  }
  if (absl::Status fits = CheckSettingConflicts(&*config); !fits.ok()) {
    return InvalidValue(absl::StrCat(path, ": ", fits.message()));
  }
  if (flags.explanation != nullptr) return config;
  if (absl::Status kept =
          CheckSecrets(path, key_inside, token_inside, host, &*config);
      !kept.ok()) {
    return kept;
  }
  if (config->node_name.empty()) {
    const absl::Status status = ParseNodeName(host.Name(), &config->node_name);
    if (!status.ok()) {
      return InvalidValue(absl::StrCat("the name of this host, ",
                                       status.message(), "; set node_name in ",
                                       path));
    }
  }
  return config;
}

}  // namespace jaco::cmd
