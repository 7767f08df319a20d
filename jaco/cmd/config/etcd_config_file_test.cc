#include "jaco/cmd/config/etcd_config_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace jaco::cmd {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(EtcdConfigFileTest, KeysAreFlags) {
  const auto given = ParseEtcdConfigFile(R"(
name: 'a'
data-dir: /d
wal-dir:
snapshot-count: 10000
proxy: 'off'
colour: blue
name: b
cipher-suites: [A, B]
experimental-watch-progress-notify-interval: 5000000000
initial-cluster: "a=http://127.0.0.1:1,b=http://127.0.0.1:2"
client-transport-security:
  cert-file: /c.crt
  key-file: /c.key
  client-cert-auth: yes
  allowed-hostname: [h]
peer-transport-security:
  cert-file: /p.crt
)");
  ASSERT_TRUE(given.ok()) << given.status();
  const auto flags = CompleteFlags(*given);
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(flags->Get("name"), "a");
  EXPECT_EQ(flags->Get("data-dir"), "/d");
  EXPECT_EQ(flags->Get("cert-file"), "/c.crt");
  EXPECT_EQ(flags->Get("client-cert-auth"), "true");
  EXPECT_EQ(flags->Get("listen-client-urls"), "http://localhost:2379");
  EXPECT_EQ(flags->Get("cipher-suites"), "A,B");
  EXPECT_EQ(flags->Get("client-cert-allowed-hostname"), "h");
  EXPECT_EQ(flags->Get("watch-progress-notify-interval"), "5000000000ns");
  EXPECT_EQ(flags->Get("peer-cert-file"), "/p.crt");
  EXPECT_THAT(flags->log,
              ElementsAre(HasSubstr("colour"), HasSubstr("set twice"),
                          HasSubstr("proxy"), HasSubstr("snapshot-count")));
}

TEST(EtcdConfigFileTest, OthersAreRefused) {
  for (const char* text :
       {"", "a", "a: [", "- a", "cipher-suites: {a: b}", "cors: [[a]]",
        "cors: a\ncors: b", "<<: {cors: a}", "client-transport-security: [a]",
        "client-transport-security: {allowed-cn: [a]}"}) {
    EXPECT_THAT(ParseEtcdConfigFile(text).status().message(),
                HasSubstr("--config-file"))
        << text;
  }
}

TEST(EtcdConfigFileTest, ReplacesFlagsButDropsNoSecuritySetting) {
  const auto with = [](const char* variable) {
    return PreferConfigFile(
        ParseEtcdConfigFile("{cert-file: /c, trusted-ca-file: /a}").value(),
        ParseEtcdFlags({}, {variable}).value());
  };
  for (const char* variable :
       {"ETCD_NAME=b", "ETCD_CERT_FILE=/d", "ETCD_AUTO_TLS=0", "ETCD_CORS=*",
        "ETCD_CLIENT_CERT_AUTH=1"}) {
    EXPECT_THAT(with(variable).value().log,
                ElementsAre(HasSubstr("is ignored")));
  }
  EXPECT_THAT(with("ETCD_CLIENT_CRL_FILE=/crl").status().message(),
              HasSubstr("ETCD_CLIENT_CRL_FILE is a security setting"));
}

}  // namespace
}  // namespace jaco::cmd
