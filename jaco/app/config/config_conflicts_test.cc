#include "jaco/app/config/config_conflicts.h"

#include <string>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

// Checks the settings in `text`. Returns the error message, or else the
// warnings.
std::string Check(absl::string_view text) {
  auto config = ParseConfig(text, "f");
  if (!config.ok()) return std::string(config.status().message());
  const absl::Status status = CheckSettingConflicts(&*config);
  if (!status.ok()) return std::string(status.message());
  std::string warnings;
  for (const std::string& warning : config->warnings) warnings += warning;
  return warnings;
}

TEST(ConfigTogetherTest, AddressesClash) {
  EXPECT_EQ(Check(""), "");
  EXPECT_EQ(Check("cluster_addr: 0.0.0.0:7000"),
            "listen_addr and cluster_addr are both 0.0.0.0:7000");
  EXPECT_EQ(Check("etcd_listen: [http://127.0.0.1:7000]"),
            "listen_addr 0.0.0.0:7000 uses the same port as etcd_listen "
            "127.0.0.1:7000");
  EXPECT_EQ(
      Check("etcd_listen: [http://127.0.0.1:2379, http://127.0.0.1:2379]"),
      "etcd_listen has 127.0.0.1:2379 and 127.0.0.1:2379, which use the same "
      "port");
  EXPECT_EQ(Check("etcd_listen: [http://127.0.0.1:2379, 'http://[::1]:2379']"),
            "");
  EXPECT_EQ(Check("listen_addr: 127.0.0.1:0\ncluster_addr: 127.0.0.1:0"), "");
}

TEST(ConfigTogetherTest, CertificatesOfClientsNeedTls) {
  const std::string auth =
      "etcd_client_cert_auth: true\netcd_trusted_ca_file: /ca\netcd_listen: ";
  EXPECT_EQ(Check(auth + "[http://127.0.0.1:2379]"),
            "etcd_client_cert_auth needs https:// in etcd_listen: over "
            "http://, any client can connect without a certificate");
  EXPECT_EQ(Check(auth + "[https://127.0.0.1:2379]"), "");
  EXPECT_EQ(Check(auth + "[https://10.0.0.1:2379, http://127.0.0.1:2379]"),
            "etcd_client_cert_auth has no effect on http://127.0.0.1:2379: "
            "any client can connect there without a certificate");
}

TEST(ConfigTogetherTest, TlsSettingsMustHaveAnEffect) {
  for (const char* text :
       {"etcd_client_crl_file: /crl", "etcd_client_hostnames: [a]",
        "etcd_tls_min_version: TLS1.3\netcd_tls_max_version: TLS1.2",
        "etcd_tls_min_version: TLS1.3\netcd_cipher_suites: [A]"}) {
    EXPECT_TRUE(Check(text).starts_with("etcd_")) << text;
  }
}

TEST(ConfigTogetherTest, CleartextIsRefusedOnlyWhereItExposesKeys) {
  EXPECT_EQ(Check("etcd_metrics_listen: [http://0.0.0.0:2381]"), "");
  EXPECT_EQ(Check("etcd_listen: [unix:///run/etcd.sock]"), "");
  EXPECT_NE(Check("etcd_http_listen: [http://0.0.0.0:2382]"), "");
}

}  // namespace
}  // namespace jaco::cmd
