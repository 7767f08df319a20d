#include "jaco/app/config/nomad/nomad_config.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/node_facts.h"
#include "jaco/app/config/settings.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::Pair;

constexpr char kLoneServer[] =
    "server { enabled = true, bootstrap_expect = 1 }\n";
constexpr char kServerAndClient[] =
    "server { enabled = true, bootstrap_expect = 1 } client { enabled = true "
    "}\n";
constexpr char kGossipKey[] = "MDEyMzQ1Njc4OWFiY2RlZg==";

class NomadConfigTest : public testing::Test, public ConfigHost {
 public:
  std::string Name() const override { return "host"; }
  absl::StatusOr<std::optional<std::string>> ReadFile(
      const std::string& path, size_t bytes_max) const override {
    if (!files.contains(path)) return std::nullopt;
    return files.at(path).substr(0, bytes_max);
  }
  absl::StatusOr<std::string> CheckPrivate(
      absl::string_view /*what*/, const std::string& path) const override {
    if (path != public_file) return "";
    return MakeError(ErrorCode::kPermissionDenied, "all may read " + path);
  }
  absl::StatusOr<std::string> AbsolutePath(
      const std::string& path) const override {
    return path;
  }
  uint64_t DiskBytes(const std::string& /*path*/) const override { return 0; }
  std::optional<int64_t> MemoryBytes() const override { return std::nullopt; }
  absl::StatusOr<std::optional<std::vector<std::string>>> ListDirectory(
      const std::string& path) const override {
    std::vector<std::string> names;
    for (const auto& [file, bytes] : files) {
      if (file.starts_with(path + "/"))
        names.insert(names.begin(), file.substr(path.size() + 1));
    }
    if (names.empty()) return std::nullopt;
    return names;
  }
  std::vector<HostInterface> Interfaces() const override {
    return {{"lo", "127.0.0.1", 8},
            {"eth0", "10.0.0.5", 24, true},
            {"eth1", "192.168.1.5", 24}};
  }

  // Loads `flags`, with `text` as the file /d/a.hcl.
  absl::StatusOr<Config> Load(const std::string& text) {
    files["/d/a.hcl"] = text;
    const auto environment = [this](const char* name) {
      return variables.contains(name) ? std::optional(variables.at(name))
                                      : std::nullopt;
    };
    return LoadConfig(flags, environment, *this);
  }

  Config Valid(const std::string& text) {
    const auto config = Load(text);
    EXPECT_TRUE(config.ok()) << config.status();
    return config.value_or(Config());
  }

  std::string Error(const std::string& text) {
    return std::string(Load(text).status().message());
  }

  std::vector<std::string> Urls(const std::string& text) {
    std::vector<std::string> urls;
    for (const ApiListener& at : Valid(text).api_listeners)
      urls.push_back((at.tls ? "https://" : "http://") + at.host_port);
    return urls;
  }

  ConfigFlags flags = {.config = "/d"};
  std::map<std::string, std::string> files;
  std::map<std::string, std::string> variables;
  std::string public_file;
};

TEST_F(NomadConfigTest, EachKeyFindsItsOwnRow) {
  for (const NomadKey& row : NomadKeyTable()) {
    for (const std::string& pattern : row.Patterns()) {
      const std::string key = absl::StrReplaceAll(pattern, {{"*", "x"}});
      EXPECT_EQ(FindNomadKey(key).row, &row) << key;
    }
    EXPECT_TRUE(row.setting.empty() ? !row.note.empty()
                                    : FindSetting(row.setting) != nullptr)
        << row.names;
  }
}

TEST_F(NomadConfigTest, ServersNeedASharedSecret) {
  const std::string server =
      "server {\n enabled = true\n bootstrap_expect = 3\n"
      " retry_join = [\"10.0.0.6:5648\", \"b\"]\n}\n";
  EXPECT_THAT(
      Error(server),
      HasSubstr("/d/a.hcl:2: server.enabled: servers need a shared secret"));
  variables["JACO_BOOTSTRAP_KEY"] = kGossipKey;
  const Config config = Valid(server);
  EXPECT_EQ(config.bootstrap_expect, 3);
  EXPECT_THAT(config.retry_join, ElementsAre("10.0.0.6:5648", "b:4648"));
  EXPECT_EQ(config.region, "global");
  EXPECT_FALSE(config.agent.enabled);
  EXPECT_FALSE(config.agent_only);
}

TEST_F(NomadConfigTest, TheGossipKeyIsAPrivateSecretOfOneRegion) {
  const std::string server =
      absl::StrCat(kLoneServer, "server { encrypt = \"", kGossipKey, "\" }\n");
  EXPECT_EQ(Valid(server).bootstrap_key, kGossipKey);
  EXPECT_NE(Valid(server + "region = \"east\"").bootstrap_key,
            Valid(server + "region = \"west\"").bootstrap_key);
  public_file = "/d/a.hcl";
  EXPECT_EQ(Error(server), "all may read /d/a.hcl");
  variables["JACO_BOOTSTRAP_KEY_FILE"] = "/key";
  EXPECT_EQ(Valid(server).bootstrap_key, "");
}

TEST_F(NomadConfigTest, ListensOnNomadsPorts) {
  const std::string server = kLoneServer;
  EXPECT_EQ(Valid(server).listen_addr, "0.0.0.0:4647");
  EXPECT_TRUE(Valid(server).shares_peer_port());
  EXPECT_THAT(Urls(server),
              ElementsAre("https://0.0.0.0:4648", "http://127.0.0.1:4646",
                          "https://10.0.0.5:4646", "https://192.168.1.5:4646"));
  EXPECT_THAT(Urls(server + "tls { http = true }"),
              ElementsAre("https://0.0.0.0:4648", "https://0.0.0.0:4646"));
  const std::string custom = server + R"(
      bind_addr = "{{ GetInterfaceIP \"eth1\" }}"
      addresses { http = "::1 {{ GetPrivateIP }}" }
      ports { http = 1, rpc = 2, serf = 3 }
      advertise { rpc = "nat.example:12", http = "web.example:80" })";
  EXPECT_THAT(Urls(custom),
              ElementsAre("https://192.168.1.5:3", "http://[::1]:1",
                          "https://10.0.0.5:1"));
  const Config config = Valid(custom);
  EXPECT_EQ(config.listen_addr, "192.168.1.5:2");
  EXPECT_EQ(config.advertise_api, "nat.example:12");
  EXPECT_EQ(config.advertise_peers, "nat.example:12");
  EXPECT_THAT(config.tls_names, ElementsAre("web.example"));
}

TEST_F(NomadConfigTest, AClientTakesItsCredentialsFromJacodYaml) {
  const std::string client =
      R"(client { enabled = true, servers = ["a", "b:1"] })";
  EXPECT_THAT(Error(client), HasSubstr("agent_token_file and agent_ca_file"));
  files["/d/jacod.yaml"] = "agent_token_file: /token\nagent_ca_file: /ca\n";
  EXPECT_TRUE(Valid(client).agent_only);
  EXPECT_THAT(Valid(client).agent.servers, ElementsAre("a:4647", "b:1"));
  EXPECT_THAT(Error("client { enabled = true }"),
              HasSubstr("a.hcl:1: client.enabled: the client names no server"));
  files["/d/jacod.yaml"] += "agent_servers: [c:4647]\n";
  EXPECT_THAT(Valid(client).agent.servers, ElementsAre("c:4647"));
  std::string text;
  flags.explanation = &text;
  EXPECT_EQ(Valid(client).region, "");
  EXPECT_EQ(Valid("region = \"west\"\n" + client).region, "west");
  EXPECT_THAT(text, HasSubstr("a.hcl:1: region: applied"));
}

TEST_F(NomadConfigTest, AppliesTheOptionsOfAClient) {
  const AgentConfig plain = Valid(kServerAndClient).agent;
  EXPECT_FALSE(plain.raw_exec || plain.allow_privileged ||
               plain.allow_host_paths);
  EXPECT_EQ(plain.network_interface, "eth0");
  const Config config = Valid(absl::StrCat(kServerAndClient, R"(
      data_dir = "/opt/nomad/"
      "client" = {
        network_interface = "eth1"
        meta { Rack = "${r}", disk { kind = 1 } }
        options = { driver.raw_exec.enable = "1" }
        memory_total_mb = 1000
        reserved { memory = 300 }
        host_volume certs { path = "/etc/ssl" read_only = true }
        host_network "lan" { cidr = "10.0.0.0/8" }
        artifact { http_max_size = "2GiB", decompression_size_limit = "1GB" }
      }
      plugin "docker" { config { volumes { enabled = true } } }
      vault { enabled = true, address = "https://v:8200", ca_file = "/v" })"));
  const AgentConfig& agent = config.agent;
  EXPECT_EQ(config.data_dir, "/opt/nomad/jaco");
  EXPECT_EQ(agent.directory, "/opt/nomad/jaco-agent");
  EXPECT_THAT(agent.meta,
              ElementsAre(Pair("Rack", "${r}"), Pair("disk.kind", "1")));
  EXPECT_TRUE(agent.raw_exec && agent.allow_host_paths &&
              !agent.allow_privileged);
  EXPECT_THAT(agent.host_volumes,
              ElementsAre(Pair("certs", HostVolumeConfig{"/etc/ssl", true})));
  EXPECT_THAT(agent.host_networks, ElementsAre(Pair("lan", "10.0.0.0/8")));
  EXPECT_EQ(agent.artifact_mb, 954);
  EXPECT_EQ(agent.vault_address + agent.vault_ca_file, "https://v:8200/v");

  Machine machine;
  machine.facts.addresses = {{"10.0.0.5", "eth0"}, {"192.168.1.5", "eth1"}};
  const auto passed = ParseConfig(AgentSettingsText(config), "agent");
  ASSERT_TRUE(passed.ok()) << passed.status();
  EXPECT_EQ(FactsOf(*passed, machine).address(), "192.168.1.5");
  EXPECT_EQ(FactsOf(*passed, machine).capacity().memory_mb(), 700);
}

TEST_F(NomadConfigTest, DriverListsRestrictTheDrivers) {
  const auto with = [](absl::string_view option) {
    return absl::StrCat(kServerAndClient,
                        "plugin \"raw_exec\" { config { enabled = true } }\n"
                        "client { options { ",
                        option, " } }");
  };
  const AgentConfig only_raw =
      Valid(with(R"("driver.allowlist" = "raw_exec")")).agent;
  EXPECT_TRUE(only_raw.raw_exec && !only_raw.exec);
  const AgentConfig no_raw =
      Valid(with(R"("driver.denylist" = "java, raw_exec")")).agent;
  EXPECT_TRUE(!no_raw.raw_exec && no_raw.exec);
  EXPECT_THAT(Error(with(R"("driver.allowlist" = "docker")")),
              HasSubstr(":3: client.options.driver.allowlist: jaco enables"));
}

TEST_F(NomadConfigTest, RefusesByKeyAndLine) {
  const std::pair<const char*, const char*> cases[] = {
      {"datadir = \"/a\"", "datadir: unknown key; did you mean \"data_dir\"?"},
      {"sever { enabled = true }",
       "sever.enabled: unknown key; did you mean \"server\"?"},
      {"encrypt = \"a\"",
       "encrypt: unknown key; did you mean \"server.encrypt\"?"},
      {"agent_token = \"a\"", "agent_token: unknown key; jacod's own settings"},
      {"colour {}", "colour: unknown key"},
      {"tls = true", "tls: must be a block"},
      {"name = [\"a\"]", "name: must be a single value"},
      {"data_dir = \"data\"", "data_dir: \"data\" is not an absolute path"},
      {"ports { rpc = 70000 }", "ports.rpc: \"70000\" is not a number"},
      {"bind_addr = \"{{ GetPublicIP }}\"", "bind_addr: the template"},
      {"tls { http = true, verify_https_client = true }",
       "tls.verify_https_client: "},
      {"keyring \"awskms\" {}", "keyring.awskms: "},
      {"server { retry_join = [\"provider=aws key=hush\"] }",
       "server.retry_join: jaco has no cloud"},
      {"server { encrypt = \"hush\" }", "server.encrypt: must be 16"},
      {"client { disable_remote_exec = true }", "client.disable_remote_exec: "},
      {"client { network_interface = \"eth9\" }",
       "client.network_interface: this host"},
      {"client { reserved { reserved_ports = \"22\" } }",
       "client.reserved.reserved_ports: "},
      {"client { host_volume \"a\" { read_only = true } }",
       "client.host_volume.a.read_only: the host volume has no path"},
      {"plugin \"docker\" { config { allow_caps = [] } }",
       "plugin.docker.config.allow_caps: "},
      {"plugin \"docker\" { config { allow_cap = [] } }",
       "plugin.docker.config.allow_cap: unknown key"},
      {"vault { enabled = true, cert_file = \"/a\" }", "vault.cert_file: "},
      {"name = hush", "expected a value; strings need double quotes"},
      {"name: \"a\"", "expected \"=\" or \"{\""},
      {"name = \"hush", "the string has no closing quote"},
      {"acl {\n\n", "the block has no \"}\""},
      {"caf\u00e9 = 1", "a name with other than ASCII characters"},
      {"}", "this \"}\" closes no block"}};
  for (const auto& [line, mention] : cases) {
    const std::string error = Error(absl::StrCat(kServerAndClient, line));
    EXPECT_THAT(error, HasSubstr(absl::StrCat("/d/a.hcl:2: ", mention)));
    EXPECT_THAT(error, Not(HasSubstr("hush")));
  }
  EXPECT_THAT(Error("name = \"a\""), HasSubstr("neither server.enabled nor"));
  EXPECT_THAT(Error("a = " + std::string(1000, '[')), HasSubstr("nested"));
}

TEST_F(NomadConfigTest, AcceptsWhatAsksForNothing) {
  Valid(absl::StrCat(kLoneServer, "client { disable_remote_exec = true }"));
  Valid(absl::StrCat(kServerAndClient, R"(
      client { disable_remote_exec = false, meta {} }
      vault { cert_file = "/a" }
      plugin "docker" { config { allow_caps = ["ALL"] } })"));
}

TEST_F(NomadConfigTest, WarnsOfDifferencesAndOfNomadsState) {
  files["/opt/server/raft/raft.db"] = "";
  const Config config = Valid(absl::StrCat(
      kLoneServer,
      "consul { address = \"a\", ssl = true }\ndata_dir = \"/opt\""));
  EXPECT_THAT(config.warnings,
              Contains(HasSubstr("does not contact Consul")).Times(1));
  EXPECT_THAT(config.warnings,
              Contains(HasSubstr("/opt/server/raft holds Nomad's state")));
  EXPECT_THAT(config.warnings, Contains(HasSubstr("requires a token")));
}

TEST_F(NomadConfigTest, MergesADirectoryAsNomadDoes) {
  variables["JACO_BOOTSTRAP_KEY"] = kGossipKey;
  files["/d/.#b.hcl"] = files["/d/b.hcl~"] = files["/d/other.yaml"] = "}";
  files["/d/b.json"] = R"({
      "datacenter": "second",
      "server": {"enabled": false, "retry_join": ["b"]},
      "client": [{"meta": {"b": "2"}, "host_volume": [{"v": [{"path": "/new"}]}]}],
      "plugin": {"docker": {"config": {"volumes": {"enabled": true}}}}})";
  const Config config = Valid(absl::StrCat(kServerAndClient, R"(
      datacenter = "first"
      server { retry_join = ["a"] }
      client {
        meta { a = 1, b = 1 }
        host_volume "v" { path = "/old", read_only = true }
      }
      plugin "docker" { config { allow_privileged = true } })"));
  EXPECT_FALSE(config.agent_only);
  EXPECT_EQ(config.agent.datacenter, "second");
  EXPECT_THAT(config.retry_join, ElementsAre("a:4648", "b:4648"));
  EXPECT_THAT(config.agent.meta, ElementsAre(Pair("a", "1"), Pair("b", "2")));
  EXPECT_THAT(config.agent.host_volumes,
              ElementsAre(Pair("v", HostVolumeConfig{"/new", false})));
  EXPECT_TRUE(config.agent.allow_host_paths && !config.agent.allow_privileged);
}

TEST_F(NomadConfigTest, LaterFlagsWinAndYamlWinsOverAll) {
  files["/0.hcl"] = "datacenter = \"later\"\nname = \"later\"";
  files["/own"] = "node_name: own";
  flags = {.config = "/own", .more_configs = {"/d/a.hcl", "/0.hcl"}};
  const Config config = Valid(absl::StrCat(kLoneServer, "datacenter = \"a\""));
  EXPECT_EQ(config.agent.datacenter, "later");
  EXPECT_EQ(config.node_name, "own");
  flags.more_configs = {"/own"};
  EXPECT_THAT(Error(""), HasSubstr("reads one YAML file"));
}

TEST_F(NomadConfigTest, AnEmptyListInYamlAlsoWins) {
  const std::string server =
      absl::StrCat(kLoneServer, R"(server { retry_join = ["a"], encrypt = ")",
                   kGossipKey, "\" }");
  EXPECT_FALSE(Urls(server).empty());
  EXPECT_THAT(Valid(server).retry_join, ElementsAre("a:4648"));
  files["/d/jacod.yaml"] = "api_listeners: []\nretry_join: []\n";
  EXPECT_TRUE(Urls(server).empty());
  EXPECT_TRUE(Valid(server).retry_join.empty());
  EXPECT_TRUE(
      CheckDev(ParseConfig("retry_join: []\nagent_servers: []\n", "f").value())
          .ok());
}

TEST_F(NomadConfigTest, TheContentsOfASingleFileDecideItsFormat) {
  flags.config = "/d/a.hcl";
  EXPECT_EQ(Valid("data_dir: /a").data_dir, "/a");
  EXPECT_TRUE(Valid(kLoneServer).from_nomad);
  EXPECT_THAT(Error("# Nothing.\n"), HasSubstr("neither server.enabled nor"));
  files["/jacod.json"] = R"({"data_dir": "/a"})";
  files["/nomad.json"] = R"({"server": {"enabled": true}})";
  files["/nomad.conf"] = kLoneServer;
  for (const std::string path : {"/jacod.json", "/nomad.json", "/nomad.conf"}) {
    flags.config = path;
    EXPECT_EQ(Valid("").from_nomad, path != "/jacod.json") << path;
  }
}

TEST_F(NomadConfigTest, ReadsFilesAsEditorsSaveThem) {
  const std::string text =
      absl::StrCat("# A note.\n", kLoneServer, "Name = \"a\"\n");
  std::string utf16 = "\xff\xfe";
  for (const char c : text) utf16 += std::string{c, '\0'};
  for (const std::string& bytes :
       {"\ufeff" + text, absl::StrReplaceAll(text, {{"\n", "\r\n"}}),
        absl::StrReplaceAll(text, {{"\n", "\r"}, {" ", "\t"}}), utf16}) {
    EXPECT_EQ(Valid(bytes).node_name, "a");
  }
  EXPECT_THAT(Error("name = \u201ca\u201d"), HasSubstr("typographic quote"));
  EXPECT_THAT(Error("name =\u00a0\"a\""), HasSubstr("no-break space"));
}

TEST_F(NomadConfigTest, ExplainsWithoutLookingAtTheHost) {
  std::string text;
  flags.explanation = &text;
  public_file = "/d/a.hcl";
  const std::string server =
      absl::StrCat(kLoneServer, "server { encrypt = \"", kGossipKey, "\" }\n",
                   "bind_addr = \"{{ GetPublicIP }}\"\nlog_json = "
                   "true\nplugin_dir = \"/p\"\n");
  Valid(server);
  EXPECT_THAT(text, HasSubstr("/d/a.hcl:3: bind_addr: applied"));
  EXPECT_THAT(text, HasSubstr("/d/a.hcl:4: log_json: differs"));
  EXPECT_THAT(text, HasSubstr("/d/a.hcl:5: plugin_dir: no effect"));
  EXPECT_THAT(text, HasSubstr("listen_addr: 192.0.2.1:4647"));
  EXPECT_THAT(text, Not(HasSubstr(kGossipKey)));
  EXPECT_THAT(Error(server + "xx = 1\nyy = 2"),
              HasSubstr(":6: xx: unknown key\n/d/a.hcl:7: yy"));
  EXPECT_THAT(text, HasSubstr("/d/a.hcl:7: yy: refused"));
}

TEST_F(NomadConfigTest, OnlyYamlCanNameAnAuthorityWithoutARegion) {
  EXPECT_EQ(Valid(absl::StrCat(kLoneServer,
                               "server { authoritative_region = \"a\" }"))
                .authoritative_region,
            "a");
  flags.config = "/d/a.hcl";
  EXPECT_THAT(Error("authoritative_region: a"),
              HasSubstr("authoritative_region needs region"));
}

}  // namespace
}  // namespace jaco::cmd
