#include "jaco/sim/cluster/lifecycle/daemon/settings_model.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/node_facts.h"
#include "jaco/app/config/server_options.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/server/crypto/keyring.h"
#include "jaco/sim/cluster/lifecycle/daemon/setting_table.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/sim/env/sim_host.h"

namespace jaco::sim {
namespace {

class SettingsModel {
 public:
  explicit SettingsModel(SettingsCase intent) : case_(std::move(intent)) {
    PredictPorts();
    PredictDependencies();
    PredictPeerCertificates();
    PredictEtcdListeners();
    PredictSecrets();
  }

  std::string Check() {
    const absl::Status status = LoadAndCompare();
    for (const auto& [code, mention] : case_.refusals) {
      if (!status.ok() && CodeOf(status) == code &&
          absl::StrContains(status.message(), mention))
        return "";
    }
    if (!status.ok())
      difference_ = absl::StrCat("unexpected error: ", status.message());
    if (status.ok() && !case_.refusals.empty())
      difference_ = "no error about " + case_.refusals[0].second;
    return difference_.empty()
               ? ""
               : absl::StrCat(difference_, "; ", case_.ToString());
  }

 private:
  struct Address {
    // Accepts a host, host:port or a URL.
    explicit Address(std::string text) {
      if (absl::StrContains(text, "//")) text.erase(0, text.find("//") + 2);
      if (text.starts_with("[") || std::ranges::count(text, ':') == 1) {
        port = text.substr(text.rfind(':') + 1);
        text.erase(text.rfind(':'));
      }
      host = absl::StrReplaceAll(text, {{"[", ""}, {"]", ""}});
    }

    bool IsIpv6() const { return absl::StrContains(host, ':'); }
    bool IsAny() const { return host == "0.0.0.0" || host == "::"; }
    bool IsLoopback() const {
      return host.starts_with("127.") || host == "::1";
    }

    std::string host;
    std::string port;
  };

  const std::string& Value(const char* key) const {
    return case_.values.at(key);
  }
  bool Has(const char* key) const {
    return !Value(key).empty() && Value(key) != "0";
  }
  int64_t Number(const char* key) const { return std::stoll(Value(key)); }
  std::vector<std::string> Items(const char* key) const {
    return absl::StrSplit(Value(key), ',', absl::SkipEmpty());
  }

  void PredictPorts() {
    std::vector<Address> bound;
    if (!Has("etcd_membership") ||
        Value("cluster_addr") != Value("listen_addr"))
      bound.emplace_back(Value("cluster_addr"));
    for (const char* key :
         {"listen_addr", "api_listeners", "dns_listen", "etcd_listen",
          "etcd_http_listen", "etcd_metrics_listen"}) {
      for (const std::string& item : Items(key)) {
        const Address next(item);
        if (next.port.empty() || next.port == "0") continue;
        const auto clashes = [&](const Address& other) {
          return next.port == other.port && next.IsIpv6() == other.IsIpv6() &&
                 (next.host == other.host || next.IsAny() || other.IsAny());
        };
        case_.RefuseIf(std::ranges::any_of(bound, clashes), ":" + next.port);
        bound.push_back(next);
      }
    }
  }

  void PredictDependencies() {
    constexpr std::pair<const char*, const char*> kNeeds[] = {
        {"authoritative_region", "region"},
        {"backup_dir", "backup_passphrase_file"},
        {"backup_passphrase_file", "backup_dir"},
        {"ui_cert_file", "ui_key_file"},
        {"ui_key_file", "ui_cert_file"},
        {"etcd_cert_file", "etcd_key_file"},
        {"etcd_key_file", "etcd_cert_file"},
        {"etcd_client_cert_auth", "etcd_trusted_ca_file"},
        {"etcd_client_crl_file", "etcd_client_cert_auth"},
        {"etcd_client_hostnames", "etcd_client_cert_auth"},
        {"etcd_tls_min_version", "etcd_tls_max_version"},
        {"etcd_peer_cert_file", "etcd_membership"},
        {"etcd_peer_allow_unauthenticated", "etcd_membership"},
        {"etcd_peer_client_cert_auth", "etcd_peer_cert_file"},
        {"etcd_peer_trusted_ca_file", "etcd_peer_cert_file"},
        {"etcd_peer_client_cert_file", "etcd_peer_cert_file"},
        {"agent_token_file", "agent_servers"},
        {"agent_ca_file", "agent_servers"},
        {"agent_servers", "agent_ca_file"}};
    for (const auto& [key, needed] : kNeeds)
      case_.RefuseIf(Has(key) && !Has(needed), needed);
    case_.RefuseIf(Has("etcd_tls_min_version") && Has("etcd_cipher_suites"),
                   "etcd_cipher_suites");
    case_.RefuseIf(
        Has("agent_servers") && Has("agent_token") == Has("agent_token_file"),
        "agent_token");
    case_.RefuseIf(
        Number("election_timeout_ms") < 3 * Number("heartbeat_interval_ms"),
        "election_timeout_ms");
    case_.RefuseIf(Has("bootstrap_key") && Has("bootstrap_key_file"),
                   "both set");
    case_.RefuseIf((Number("bootstrap_expect") > 1 || Has("retry_join")) &&
                       !HasBootstrapKey() && !Has("etcd_peer_cert_file") &&
                       !Has("etcd_peer_allow_unauthenticated"),
                   "need a bootstrap_key");
    if (!case_.flags.dev) return;
    for (const char* key :
         {"data_dir", "seal_key_file", "bootstrap_expect", "retry_join",
          "bootstrap_key", "bootstrap_key_file", "remote_bootstrap",
          "leave_on_terminate", "agent_dir", "agent_servers"}) {
      case_.RefuseIf(case_.keys_in_file.contains(key) ||
                         case_.flags.settings.contains(key),
                     key);
    }
  }

  bool HasBootstrapKey() const {
    return Has("bootstrap_key") || Has("bootstrap_key_file");
  }

  void PredictPeerCertificates() {
    case_.RefuseIf(Has("etcd_peer_cert_file") != Has("etcd_peer_key_file") ||
                       Has("etcd_peer_client_cert_file") !=
                           Has("etcd_peer_client_key_file"),
                   "set together");
    if (Has("etcd_peer_client_cert_auth") || Has("etcd_peer_trusted_ca_file"))
      return;
    case_.RefuseIf(Has("etcd_peer_crl_file") || Has("etcd_peer_common_names") ||
                       Has("etcd_peer_hostnames") ||
                       (Has("etcd_peer_cert_file") &&
                        !Has("etcd_peer_allow_unauthenticated")),
                   "etcd_peer_trusted_ca_file");
  }

  void PredictEtcdListeners() {
    size_t with_tls = 0;
    size_t without_tls = 0;
    for (const char* key : {"etcd_listen", "etcd_http_listen"}) {
      for (const std::string& url : Items(key)) {
        ++(absl::StrContains(url, "s://") ? with_tls : without_tls);
        case_.RefuseIf(url.starts_with("http://") &&
                           !Address(url).IsLoopback() &&
                           !Has("etcd_allow_cleartext"),
                       url);
      }
    }
    if (!Has("etcd_client_cert_auth")) return;
    case_.RefuseIf(with_tls == 0 && without_tls > 0, "needs https://");
    case_.warnings += without_tls;
  }

  void PredictSecrets() {
    const std::string& seal = Value("seal_key_file");
    const std::string& bootstrap = Value("bootstrap_key_file");
    case_.RefuseIf(!seal.empty() && seal != "/key", "seal_key_file");
    case_.RefuseIf(!bootstrap.empty() && bootstrap != "/key", bootstrap,
                   bootstrap == "/bad-key" ? ErrorCode::kValidationFailed
                                           : ErrorCode::kNotFound);
    std::vector<std::string> files = {
        seal, bootstrap, Value("agent_token_file"),
        Value("backup_passphrase_file"), Value("ui_key_file")};
    for (const char* key : {"bootstrap_key", "agent_token"}) {
      if (case_.keys_in_file.contains(key)) files.push_back(case_.path);
    }
    for (const std::string& file : files) {
      if (file.empty()) continue;
      case_.RefuseIf(file == case_.host.public_file, file,
                     ErrorCode::kPermissionDenied);
      if (file == case_.host.group_file) ++case_.warnings;
    }
  }

  absl::Status LoadAndCompare() {
    const auto environment =
        [this](const char* name) -> std::optional<std::string> {
      if (!case_.environment.contains(name)) return std::nullopt;
      return case_.environment.at(name);
    };
    const auto config = cmd::LoadConfig(case_.flags, environment, case_.host);
    if (!config.ok()) return config.status();
    if (absl::Status dev = cmd::CheckDev(*config); case_.flags.dev && !dev.ok())
      return dev;
    SimFileSystem files(Prng(1));
    for (const char* path : {"/key", "/bad-key"}) {
      JACO_CHECK(files.Open(path, env::OpenMode::kCreate)
                     .value()
                     ->WriteAt(0, case_.host.files[path])
                     .ok());
    }
    const auto key = cmd::ReadBootstrapKey(*config, files);
    if (!key.ok()) return key.status();
    auto options =
        cmd::ServerOptionsOf(*config, /*peer_port=*/77, files, case_.host);
    if (!options.ok()) return options.status();
    options->bootstrap = cmd::BootstrapOptionsOf(*config);

    for (const SettingRow& row :
         SettingRows(*config, cmd::AppSettingsOf(*config, *options)))
      Compare(row.key, row.value, case_.values.at(std::string(row.key)));
    Compare("the number of warnings", config->warnings.size(), case_.warnings);
    Compare("the bootstrap key", *key,
            Has("bootstrap_key_file") ? SettingsCase::kKey
                                      : Value("bootstrap_key"));
    CompareAddresses(*options);
    CompareDerivedOptions(*options);
    return CompareAgent(*config);
  }

  std::string Advertised(const char* key, Address address) const {
    for (const char* setting : {"advertise", key}) {
      const Address given(Value(setting));
      if (!given.host.empty()) address.host = given.host;
      if (!given.port.empty()) address.port = given.port;
    }
    return absl::StrCat(
        address.IsIpv6() ? "[" + address.host + "]" : address.host, ":",
        address.port);
  }

  void CompareAddresses(const server::ServerOptions& options) {
    const Address api(Value("listen_addr"));
    Address peers(Value("cluster_addr"));
    peers.port = "77";
    if (peers.IsAny() && !api.IsAny() && !api.IsLoopback())
      peers.host = api.host;
    Compare("the peer address", options.peer_address,
            Advertised("advertise_peers", peers));
    Compare("the API address", options.bootstrap.api_address,
            Advertised("advertise_api", api));

    std::set<std::string> hosts = {"localhost", "127.0.0.1", "::1"};
    if (!absl::StrContains(case_.host.name, ' ')) hosts.insert(case_.host.name);
    for (const char* key :
         {"tls_names", "advertise", "advertise_api", "advertise_peers",
          "node_name", "listen_addr", "cluster_addr", "api_listeners"}) {
      for (const std::string& item : Items(key))
        hosts.insert(Address(item).host);
    }
    const std::set<std::string> actual(options.certificate_hosts.begin(),
                                       options.certificate_hosts.end());
    // A certificate has space for only 16 hosts.
    if (hosts.size() > 16) return;
    Compare("the certificate's list of hosts", absl::StrJoin(actual, ","),
            absl::StrJoin(hosts, ","));
  }

  void CompareDerivedOptions(const server::ServerOptions& options) {
    const bool is_etcd = Has("etcd_membership");
    Compare("listed_only", options.bootstrap.listed_only,
            is_etcd && !HasBootstrapKey());
    Compare("listed_as", absl::StrJoin(options.bootstrap.listed_as, ","),
            is_etcd ? Value("etcd_initial_peer_urls") : "");
    Compare("cleanup_dead_servers",
            options.autopilot.config.cleanup_dead_servers(), !is_etcd);
    uint64_t flush_bytes =
        std::clamp<uint64_t>(case_.host.disk_bytes / 32, 8 << 20, 64 << 20);
    if (uint64_t memory = 0;
        Has("memory_budget_bytes") &&
        absl::SimpleAtoi(Value("memory_budget_bytes"), &memory)) {
      flush_bytes = std::min(flush_bytes, memory / 64);
    }
    Compare("the size of a flush", options.keys.flush_bytes, flush_bytes);
    Compare("having the seal key",
            options.seal_key != nullptr &&
                absl::StrContains(options.seal_key->Encode(),
                                  absl::HexStringToBytes(SettingsCase::kKey)),
            Has("seal_key_file"));
  }

  // A server passes settings to its agent as text.
  absl::Status CompareAgent(const cmd::Config& config) {
    auto passed = cmd::ParseConfig(cmd::AgentSettingsText(config),
                                   "the agent's settings");
    if (!passed.ok()) return passed.status();
    passed->agent.enabled = config.agent.enabled;
    if (passed->agent != config.agent)
      difference_ = "the agent gets other settings";
    Compare("the agent's socket", passed->unix_socket, Value("unix_socket"));
    Compare(
        "the agent's directory", cmd::AgentDirectoryOf(*passed),
        Has("agent_dir") ? Value("agent_dir") : Value("data_dir") + "/agent");
    CompareNode(*passed);
    return absl::OkStatus();
  }

  // The first numeric address counts, and loopback only if there is no other.
  std::string NodeAddress(std::string detected) const {
    // The machine does not have the interface of the samples.
    if (Has("agent_network_interface")) return "127.0.0.1";
    for (const char* key : {"advertise", "advertise_api", "advertise_peers",
                            "listen_addr", "cluster_addr"}) {
      const Address address(Value(key));
      if (!Has(key) || address.IsAny() || address.host.ends_with(".example"))
        continue;
      if (!address.IsLoopback()) return address.host;
      detected = address.host;
    }
    return detected;
  }

  int64_t Offered(const std::string& resource, int64_t measured) const {
    const int64_t given = Number(("agent_" + resource).c_str());
    const int64_t reserved = Number(("agent_reserved_" + resource).c_str());
    return std::max<int64_t>((given > 0 ? given : measured) - reserved, 1);
  }

  void CompareNode(const cmd::Config& config) {
    const bool is_arm = case_.is_arm;
    cmd::Machine machine;
    machine.facts = SimHost("10.0.0.7").Facts("/");
    machine.architecture = is_arm ? "aarch64" : "x86_64";
    machine.os_release = "ID_LIKE=debian\nVERSION_ID=\"24.04\"\nID=ubuntu\n";
    machine.cpu_info = "model\t: 1\nmodel name\t: A: B\ncpu MHz\t\t: 2450.1\n";
    if (is_arm) machine.cpu_khz_max = "1999000\n";
    if (is_arm) machine.isolation = absl::NotFoundError("no runc");
    const jobs::HostFacts facts = cmd::FactsOf(config, machine);
    const auto compare = [&](const char* key, const absl::AlphaNum& actual,
                             absl::string_view measured = "") {
      Compare(absl::StrCat("the node's ", key), actual,
              Has(key) ? Value(key) : measured);
    };
    compare("node_name", facts.name());
    compare("datacenter", facts.datacenter());
    compare("node_class", facts.node_class());
    Compare("the node's CPU", facts.capacity().cpu_mhz(),
            Offered("cpu_mhz", is_arm ? 7996 : 10000));
    Compare("the node's memory", facts.capacity().memory_mb(),
            Offered("memory_mb", 8192));
    Compare("the node's disk", facts.capacity().disk_mb(),
            Offered("disk_mb", 102400));
    std::set<std::string> meta;
    for (const auto& pair : facts.meta())
      meta.insert(absl::StrCat(pair.key(), "=", pair.value()));
    compare("node_meta", absl::StrJoin(meta, ","));
    std::map<std::string, std::string> attributes;
    for (const auto& pair : facts.attributes())
      attributes[pair.key()] = pair.value();
    compare("agent_raw_exec", attributes["driver.raw_exec"]);
    const std::pair<std::string, std::string> expected[] = {
        {"os.name", "ubuntu"},
        {"os.version", "24.04"},
        {"cpu.modelname", "A: B"},
        {"cpu.numcores", "4"},
        {"cpu.arch", is_arm ? "arm64" : "amd64"},
        {"driver.exec", is_arm ? "0" : "1"},
        {"unique.network.ip-address", NodeAddress("10.0.0.7")}};
    for (const auto& [key, value] : expected)
      Compare(key, attributes[key], value);
  }

  void Compare(absl::string_view what, const absl::AlphaNum& actual,
               const absl::AlphaNum& expected) {
    if (!difference_.empty() || actual.Piece() == expected.Piece()) return;
    difference_ = absl::StrCat(what, " is \"", actual, "\" instead of \"",
                               expected, "\"");
  }

  SettingsCase case_;
  std::string difference_;
};

}  // namespace

std::string CheckSettings(SettingsCase intent) {
  return SettingsModel(std::move(intent)).Check();
}

}  // namespace jaco::sim
