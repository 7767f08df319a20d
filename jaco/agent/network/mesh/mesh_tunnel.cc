#include "jaco/agent/network/mesh/mesh_tunnel.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/network/bridge/node_links.h"
#include "jaco/agent/network/mesh/mesh_key.h"
#include "jaco/agent/network/mesh/mesh_routes.h"
#include "jaco/base/host_port.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

constexpr int kUnderlayMtuMax = 1500;
// WireGuard stops using a session at this age.
constexpr int64_t kSessionSecondsMax = 180;

// The keepalive also makes a new interface contact its peers at once.
constexpr char kTunnelPeer[] = R"([Peer]
PublicKey = $0
Endpoint = $1
AllowedIPs = $2
PersistentKeepalive = 25
)";

// Returns the MTU of the route to `host`, or nullopt if it is not numeric.
std::optional<int> MtuTowards(const std::string& host) {
  const addrinfo hints = {.ai_flags = AI_NUMERICHOST};
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
    return std::nullopt;
  const env::Descriptor probe(
      socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool is_ipv4 = found->ai_family == AF_INET;
  int mtu = kUnderlayMtuMax;
  socklen_t size = sizeof(mtu);
  if (probe.get() >= 0 &&
      connect(probe.get(), found->ai_addr, found->ai_addrlen) == 0) {
    getsockopt(probe.get(), is_ipv4 ? SOL_IP : SOL_IPV6,
               is_ipv4 ? IP_MTU : IPV6_MTU, &mtu, &size);
  }
  freeaddrinfo(found);
  return mtu;
}

struct RemotePeers {
  std::string sections = {};  // For WireGuard's configuration file.
  int mtu = kUnderlayMtuMax;
};

RemotePeers RemotePeersOf(const std::vector<MeshPeer>& peers) {
  const std::set<std::string> own = UnderlayAddresses();
  RemotePeers remote;
  for (const MeshPeer& peer : peers) {
    const auto endpoint = ParseHostPort(peer.endpoint);
    const auto subnet = ParseSubnet(peer.subnet);
    if (!endpoint.ok() || !subnet || !IsWireGuardKey(peer.public_key) ||
        own.contains(endpoint->host) || endpoint->host.starts_with("127.")) {
      continue;
    }
    const auto mtu = MtuTowards(endpoint->host);
    if (!mtu) continue;
    remote.mtu = std::min(remote.mtu, *mtu);
    absl::SubstituteAndAppend(&remote.sections, kTunnelPeer, peer.public_key,
                              JoinHostPort(endpoint->host, endpoint->port),
                              subnet->Cidr());
  }
  return remote;
}

std::set<std::string> KeysWithoutSession(const std::string& link) {
  const std::string text =
      RunNetworkTool({{"wg", "show", link, "latest-handshakes"}}).value_or("");
  std::set<std::string> keys;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::pair<std::string, std::string> columns =
        absl::StrSplit(line, '\t');
    int64_t unix_seconds = 0;
    if (absl::SimpleAtoi(columns.second, &unix_seconds) &&
        unix_seconds < std::time(nullptr) - kSessionSecondsMax) {
      keys.insert(columns.first);
    }
  }
  return keys;
}

bool HasMemberOn(const MeshView& view, const MeshPeer& peer) {
  const auto subnet = ParseSubnet(peer.subnet);
  return subnet &&
         std::ranges::any_of(view.members, [&](const MeshMember& member) {
           return subnet->Contains(ParseIpv4(member.address).value_or(0));
         });
}

}  // namespace

MeshTunnel::MeshTunnel(const NetworkOptions& options,
                       const std::string& directory)
    : options_(options),
      link_(TunnelLinkOf(MeshNameOf(options.root))),
      program_(directory + "/wireguard") {}

absl::Status MeshTunnel::Sync(const MeshLayout& layout,
                              const std::vector<MeshPeer>& peers) {
  const RemotePeers remote = RemotePeersOf(peers);
  needs_tools_ = !remote.sections.empty();
  if (!needs_tools_) {
    Remove();
    return absl::OkStatus();
  }
  const auto key = LoadMeshKey(options_.root);
  absl::Status status = key.ok() ? CheckPrograms() : key.status();
  if (status.ok() && !HasLink(link_)) status = Create();
  if (!status.ok()) return status;
  const int mtu =
      std::min(options_.mesh_mtu, remote.mtu - kTunnelOverheadBytes);
  return Configure(
      layout, mtu,
      absl::Substitute(
          "[Interface]\n# MTU = $0\nPrivateKey = $1\nListenPort = $2\n$3", mtu,
          key->private_key, options_.mesh_port, remote.sections));
}

void MeshTunnel::DetectDrift() {
  if (!configuration_.empty() && List() != listing_) configuration_.clear();
}

void MeshTunnel::CheckSessions(const MeshView& view) {
  const std::set<std::string> earlier = std::exchange(silent_, {});
  sessions_status_ = absl::OkStatus();
  if (!needs_tools_) return;
  const std::set<std::string> keys = KeysWithoutSession(link_);
  for (const MeshPeer& peer : view.peers) {
    if (!keys.contains(peer.public_key) || !HasMemberOn(view, peer)) continue;
    silent_.insert(peer.public_key);
    if (!earlier.contains(peer.public_key)) continue;
    sessions_status_ = absl::UnavailableError(absl::StrCat(
        "the node at ", peer.endpoint,
        " does not respond to WireGuard; check that firewalls allow that UDP "
        "port, and the node's agent_mesh_endpoint"));
  }
}

void MeshTunnel::Remove() {
  sessions_status_ = absl::OkStatus();
  configuration_.clear();
  program_.Stop();
  DeleteLink(link_);
  unlink(SocketPath().c_str());
}

absl::Status MeshTunnel::CheckPrograms() const {
  if (!needs_tools_) return absl::OkStatus();
  if (FindTool("wg").empty()) {
    return absl::FailedPreconditionError(
        "a mesh of several machines needs the package wireguard-tools");
  }
  if (needs_program_ && FindTool("wireguard-go").empty()) {
    return absl::FailedPreconditionError(
        "the kernel has no WireGuard; install the package wireguard-go");
  }
  return absl::OkStatus();
}

absl::Status MeshTunnel::Create() {
  Remove();
  needs_program_ =
      !RunNetworkTool({{"ip", "link", "add", link_, "type", "wireguard"}}).ok();
  absl::Status status = CheckPrograms();
  if (!needs_program_ || !status.ok()) return status;
  // It would otherwise log every packet that it cannot send.
  status =
      program_.Start({"wireguard-go", link_},
                     [this] { return access(SocketPath().c_str(), F_OK) == 0; },
                     {"WG_PROCESS_FOREGROUND=1", "LOG_LEVEL=silent"});
  if (status.ok()) return status;
  return absl::UnknownError(absl::StrCat(
      "cannot create a tunnel with /dev/net/tun: ", status.message()));
}

// The link comes up first, so that `wg` reports a port that is in use.
absl::Status MeshTunnel::Configure(const MeshLayout& layout, int mtu,
                                   const std::string& configuration) {
  const bool has_route = HasRoute(ReadNodeRoutes(), link_, layout.pool);
  if (has_route && configuration == configuration_) return absl::OkStatus();
  configuration_.clear();
  std::string script = absl::Substitute("link set $0 mtu $1 up\n", link_, mtu);
  if (!has_route) {
    absl::SubstituteAndAppend(&script, "route add $0 dev $1 src $2\n",
                              layout.pool.Cidr(), link_, layout.Gateway());
  }
  absl::Status status = PrepareMeshLink(link_);
  if (status.ok())
    status = RunNetworkTool({{"ip", "-batch", "-"}, script}).status();
  if (status.ok()) {
    status = RunNetworkTool(
                 {{"wg", "syncconf", link_, "/proc/self/fd/0"}, configuration})
                 .status();
  }
  if (!status.ok()) {
    return absl::UnknownError(
        absl::StrCat("cannot set up WireGuard on UDP port ", options_.mesh_port,
                     " (agent_mesh_port): ", status.message()));
  }
  configuration_ = configuration;
  listing_ = List();
  return status;
}

// The order of the peers varies, and their endpoints may roam.
std::string MeshTunnel::List() const {
  const std::string text =
      RunNetworkTool({{"wg", "showconf", link_}}).value_or("");
  const std::set<absl::string_view> lines =
      absl::StrSplit(text, '\n', [](absl::string_view line) {
        return !absl::StartsWith(line, "Endpoint");
      });
  return absl::StrJoin(lines, "\n");
}

std::string MeshTunnel::SocketPath() const {
  return absl::StrCat("/var/run/wireguard/", link_, ".sock");
}

}  // namespace jaco::agent
