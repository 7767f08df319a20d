#include "jaco/agent/network/bridge/published_ports.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/network/bridge/subnet.h"
#include "jaco/base/host_port.h"

namespace jaco::agent {
namespace {

constexpr int kBindAttemptsMax = 25;
constexpr int kBindPauseMs = 10;

// Retries, because a child that another thread is starting briefly has a copy
// of the socket that last reserved the port. Sets errno on failure.
bool BindPort(const env::Descriptor& holder, const sockaddr_in& place) {
  const auto* const plain = reinterpret_cast<const sockaddr*>(&place);
  for (int attempt = 1; bind(holder.get(), plain, sizeof(place)) != 0;
       ++attempt) {
    if (errno != EADDRINUSE || attempt == kBindAttemptsMax) return false;
    poll(nullptr, 0, kBindPauseMs);
  }
  return true;
}

absl::Status CannotPublish(const PortMapping& port, absl::string_view reason) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot publish port \"", port.label, "\" on ",
                   JoinHostPort(port.address, port.port), ": ", reason));
}

absl::StatusOr<env::Descriptor> ReservePort(const PortMapping& port, int type) {
  const auto address = ParseIpv4(port.address);
  if (!address)
    return CannotPublish(port, "port mapping needs an IPv4 address");
  env::Descriptor holder(socket(AF_INET, type | SOCK_CLOEXEC, 0));
  // Closed TCP connections do not count as users of the port.
  int reuse = type == SOCK_STREAM ? 1 : 0;
  setsockopt(holder.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
  const sockaddr_in place = {AF_INET, htons(port.port), {htonl(*address)}};
  if (!BindPort(holder, place)) {
    return CannotPublish(port, errno == EADDRINUSE
                                   ? "the port is already in use on this node"
                                   : env::ErrnoText(errno));
  }
  reuse = 0;
  setsockopt(holder.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
  return holder;
}

}  // namespace

absl::StatusOr<std::vector<env::Descriptor>> ReservePorts(
    const std::vector<PortMapping>& ports) {
  std::vector<env::Descriptor> holders;
  for (const PortMapping& port : ports) {
    for (const int type : {SOCK_STREAM, SOCK_DGRAM}) {
      auto holder = ReservePort(port, type);
      if (!holder.ok()) return holder.status();
      holders.push_back(*std::move(holder));
    }
  }
  return holders;
}

// conntrack also fails if there is no such flow.
void ResetUdpFlows(const PortMapping& port) {
  RunNetworkTool({{"conntrack", "-D", "-p", "udp", "--orig-dst", port.address,
                   "--orig-port-dst", absl::StrCat(port.port)}})
      .IgnoreError();
}

}  // namespace jaco::agent
