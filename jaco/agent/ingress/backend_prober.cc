#include "jaco/agent/ingress/backend_prober.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "jaco/agent/network/bridge/subnet.h"

namespace jaco::agent {
namespace {

constexpr uint16_t kDiscardPort = 9;
constexpr Duration kProbeTimeout = Milliseconds(900);
constexpr int kProbeMissesMax = 2;

env::Descriptor StartProbe(const std::string& address) {
  env::Descriptor link(
      socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const sockaddr_in place = {
      AF_INET, htons(kDiscardPort), {htonl(ParseIpv4(address).value_or(0))}};
  const auto* const plain = reinterpret_cast<const sockaddr*>(&place);
  if (connect(link.get(), plain, sizeof(place)) != 0 && errno != EINPROGRESS)
    return {};
  return link;
}

bool HasResponded(const env::Descriptor& link) {
  pollfd ready = {.fd = link.get(), .events = POLLOUT};
  int error = 0;
  socklen_t size = sizeof(error);
  return poll(&ready, 1, 0) == 1 &&
         getsockopt(link.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 &&
         (error == 0 || error == ECONNREFUSED);
}

}  // namespace

bool BackendProber::IsReachable(const std::string& address, Instant now) {
  const auto [entry, is_new] = probes_.try_emplace(address);
  Probe& probe = entry->second;
  probe.last_used = now;
  if (is_new || now >= probe.deadline) {
    probe.misses = is_new || HasResponded(probe.link)
                       ? 0
                       : std::min(probe.misses + 1, kProbeMissesMax);
    probe.link = StartProbe(address);
    probe.deadline = now + kProbeTimeout;
  }
  return probe.misses < kProbeMissesMax;
}

void BackendProber::Filter(std::vector<ProxyPort>& ports, Instant now) {
  for (ProxyPort& port : ports) {
    if (!port.udp && port.count == 1) continue;
    std::vector<IngressBackend> reachable;
    for (const IngressBackend& backend : port.backends) {
      if (IsReachable(backend.address, now)) reachable.push_back(backend);
    }
    if (!reachable.empty()) port.backends = std::move(reachable);
  }
  ForgetUnused(now);
}

void BackendProber::ForgetUnused(Instant now) {
  std::erase_if(probes_, [now](const auto& entry) {
    return entry.second.last_used != now;
  });
}

}  // namespace jaco::agent
