#include "jaco/cmd/config/etcd_config_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace jaco::cmd {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(EtcdConfigFileTest, KeysAreFlags) {
  const auto flags = ParseEtcdConfigFile(R"(
name: 'a'
data-dir: /d
wal-dir:
snapshot-count: 10000
proxy: 'off'
initial-cluster: "a=http://127.0.0.1:1,b=http://127.0.0.1:2"
client-transport-security:
  cert-file: /c.crt
  key-file: /c.key
  client-cert-auth: true
peer-transport-security:
  cert-file: /p.crt
)");
  ASSERT_TRUE(flags.ok()) << flags.status();
  EXPECT_EQ(flags->Get("name"), "a");
  EXPECT_EQ(flags->Get("data-dir"), "/d");
  EXPECT_EQ(flags->Get("cert-file"), "/c.crt");
  EXPECT_EQ(flags->Get("client-cert-auth"), "true");
  EXPECT_EQ(flags->Get("listen-client-urls"), "http://localhost:2379");
  EXPECT_THAT(flags->ignored,
              ElementsAre("--peer-cert-file", "--proxy", "--snapshot-count"));
}

TEST(EtcdConfigFileTest, OthersAreRefused) {
  for (const char* text : {"", "a", "a: [", "- a"}) {
    EXPECT_THAT(ParseEtcdConfigFile(text).status().message(),
                HasSubstr("--config-file"))
        << text;
  }
}

}  // namespace
}  // namespace jaco::cmd
