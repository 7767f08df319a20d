#include "jaco/cmd/daemon/dns_api.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"

namespace jaco::cmd {

DnsApi::DnsApi(const DnsConfig& config, server::Server* server,
               const env::Clock* clock, Prng prng)
    : config_(config), zone_(config.domain, server, clock, prng) {}

absl::Status DnsApi::Listen(boost::asio::io_context& io, Logger* logger) {
  for (const std::string& address : config_.listeners) {
    const auto port =
        listeners_.emplace_back(io, &zone_.zone()).Listen(address);
    if (!port.ok()) return port.status();
    logger->Write(
        LogLevel::kInfo, "dns",
        absl::StrCat("serving DNS for ", config_.domain, " on ",
                     JoinHostPort(ParseHostPort(address)->host, *port)));
  }
  return absl::OkStatus();
}

}  // namespace jaco::cmd
