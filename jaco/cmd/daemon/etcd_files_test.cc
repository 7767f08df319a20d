#include "jaco/cmd/daemon/etcd_files.h"

#include <fstream>
#include <string>

#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

std::string Check(const EtcdConfig& config) {
  return std::string(CheckEtcdFiles(config).message());
}

TEST(EtcdFilesTest, ErrorsNameTheSetting) {
  EtcdConfig config;
  config.cert_file = config.key_file = "/nowhere";
  EXPECT_EQ(Check(config), "") << "nobody is served";
  config.listeners.push_back({.tls = true, .host_port = "127.0.0.1:2379"});
  EXPECT_EQ(Check(config),
            "etcd_cert_file: open /nowhere: No such file or directory");
  config.cert_file = config.key_file = "";
  EXPECT_EQ(Check(config), "") << "the server's own certificate is shown";
  config.client_cert_auth = true;
  config.trusted_ca_file = "/nowhere";
  EXPECT_EQ(Check(config),
            "etcd_trusted_ca_file: open /nowhere: No such file or directory");
  config.trusted_ca_file = ::testing::TempDir() + "/ca";
  std::ofstream(config.trusted_ca_file) << "no certificate";
  EXPECT_EQ(Check(config), "etcd_trusted_ca_file: " + config.trusted_ca_file +
                               ": no certificate in PEM format");
}

}  // namespace
}  // namespace jaco::cmd
