#include "jaco/agent/network/bridge/node_links.h"

#include <fcntl.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr size_t kRoutesBytesMax = 16 << 20;
constexpr int kEthernetMtu = 1500;

// `change` is an iptables command with its chain and position.
void ChangeForwardRule(std::vector<std::string> change, const char* side,
                       const std::string& links) {
  change.insert(change.begin(), {"iptables", "-w"});
  change.insert(change.end(), {side, links, "-j", "ACCEPT"});
  RunNetworkTool({change}).IgnoreError();
}

// Returns the position at which the listed chain refuses all remaining packets,
// or 0 if it accepts them. The listing's first line is the policy.
size_t PositionOfFinalDrop(const std::string& chain) {
  const std::vector<absl::string_view> lines =
      absl::StrSplit(chain, '\n', absl::SkipEmpty());
  for (size_t i = 1; i < lines.size(); ++i) {
    if (lines[i] == "-A FORWARD -j DROP" ||
        absl::StartsWith(lines[i], "-A FORWARD -j REJECT ")) {
      return i;
    }
  }
  return absl::StrContains(chain, "-P FORWARD DROP") ? lines.size() : 0;
}

std::string IptablesForwardChain() {
  return RunNetworkTool({{"iptables", "-w", "-S", "FORWARD"}}).value_or("");
}

}  // namespace

std::vector<NodeRoute> ReadNodeRoutes() {
  return ParseRoutes(
      env::ReadAt(AT_FDCWD, "/proc/thread-self/net/route", kRoutesBytesMax)
          .value_or(""));
}

int UplinkMtu() {
  const env::Descriptor control(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  int mtu = kEthernetMtu;
  for (const NodeRoute& route : ReadNodeRoutes()) {
    ifreq request = {};
    route.interface.copy(request.ifr_name, IFNAMSIZ - 1);
    if (route.destination.bits == 0 &&
        ioctl(control.get(), SIOCGIFMTU, &request) == 0) {
      mtu = std::min(mtu, request.ifr_mtu);
    }
  }
  return mtu;
}

bool HasLink(const std::string& name) {
  return !name.empty() && if_nametoindex(name.c_str()) != 0;
}

void DeleteLink(const std::string& name) {
  if (!HasLink(name)) return;
  RunNetworkTool({{"ip", "link", "delete", "dev", name}}).IgnoreError();
}

void PassIptables(const std::string& links) {
  const std::string chain = IptablesForwardChain();
  const size_t position = PositionOfFinalDrop(chain);
  if (position == 0) return;
  for (const char* side : {"-i", "-o"}) {
    if (absl::StrContains(chain, absl::StrCat(side, " ", links))) continue;
    ChangeForwardRule({"-I", "FORWARD", absl::StrCat(position)}, side, links);
  }
}

void RemoveIptablesRules(const std::string& links) {
  if (absl::StrContains(IptablesForwardChain(), links)) {
    for (const char* side : {"-i", "-o"}) {
      ChangeForwardRule({"-D", "FORWARD"}, side, links);
    }
  }
}

absl::Status SetNetworkParameter(absl::string_view name,
                                 absl::string_view value) {
  const std::string path = absl::StrCat("/proc/sys/net/", name);
  const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_WRONLY);
  if (file.ok() && env::WriteAll(file.get(), value)) return absl::OkStatus();
  return env::ErrnoStatus("write", path, errno);
}

}  // namespace jaco::agent
