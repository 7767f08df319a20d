// Implements the check of doctor_host.h that connects to other servers.

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <future>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/host_port.h"
#include "jaco/cmd/repair/doctor_host.h"
#include "jaco/net/name_lookup.h"

namespace jaco::cmd {
namespace {

// Opens and closes a TCP connection. Returns 0 on success, or an errno value.
int Connect(const std::string& host, uint16_t port, absl::Time deadline) {
  const addrinfo wanted = {.ai_flags = AI_NUMERICHOST,
                           .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), absl::StrCat(port).c_str(), &wanted, &found) !=
      0)
    return EINVAL;
  pollfd way = {
      socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
      POLLOUT, 0};
  int error =
      connect(way.fd, found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
  freeaddrinfo(found);
  if (error == EINPROGRESS) {
    const auto wait_ms =
        static_cast<int>(absl::ToInt64Milliseconds(deadline - absl::Now()));
    socklen_t size = sizeof(error);
    error = ETIMEDOUT;
    if (poll(&way, 1, std::max(wait_ms, 0)) > 0)
      getsockopt(way.fd, SOL_SOCKET, SO_ERROR, &error, &size);
  }
  close(way.fd);
  return error;
}

// Returns why `address` cannot be reached, or an empty string if it accepts a
// connection.
std::string WhyNotReached(const std::string& address, absl::Time deadline) {
  const auto place = ParseHostPort(address);
  if (!place.ok()) return std::string(place.status().message());
  const auto hosts = net::LookUpName(place->host, deadline, nullptr);
  if (!hosts.ok()) return std::string(hosts.status().message());
  int error = EINVAL;
  for (const std::string& host : *hosts) {
    error = Connect(host, place->port, deadline);
    if (error == 0) return "";
  }
  return std::generic_category().message(error);
}

}  // namespace

void DiagnoseConnectivity(const std::vector<PeerEndpoint>& peers,
                          Findings* findings) {
  const absl::Time deadline = absl::Now() + absl::Seconds(2);
  std::vector<std::future<std::string>> reasons;
  reasons.reserve(peers.size());
  for (const PeerEndpoint& peer : peers) {
    reasons.push_back(
        std::async(std::launch::async, WhyNotReached, peer.address, deadline));
  }
  size_t reached = 0;
  for (size_t i = 0; i < peers.size(); ++i) {
    const std::string why = reasons[i].get();
    reached += why.empty() ? 1 : 0;
    if (why.empty()) continue;
    findings->problems.push_back(
        {server::Problem::Severity::kWarning, "unreachable",
         absl::StrCat("this host cannot reach ", peers[i].name, " at ",
                      peers[i].address, ": ", why),
         "start jacod on that host; if it is running, open the port in the "
         "firewall or set `advertise` on that host"});
  }
  if (reached > 0)
    findings->good.push_back(absl::StrCat("this host reaches ", reached, " of ",
                                          peers.size(), " other servers"));
}

}  // namespace jaco::cmd
