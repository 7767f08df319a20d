#include "jaco/cmd/config/etcd_flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/config.h"
#include "jaco/base/time.h"
#include "jaco/cmd/config/etcd_addresses.h"
#include "jaco/cmd/config/etcd_config_file.h"
#include "jaco/cmd/config/etcd_flag_table.h"
#include "jaco/cmd/config/etcd_translation.h"
#include "jaco/server/command_limit.h"

namespace jaco::cmd {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

absl::StatusOr<EtcdFlags> Parse(
    const std::vector<std::string>& arguments,
    const std::vector<std::string>& environment = {}) {
  const auto given = ParseEtcdFlags(arguments, environment);
  if (!given.ok()) return given.status();
  return CompleteFlags(*given);
}

Config ConfigOf(const std::vector<std::string>& arguments) {
  const auto flags = Parse(arguments);
  EXPECT_TRUE(flags.ok()) << flags.status();
  const auto settings = SettingsOf(
      *flags,
      {.data_dir = "/d/jaco", .socket = "/d/jaco.sock", .raft_port = 2381});
  EXPECT_TRUE(settings.ok()) << settings.status();
  auto config = ParseConfig(settings->yaml, "jacod.yaml");
  EXPECT_TRUE(config.ok()) << config.status() << "\n" << settings->yaml;
  return config.value_or(Config());
}

TEST(EtcdFlagsTest, FlagsAreReadAsGoReadsThem) {
  const auto flags =
      Parse({"--name", "a", "-data-dir=/d", "--strict-reconfig-check",
             "--snapshot-count", "100"},
            {"ETCD_NAME=b", "ETCD_ELECTION_TIMEOUT=500", "PATH=/bin"});
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(flags->Get("name"), "a");
  EXPECT_EQ(flags->Get("data-dir"), "/d");
  EXPECT_EQ(flags->Get("election-timeout"), "500");
  EXPECT_EQ(flags->Get("initial-cluster"), "a=http://localhost:2380");
  EXPECT_THAT(flags->log,
              ElementsAre(HasSubstr("ETCD_NAME is overridden by --name"),
                          HasSubstr("--snapshot-count is without effect"),
                          HasSubstr("--strict-reconfig-check")));
}

TEST(EtcdFlagsTest, UnknownFlagsAreNamed) {
  EXPECT_THAT(Parse({"--colour", "x"}).status().message(),
              HasSubstr("unknown flag --colour"));
  EXPECT_THAT(Parse({}, {"ETCD_COLOUR=x"})->log,
              ElementsAre(HasSubstr("ETCD_COLOUR is ignored")));
  EXPECT_THAT(Parse({"--name"}).status().message(),
              HasSubstr("--name: a value is required"));
  EXPECT_THAT(Parse({"start"}).status().message(), HasSubstr("start"));
}

TEST(EtcdFlagsTest, ASharedPeerPortMayBeMapped) {
  const Config config =
      ConfigOf({"--listen-peer-urls=http://0.0.0.0:2381",
                "--initial-advertise-peer-urls=http://a.test:80"});
  EXPECT_TRUE(config.shares_peer_port());
  EXPECT_EQ(config.advertise_peers, "a.test:80");
  EXPECT_EQ(
      ConfigOf({"--listen-peer-urls=http://0.0.0.0:2381"}).advertise_peers, "");
}

TEST(EtcdFlagsTest, SingleServerBootstraps) {
  const Config config = ConfigOf({});
  EXPECT_EQ(config.node_name, "default");
  EXPECT_EQ(config.data_dir, "/d/jaco");
  EXPECT_EQ(config.bootstrap_expect, 1U);
  EXPECT_EQ(config.listen_addr, "127.0.0.1:2380");
  EXPECT_EQ(config.cluster_addr, "127.0.0.1:2381");
  ASSERT_EQ(config.etcd.listeners.size(), 1U);
  EXPECT_EQ(config.etcd.listeners[0].host_port, "127.0.0.1:2379");
  EXPECT_FALSE(config.etcd.listeners[0].tls);
}

TEST(EtcdFlagsTest, ServersOfOneHostKnowEachOther) {
  const std::vector<std::string> flags = {
      "--name=a", "--initial-cluster-token=t",
      "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2"};
  const Config config = ConfigOf(flags);
  EXPECT_EQ(config.bootstrap_expect, 2U);
  EXPECT_THAT(config.retry_join, ElementsAre("127.0.0.1:2"));
  EXPECT_THAT(config.etcd.peers.initial_urls,
              ElementsAre("http://127.0.0.1:1"));
  EXPECT_TRUE(config.etcd.peers.allow_unauthenticated);
}

TEST(EtcdFlagsTest, OnlyANewClusterHasADefaultToken) {
  const auto token_of = [](const std::vector<std::string>& flags) {
    return ConfigOf(flags).etcd.peers.initial_cluster_token;
  };
  EXPECT_EQ(token_of({}), "etcd-cluster");
  EXPECT_EQ(token_of({"--initial-cluster-token=a: b"}), "a: b");
  EXPECT_EQ(
      token_of({"--name=a", "--initial-cluster-state=existing",
                "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2"}),
      "");
}

TEST(EtcdFlagsTest, ServersWithoutSecretAreLocalOnly) {
  const Config config = ConfigOf({"--listen-peer-urls=http://0.0.0.0:2380"});
  EXPECT_EQ(config.listen_addr, "127.0.0.1:2380");
  EXPECT_EQ(config.cluster_addr, "127.0.0.1:2381");
}

TEST(EtcdFlagsTest, TrustedCaRequiresClientCertificates) {
  const Config config = ConfigOf({"--trusted-ca-file=/ca", "--cert-file=/c",
                                  "--key-file=/k", "--client-cert-auth=false"});
  EXPECT_TRUE(config.etcd.client_cert_auth);
}

TEST(EtcdFlagsTest, TheQuotaMeansWhatEtcdSays) {
  EXPECT_EQ(ConfigOf({"--quota-backend-bytes=4000"}).keys_quota_bytes, 4000U);
  EXPECT_EQ(ConfigOf({"--quota-backend-bytes=-1"}).keys_quota_bytes, 0U);
  EXPECT_EQ(ConfigOf({"--quota-backend-bytes=0"}).keys_quota_bytes,
            std::nullopt);
}

TEST(EtcdFlagsTest, HistoryIsKeptAsEtcdKeepsIt) {
  const auto expect = [](const std::vector<std::string>& flags, Duration time,
                         int64_t revisions) {
    const Config config = ConfigOf(flags);
    EXPECT_EQ(config.keys_history, time) << testing::PrintToString(flags);
    EXPECT_EQ(config.keys_history_revisions, revisions);
  };
  expect({}, Duration(), 0);
  expect({"--auto-compaction-mode=revision"}, Duration(), 0);
  expect({"--auto-compaction-retention=2"}, Seconds(7200), 0);
  expect({"--auto-compaction-retention=1h30m"}, Seconds(5400), 0);
  expect({"--auto-compaction-retention=10ms"}, Seconds(1), 0);
  expect({"--auto-compaction-mode=revision", "--auto-compaction-retention=99"},
         Duration(), 99);
}

TEST(EtcdFlagsTest, RejectsInvalidRetention) {
  const auto message_for = [](const std::vector<std::string>& arguments) {
    const auto flags = Parse(arguments);
    return std::string(SettingsOf(*flags, {}).status().message());
  };
  EXPECT_THAT(message_for({"--auto-compaction-mode=daily"}),
              HasSubstr("must be periodic or revision"));
  EXPECT_THAT(message_for({"--auto-compaction-retention=-1"}),
              HasSubstr("\"-1\" is not a duration such as 12h"));
  EXPECT_THAT(message_for({"--auto-compaction-mode=revision",
                           "--auto-compaction-retention=2h"}),
              HasSubstr("\"2h\" is not a number"));
}

TEST(EtcdFlagsTest, AnAddedServerOnlyJoins) {
  const Config config = ConfigOf(
      {"--name=a", "--initial-cluster=a=http://10.0.0.1:1,b=http://10.0.0.2:1",
       "--initial-cluster-state=existing"});
  EXPECT_EQ(config.bootstrap_expect, 0U);
  EXPECT_EQ(config.bootstrap_key, "");
}

TEST(EtcdFlagsTest, PeersAreUnauthenticatedOnlyWhereEtcdsAre) {
  const std::string https = "--listen-peer-urls=https://10.0.0.1:2380";
  EXPECT_TRUE(
      ConfigOf({"--listen-peer-urls=http://10.0.0.1:1,https://10.0.0.1:2",
                "--peer-cert-file=/c", "--peer-trusted-ca-file=/a"})
          .etcd.peers.verifies_clients());
  EXPECT_FALSE(Config().etcd.peers.allow_unauthenticated);
  EXPECT_FALSE(ConfigOf({https}).etcd.peers.allow_unauthenticated);
  EXPECT_TRUE(
      ConfigOf({https, "--peer-auto-tls"}).etcd.peers.allow_unauthenticated);
  EXPECT_TRUE(
      ConfigOf({https, "--peer-cert-file=/c", "--peer-trusted-ca-file=/a"})
          .etcd.peers.verifies_clients());
  EXPECT_THAT(SettingsOf(*Parse({"--peer-cert-file=/c"}), {"/d", "/s", 1})->log,
              ElementsAre(HasSubstr("only to https://")));
  EXPECT_FALSE(
      SettingsOf(*Parse({"--peer-cert-allowed-cn=a"}), {"/d", "/s", 1}).ok());
}

TEST(EtcdFlagsTest, EverySourceGetsTheTreatmentOfTheTable) {
  using Treatment = EtcdFlag::Treatment;
  for (const EtcdFlag& flag : EtcdFlagTable()) {
    const std::string name(flag.name);
    SCOPED_TRACE(name);
    EXPECT_EQ(FindEtcdFlag(name), &flag);
    EXPECT_FALSE(flag.is_security && flag.treatment == Treatment::kHarmless);
    if (name == "feature-gates") continue;
    const std::string variable =
        absl::AsciiStrToUpper(absl::StrReplaceAll(name, {{"-", "_"}}));
    for (const auto& flags :
         {Parse({"--" + name + "=true"}),
          Parse({}, {"ETCD_" + variable + "=true"}),
          CompleteFlags(ParseEtcdConfigFile(name + ": true").value())}) {
      if (flag.treatment == Treatment::kRefused) {
        EXPECT_THAT(flags.status().message(),
                    HasSubstr(std::string(flag.note)));
      } else if (flag.treatment == Treatment::kWorks) {
        EXPECT_EQ(flags.value().Get(name), "true");
        EXPECT_TRUE(flags->log.empty());
      } else {
        EXPECT_THAT(flags.value().log,
                    ElementsAre(HasSubstr(std::string(flag.note))));
      }
    }
  }
}

TEST(EtcdFlagsTest, EveryFlagThatWorksReachesTheSettings) {
  const EtcdServerLayout layout = {"/d", "/s", 1};
  const std::vector<std::string> peers = {
      "ETCD_LISTEN_PEER_URLS=https://127.0.0.1:2380", "ETCD_PEER_CERT_FILE=/c"};
  const std::string plain = SettingsOf(*Parse({}, peers), layout)->yaml;
  std::vector<std::string> others;
  for (const EtcdFlag& flag : EtcdFlagTable()) {
    if (flag.treatment != EtcdFlag::Treatment::kWorks) continue;
    const auto flags = Parse({absl::StrCat("--", flag.name, "=1")}, peers);
    if (!flags.ok()) continue;
    const auto settings = SettingsOf(*flags, layout);
    if (settings.ok() && settings->yaml == plain) {
      others.emplace_back(flag.name);
    }
  }
  EXPECT_THAT(others,
              ElementsAre("config-file", "data-dir", "force-new-cluster",
                          "auto-tls", "feature-gates"));
}

TEST(EtcdFlagsTest, SwitchesAndGatesAreValidated) {
  EXPECT_TRUE(ConfigOf({"--client-cert-auth=T"}).etcd.client_cert_auth);
  EXPECT_FALSE(Parse({"--client-cert-auth=ture"}).ok());
  EXPECT_THAT(Parse({"--feature-gates=Colour=true"})->log,
              ElementsAre(HasSubstr("no such gate")));
  EXPECT_FALSE(Parse({"--feature-gates=SetMemberLocalAddr"}).ok());
  EXPECT_THAT(
      Parse(
          {"--feature-gates=InitialCorruptCheck=true,SetMemberLocalAddr=true"})
          ->log,
      ElementsAre(HasSubstr("without effect"), HasSubstr("warning")));
}

TEST(EtcdFlagsTest, LimitsAreReducedToJacosOwn) {
  const std::vector<std::string> flags = {"--max-request-bytes=33554432",
                                          "--max-txn-ops=1000",
                                          "--auth-token=jwt,ttl=10m"};
  const server::EtcdOptions options = ConfigOf(flags).etcd.options;
  EXPECT_EQ(options.request_bytes_max, 10 << 20);
  EXPECT_LT(options.request_bytes_max, server::kLogCommandBytesMax);
  EXPECT_EQ(options.txn_operations_max, 1000);
  EXPECT_EQ(options.auth_token_ttl, Seconds(600));
  EXPECT_THAT(SettingsOf(*Parse(flags), {"/d", "/s", 1})->log,
              ElementsAre(HasSubstr("using 10485760")));
}

TEST(EtcdFlagsTest, RaftYieldsItsPortToMetrics) {
  const auto port = [](const std::string& metrics,
                       std::optional<uint16_t> saved) {
    const auto flags = Parse({"--listen-peer-urls=https://10.0.0.1:2380",
                              "--listen-metrics-urls=" + metrics});
    return ChooseRaftPort(ParseEtcdAddresses(*flags).value(), saved);
  };
  EXPECT_EQ(port("", std::nullopt), 2380);
  EXPECT_EQ(port("http://127.0.0.1:2381", 2381), 2381);
  EXPECT_EQ(port("http://0.0.0.0:2381", 2381), 2380);
  EXPECT_EQ(port("", 2400), 2400);
}

}  // namespace
}  // namespace jaco::cmd
