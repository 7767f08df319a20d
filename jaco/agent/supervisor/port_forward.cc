#include "jaco/agent/supervisor/port_forward.h"

#include <fcntl.h>
#include <grp.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sched.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/exec/transport/port_multiplexer.h"

namespace jaco::agent {
namespace {

constexpr uid_t kForwarderId = 65534;  // The user nobody.

// A program may listen on loopback, on its interface's address, or on both.
std::vector<std::string> AddressesOfNamespace() {
  std::vector<std::string> hosts = {"127.0.0.1", "::1"};
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return hosts;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    char host[NI_MAXHOST];
    if (one->ifa_addr == nullptr || (one->ifa_flags & IFF_LOOPBACK) != 0)
      continue;
    const socklen_t size = one->ifa_addr->sa_family == AF_INET
                               ? sizeof(sockaddr_in)
                               : sizeof(sockaddr_in6);
    if (getnameinfo(one->ifa_addr, size, host, sizeof(host), nullptr, 0,
                    NI_NUMERICHOST) == 0)
      hosts.emplace_back(host);
  }
  freeifaddrs(all);
  return hosts;
}

std::vector<jobs::SocketAddress> AddressesOfPort(
    const jobs::ForwardedPort& port, bool on_node) {
  const std::vector<std::string> hosts =
      on_node ? std::vector<std::string>{port.node_address, "127.0.0.1"}
              : AddressesOfNamespace();
  std::vector<jobs::SocketAddress> addresses;
  for (const std::string& host : hosts) {
    if (const auto address = jobs::SocketAddress::Parse(
            host, on_node ? port.on_node : port.inner))
      addresses.push_back(*address);
  }
  return addresses;
}

absl::Status ForwardPortsIn(const std::string& network,
                            const std::vector<jobs::ForwardedPort>& ports) {
  if (!network.empty()) {
    const env::Descriptor file(open(network.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.ok() || setns(file.get(), CLONE_NEWNET) != 0)
      return env::ErrnoStatus("join", "the task's network", errno);
  }
  if (geteuid() == 0 &&
      (setgroups(0, nullptr) != 0 || setgid(kForwarderId) != 0 ||
       setuid(kForwarderId) != 0))
    return env::ErrnoStatus("switch to", "the user nobody", errno);
  jobs::MultiplexerOptions options = {.in = env::Descriptor(STDIN_FILENO),
                                      .out = env::Descriptor(STDOUT_FILENO)};
  for (const jobs::ForwardedPort& port : ports)
    options.targets.push_back(AddressesOfPort(port, network.empty()));
  return jobs::RunPortMultiplexer(std::move(options));
}

}  // namespace

absl::StatusOr<ExecProcess> StartPortForward(
    const LaunchSpec& launch_spec,
    const std::vector<jobs::ForwardedPort>& ports) {
  const std::string& network = launch_spec.spec.network_namespace;
  for (const jobs::ForwardedPort& port : ports) {
    if (!network.empty() || port.on_node != 0) continue;
    return absl::PermissionDeniedError(absl::StrCat(
        "the task uses its node's network, and port ", port.inner,
        " is not one of its allocation's ports; declare it in the job"));
  }
  return ForkWithPipes([&] { return ForwardPortsIn(network, ports); },
                       /*failure_code=*/1);
}

}  // namespace jaco::agent
