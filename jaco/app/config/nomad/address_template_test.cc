#include "jaco/app/config/nomad/address_template.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

std::string RenderOnTestHost(absl::string_view text) {
  const auto result =
      RenderAddressTemplate(text, {{"lo", "127.0.0.1", 8},
                                   {"docker0", "172.17.0.1", 16},
                                   {"eth0", "fe80::1", 64, true},
                                   {"eth0", "fd00::5", 64, true},
                                   {"eth0", "10.0.2.15", 24, true},
                                   {"eth1", "192.168.1.5", 24},
                                   {"wan", "93.184.1.1", 28}});
  return result.ok() ? *result : std::string(result.status().message());
}

TEST(AddressTemplateTest, SelectsAddresses) {
  const std::pair<const char*, const char*> cases[] = {
      {"{{ GetPrivateIP }}", "10.0.2.15"},
      {"{{GetPrivateIP}}:4647", "10.0.2.15:4647"},
      {"{{ GetPrivateIPs }}", "10.0.2.15 fd00::5 172.17.0.1 192.168.1.5"},
      {"{{ GetPublicIP }}", "93.184.1.1"},
      {R"({{ GetInterfaceIP "eth0" }})", "10.0.2.15"},
      {"{{ GetInterfaceIP `^eth[1-9]` }}", "192.168.1.5"},
      {R"({{ GetInterfaceIP "eth7" }})", ""},
      {R"({{ GetDefaultInterfaces | attr "name" }})", "eth0"},
      {R"({{ GetPrivateInterfaces | include "network" "192.168.0.0/16" | attr "address" }})",
       "192.168.1.5"},
      {R"({{ GetPrivateInterfaces | exclude "name" "eth0" | sort "-size" | limit 1 | join "name" " " }})",
       "eth1"},
      {R"({{ GetAllInterfaces | include "flags" "up|forwardable" | include "type" "IPv6" | join "address" " " }})",
       "fd00::5"},
      {R"({{ GetAllInterfaces | exclude "rfc" "1918" | include "size" "28" | attr "name" }})",
       "wan"}};
  for (const auto& [text, result] : cases)
    EXPECT_EQ(RenderOnTestHost(text), result) << text;
}

TEST(AddressTemplateTest, NamesWhatItCannotEvaluate) {
  const std::pair<const char*, const char*> cases[] = {
      {"{{ GetPrivateIp }}", "\"GetPrivateIp\""},
      {"{{ GetInterfaceIP }}", "wrong use of \"GetInterfaceIP\""},
      {R"({{ GetInterfaceIP "(" }})", "pattern"},
      {R"({{ GetAllInterfaces | include "port" "1" | attr "name" }})",
       "port 1"},
      {R"({{ GetAllInterfaces | sort "age" | attr "name" }})", "\"age\""},
      {R"({{ GetAllInterfaces | attr "netmask" }})", "\"netmask\""},
      {"{{ with GetPrivateIP }}a{{ end }}", "only pipelines"},
      {"{{ GetPrivateIP", "invalid template"}};
  for (const auto& [text, mention] : cases)
    EXPECT_THAT(RenderOnTestHost(text), testing::HasSubstr(mention)) << text;
}

}  // namespace
}  // namespace jaco::cmd
