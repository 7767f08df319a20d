#include "jaco/cmd/config/etcd_flags.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/io/host_address.h"
#include "jaco/cmd/config/setting_values.h"

namespace jaco::cmd {
namespace {

struct FlagKind {
  absl::string_view name;
  // True for a boolean flag, whose value is true unless another follows "=".
  bool is_switch = false;
  bool is_used = true;
};

constexpr FlagKind Used(absl::string_view name) { return {.name = name}; }
constexpr FlagKind UsedSwitch(absl::string_view name) {
  return {.name = name, .is_switch = true};
}
// Ignored flags configure things that jacod handles in its own way.
constexpr FlagKind Ignored(absl::string_view name) {
  return {.name = name, .is_used = false};
}
constexpr FlagKind IgnoredSwitch(absl::string_view name) {
  return {.name = name, .is_switch = true, .is_used = false};
}

constexpr FlagKind kFlags[] = {
    Used("config-file"),
    UsedSwitch("force-new-cluster"),
    Used("name"),
    Used("data-dir"),
    Used("listen-client-urls"),
    Used("advertise-client-urls"),
    Used("listen-peer-urls"),
    Used("initial-advertise-peer-urls"),
    Used("initial-cluster"),
    Used("initial-cluster-token"),
    Used("initial-cluster-state"),
    Used("heartbeat-interval"),
    Used("election-timeout"),
    Used("log-level"),
    Used("quota-backend-bytes"),
    Used("auto-compaction-mode"),
    Used("auto-compaction-retention"),
    Used("cert-file"),
    Used("key-file"),
    Used("trusted-ca-file"),
    UsedSwitch("client-cert-auth"),
    // If no certificate is configured, jacod presents its own.
    UsedSwitch("auto-tls"),
    Ignored("auth-token"),
    Ignored("cors"),
    IgnoredSwitch("enable-grpc-gateway"),
    IgnoredSwitch("enable-pprof"),
    IgnoredSwitch("enable-v2"),
    Ignored("host-whitelist"),
    IgnoredSwitch("initial-election-tick-advance"),
    Ignored("log-outputs"),
    Ignored("logger"),
    Ignored("max-concurrent-streams"),
    Ignored("max-request-bytes"),
    Ignored("max-snapshots"),
    Ignored("max-txn-ops"),
    Ignored("max-wals"),
    Ignored("metrics"),
    IgnoredSwitch("peer-auto-tls"),
    Ignored("peer-cert-file"),
    IgnoredSwitch("peer-client-cert-auth"),
    Ignored("peer-key-file"),
    Ignored("peer-trusted-ca-file"),
    IgnoredSwitch("pre-vote"),
    Ignored("snapshot-count"),
    IgnoredSwitch("strict-reconfig-check"),
};

const FlagKind* FindFlag(absl::string_view name) {
  const auto* const found =
      std::find_if(std::begin(kFlags), std::end(kFlags),
                   [name](const FlagKind& flag) { return flag.name == name; });
  return found == std::end(kFlags) ? nullptr : found;
}

std::string VariableOf(absl::string_view name) {
  return absl::StrCat(
      "ETCD_", absl::AsciiStrToUpper(absl::StrReplaceAll(name, {{"-", "_"}})));
}

// Applies etcd's defaults.
void SetDefaults(EtcdFlags* flags) {
  auto& values = flags->values;
  values.emplace("name", "default");
  values.emplace("data-dir", values["name"] + ".etcd");
  values.emplace("listen-client-urls", "http://localhost:2379");
  values.emplace("listen-peer-urls", "http://localhost:2380");
  values.emplace("initial-advertise-peer-urls", "http://localhost:2380");
  values.emplace("advertise-client-urls", values["listen-client-urls"]);
  values.emplace(
      "initial-cluster",
      absl::StrCat(values["name"], "=", values["initial-advertise-peer-urls"]));
  values.emplace("initial-cluster-token", "etcd-cluster");
  values.emplace("initial-cluster-state", "new");
  values.emplace("auto-compaction-mode", "periodic");
  values.emplace("auto-compaction-retention", "0");
}

absl::Status Bad(absl::string_view flag, absl::string_view why) {
  return InvalidValue(absl::StrCat("--", flag, ": ", why));
}

// ---- Settings.

struct Url {
  std::string scheme;
  HostPort address;
};

absl::StatusOr<Url> ParseUrl(absl::string_view flag, absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits("://", 1));
  const auto address = ParseHostPort(absl::StripSuffix(parts.second, "/"));
  if ((parts.first != "http" && parts.first != "https") || !address.ok()) {
    return Bad(flag,
               absl::StrCat(QuotedValue(text),
                            " is not a URL such as http://10.0.0.5:2379"));
  }
  return Url{.scheme = std::string(parts.first), .address = *address};
}

absl::StatusOr<std::vector<Url>> ParseUrls(const EtcdFlags& flags,
                                           const std::string& flag) {
  std::vector<Url> urls;
  for (const absl::string_view text : absl::StrSplit(flags.Get(flag), ',')) {
    auto url = ParseUrl(flag, text);
    if (!url.ok()) return url.status();
    urls.push_back(*std::move(url));
  }
  return urls;
}

bool IsLocal(const std::string& host) {
  return host == "localhost" || IsLoopbackAddress(host);
}

// Returns the host of `url`, with localhost replaced by 127.0.0.1.
std::string HostOf(const Url& url) {
  return url.address.host == "localhost" ? "127.0.0.1" : url.address.host;
}

std::string Listed(const std::vector<Url>& urls) {
  std::vector<std::string> texts;
  texts.reserve(urls.size());
  for (const Url& url : urls) {
    texts.push_back(absl::StrCat("\"", url.scheme, "://",
                                 JoinHostPort(HostOf(url), url.address.port),
                                 "\""));
  }
  return absl::StrCat("[", absl::StrJoin(texts, ", "), "]");
}

class SettingsWriter {
 public:
  void Add(absl::string_view key, absl::string_view value) {
    absl::StrAppend(&text_, key, ": \"", absl::CHexEscape(value), "\"\n");
  }
  void AddList(absl::string_view key, absl::string_view value) {
    absl::StrAppend(&text_, key, ": ", value, "\n");
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_ =
      "# Generated by jaco-etcd from its flags. Overwritten at every start.\n";
};

// Returns the name and peer URL of each member in --initial-cluster.
absl::StatusOr<std::vector<std::pair<std::string, Url>>> ParseMembers(
    const EtcdFlags& flags) {
  constexpr char kFlag[] = "initial-cluster";
  std::vector<std::pair<std::string, Url>> members;
  for (const absl::string_view text : absl::StrSplit(flags.Get(kFlag), ',')) {
    const std::pair<std::string, absl::string_view> parts =
        absl::StrSplit(text, absl::MaxSplits('=', 1));
    auto url = ParseUrl(kFlag, parts.second);
    if (!url.ok()) return url.status();
    members.emplace_back(parts.first, *std::move(url));
  }
  return members;
}

// The number of ports after the highest known port that are left free for other
// servers on this host.
constexpr int kReservedClientPorts = 20;

// A well-known bootstrap key for clusters that listen only on loopback. Other
// clusters need a secret in $JACO_BOOTSTRAP_KEY, which jacod reads itself.
constexpr char kLocalKey[] = "servers-on-loopback";

bool AreLocal(const std::vector<std::pair<std::string, Url>>& members) {
  return std::all_of(members.begin(), members.end(), [](const auto& member) {
    return IsLocal(member.second.address.host);
  });
}

absl::Status AddCluster(const EtcdFlags& flags, SettingsWriter* settings) {
  const auto members = ParseMembers(flags);
  if (!members.ok()) return members.status();
  const std::string& state = flags.Get("initial-cluster-state");
  if (state != "new" && state != "existing") {
    return Bad("initial-cluster-state", "must be new or existing");
  }
  if (state == "new") {
    settings->Add("bootstrap_expect", absl::StrCat(members->size()));
  }
  std::vector<std::string> others;
  for (const auto& [name, url] : *members) {
    if (name == flags.Get("name")) continue;
    others.push_back(
        absl::StrCat("\"", JoinHostPort(HostOf(url), url.address.port), "\""));
  }
  if (!others.empty()) {
    settings->AddList("retry_join",
                      absl::StrCat("[", absl::StrJoin(others, ", "), "]"));
  }
  if (AreLocal(*members)) settings->Add("bootstrap_key", kLocalKey);
  return absl::OkStatus();
}

absl::Status AddClients(const EtcdFlags& flags, SettingsWriter* settings) {
  const auto listen = ParseUrls(flags, "listen-client-urls");
  if (!listen.ok()) return listen.status();
  auto advertised = ParseUrls(flags, "advertise-client-urls");
  if (!advertised.ok()) return advertised.status();
  // Many configurations advertise 0.0.0.0, which clients cannot connect to.
  std::erase_if(*advertised,
                [](const Url& url) { return IsAnyAddress(url.address.host); });
  settings->AddList("etcd_listen", Listed(*listen));
  settings->AddList("etcd_advertise_urls", Listed(*advertised));
  // An http:// URL in the flags is an explicit request for cleartext.
  settings->Add("etcd_allow_cleartext", "true");
  for (const auto& [flag, key] :
       {std::pair("cert-file", "etcd_cert_file"),
        std::pair("key-file", "etcd_key_file"),
        std::pair("trusted-ca-file", "etcd_trusted_ca_file")}) {
    const auto path = flags.values.find(flag);
    if (path == flags.values.end() || path->second.empty()) continue;
    settings->Add(key, std::filesystem::absolute(path->second).string());
  }
  return absl::OkStatus();
}

// In etcd, 0 selects the default quota and a negative value disables the quota.
absl::Status AddQuota(const EtcdFlags& flags, SettingsWriter* settings) {
  constexpr char kFlag[] = "quota-backend-bytes";
  const auto value = flags.values.find(kFlag);
  if (value == flags.values.end()) return absl::OkStatus();
  int64_t bytes = 0;
  if (!absl::SimpleAtoi(value->second, &bytes)) {
    return Bad(kFlag,
               absl::StrCat(QuotedValue(value->second), " is not a number"));
  }
  if (bytes != 0) {
    settings->Add("keys_quota_bytes",
                  absl::StrCat(std::max<int64_t>(bytes, 0)));
  }
  return absl::OkStatus();
}

// Translates the auto-compaction flags. By default etcd keeps all history. A
// number without a unit means hours or revisions, depending on the mode.
absl::Status AddRetention(const EtcdFlags& flags, SettingsWriter* settings) {
  constexpr char kMode[] = "auto-compaction-mode";
  constexpr char kFlag[] = "auto-compaction-retention";
  const std::string& mode = flags.Get(kMode);
  const std::string& value = flags.Get(kFlag);
  const bool counts = mode == "revision";
  if (!counts && mode != "periodic") {
    return Bad(kMode, "must be periodic or revision");
  }
  int64_t number = 0;
  const bool is_number = absl::SimpleAtoi(value, &number);
  absl::Duration time = absl::Hours(number);
  const bool is_known =
      is_number || (!counts && absl::ParseDuration(value, &time));
  if (!is_known || number < 0 || time < absl::ZeroDuration()) {
    return Bad(kFlag, absl::StrCat(QuotedValue(value), " is not a ",
                                   counts ? "number" : "duration such as 12h"));
  }
  if (counts) time = absl::ZeroDuration();
  settings->Add(
      "keys_history_seconds",
      absl::StrCat(absl::ToInt64Seconds(absl::Ceil(time, absl::Seconds(1)))));
  if (counts) settings->Add("keys_history_revisions", absl::StrCat(number));
  return absl::OkStatus();
}

// Translates the peer flags. If all members are on this host, they use the
// well-known kLocalKey, so a wildcard in --listen-peer-urls is replaced by
// loopback to keep other hosts out.
absl::Status AddPeers(const EtcdFlags& flags, uint16_t raft_port,
                      SettingsWriter* settings) {
  const auto listen = ParseUrls(flags, "listen-peer-urls");
  if (!listen.ok()) return listen.status();
  const auto advertised = ParseUrls(flags, "initial-advertise-peer-urls");
  if (!advertised.ok()) return advertised.status();
  const auto members = ParseMembers(flags);
  if (!members.ok()) return members.status();
  const bool is_seen = IsAnyAddress(listen->front().address.host);
  const std::string host =
      is_seen && AreLocal(*members) ? "127.0.0.1" : HostOf(listen->front());
  settings->Add("listen_addr",
                JoinHostPort(host, listen->front().address.port));
  settings->Add("cluster_addr", JoinHostPort(host, raft_port));
  settings->Add("advertise", HostOf(advertised->front()));
  settings->AddList("etcd_advertise_peer_urls", Listed(*advertised));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<EtcdFlags> ParseEtcdFlags(
    absl::Span<const std::string> arguments, EnvironmentReader environment) {
  std::map<std::string, std::string> values;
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
    const FlagKind* const flag = FindFlag(name);
    if (flag == nullptr) {
      return InvalidValue(
          absl::StrCat("unknown flag --", name, ": jacod has no equivalent"));
    }
    if (!value && flag->is_switch) value = "true";
    if (!value && ++i < arguments.size()) value = arguments[i];
    if (!value) return Bad(name, "a value is required");
    values[std::string(name)] = *value;
  }
  for (const FlagKind& flag : kFlags) {
    const auto value = environment(VariableOf(flag.name).c_str());
    if (value) values.emplace(flag.name, *value);
  }
  return CompleteFlags(std::move(values));
}

EtcdFlags CompleteFlags(std::map<std::string, std::string> values) {
  EtcdFlags flags = {.values = std::move(values), .ignored = {}};
  for (const auto& [name, value] : flags.values) {
    const FlagKind* const flag = FindFlag(name);
    if (flag == nullptr || !flag->is_used) {
      flags.ignored.push_back(absl::StrCat("--", name));
    }
  }
  SetDefaults(&flags);
  return flags;
}

std::string EtcdHelp() {
  std::string text =
      "Start jacod with etcd's command-line flags.\n\n"
      "Usage: jaco-etcd [OPTIONS]\n\n"
      "Options that have the same meaning as in etcd:\n";
  for (const bool is_used : {true, false}) {
    if (!is_used) text += "\nOptions without effect:\n";
    for (const FlagKind& flag : kFlags) {
      if (flag.is_used != is_used) continue;
      absl::StrAppend(&text, "  --", flag.name, flag.is_switch ? "" : " TEXT",
                      "\n");
    }
  }
  return text +
         "\n"
         "Each option can also be set by a variable, such as $ETCD_NAME. "
         "Servers on\n"
         "different hosts authenticate each other with the secret in "
         "$JACO_BOOTSTRAP_KEY.\n";
}

absl::StatusOr<std::string> RaftAddressOf(const EtcdFlags& flags,
                                          uint16_t raft_port) {
  const auto urls = ParseUrls(flags, "initial-advertise-peer-urls");
  if (!urls.ok()) return urls.status();
  return JoinHostPort(HostOf(urls->front()), raft_port);
}

// The Raft port must avoid the client ports of the other members. No flag gives
// those ports, so assume the common choice: the peer port minus one. Members
// whose preferred Raft port is taken each search from a different port, so that
// they do not pick the same one when they start together.
absl::StatusOr<uint16_t> FirstRaftPortOf(const EtcdFlags& flags) {
  const auto listen = ParseUrls(flags, "listen-peer-urls");
  if (!listen.ok()) return listen.status();
  const auto own = ParseUrls(flags, "initial-advertise-peer-urls");
  if (!own.ok()) return own.status();
  const auto clients = ParseUrls(flags, "listen-client-urls");
  if (!clients.ok()) return clients.status();
  const auto members = ParseMembers(flags);
  if (!members.ok()) return members.status();
  const int peer_port = listen->front().address.port;
  std::set<int> taken = {peer_port};
  int rank = 0;
  for (const auto& [name, url] : *members) {
    if (HostOf(url) != HostOf(own->front())) continue;
    taken.insert({url.address.port - 1, url.address.port});
    if (url.address.port < peer_port) ++rank;
  }
  for (const Url& url : *clients) taken.insert(url.address.port);
  return static_cast<uint16_t>(taken.contains(peer_port + 1)
                                   ? *taken.rbegin() + kReservedClientPorts +
                                         rank
                                   : peer_port + 1);
}

absl::StatusOr<std::string> SettingsOf(const EtcdFlags& flags,
                                       const EtcdServerLayout& place) {
  SettingsWriter settings;
  settings.Add("node_name", flags.Get("name"));
  settings.Add("data_dir", place.data_dir);
  settings.Add("unix_socket", place.socket);
  absl::Status status = AddPeers(flags, place.raft_port, &settings);
  if (status.ok()) status = AddClients(flags, &settings);
  if (status.ok()) status = AddCluster(flags, &settings);
  if (!status.ok()) return status;
  // As in etcd, setting a trusted CA implies client certificate authentication.
  const auto authority = flags.values.find("trusted-ca-file");
  const auto wanted = flags.values.find("client-cert-auth");
  if ((authority != flags.values.end() && !authority->second.empty()) ||
      (wanted != flags.values.end() && wanted->second == "true")) {
    settings.Add("etcd_client_cert_auth", "true");
  }
  for (const auto& [flag, key] :
       {std::pair("heartbeat-interval", "heartbeat_interval_ms"),
        std::pair("election-timeout", "election_timeout_ms"),
        std::pair("log-level", "log_level")}) {
    const auto value = flags.values.find(flag);
    if (value != flags.values.end()) settings.Add(key, value->second);
  }
  status = AddQuota(flags, &settings);
  if (status.ok()) status = AddRetention(flags, &settings);
  if (!status.ok()) return status;
  return settings.text();
}

}  // namespace jaco::cmd
