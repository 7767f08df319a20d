#include "jaco/agent/network/mesh/mesh_prober.h"

#include <arpa/nameser.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/network/bridge/namespace_file.h"
#include "jaco/agent/network/bridge/nft_rules.h"
#include "jaco/agent/network/mesh/client_paths.h"
#include "jaco/agent/network/mesh/mesh_resolvers.h"
#include "jaco/agent/network/probe_socket.h"

namespace jaco::agent {
namespace {

constexpr Duration kPeerSilence = Seconds(8);
// Entering a namespace takes a thread, so only some members have their turn.
constexpr size_t kRoundsPerTurn = 5;

// Returns a query that the agent's resolver answers without the servers.
std::string ProbeQueryIn(const std::string& domain) {
  std::string query("\x6a\x63\1\0\0\1\0\0\0\0\0\0", NS_HFIXEDSZ);
  for (const absl::string_view label :
       absl::StrSplit("c0000201.addr." + domain, '.', absl::SkipEmpty())) {
    query += static_cast<char>(label.size());
    absl::StrAppend(&query, label);
  }
  return query.append("\0\0\1\0\1", 5);
}

bool HasDnsResponse(const env::Descriptor& link) {
  char header[NS_HFIXEDSZ];
  if (recv(link.get(), header, sizeof(header), 0) != sizeof(header))
    return false;
  const int code = header[3] & 0xf;
  return code == ns_r_noerror || code == ns_r_nxdomain;
}

// The socket is tied to the link only for its first packet, because the
// response comes through the tunnel.
env::Descriptor StartClientProbe(const MeshLayout& layout, const Subnet& peer) {
  env::Descriptor link = NewProbeSocket(SOCK_STREAM);
  const uint32_t mark = ClientMarkOf(layout, peer);
  const std::string name = ClientLinkOf(layout.name);
  const sockaddr_in source = {AF_INET, 0, {htonl(layout.subnet.gateway())}};
  if (setsockopt(link.get(), SOL_SOCKET, SO_MARK, &mark, sizeof(mark)) != 0 ||
      setsockopt(link.get(), SOL_SOCKET, SO_BINDTODEVICE, name.data(),
                 static_cast<socklen_t>(name.size())) != 0 ||
      bind(link.get(), reinterpret_cast<const sockaddr*>(&source),
           sizeof(source)) != 0 ||
      !ConnectProbe(link, peer.gateway(), kProbePort))
    return {};
  setsockopt(link.get(), SOL_SOCKET, SO_BINDTODEVICE, "", 0);
  return link;
}

// A retransmission takes the tunnel, and so proves nothing.
bool HasClientResponse(const env::Descriptor& link) {
  tcp_info info = {};
  socklen_t size = sizeof(info);
  return HasResponded(link) &&
         getsockopt(link.get(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
         info.tcpi_total_retrans == 0;
}

// Returns the addresses of the healthy members, by their networks.
std::map<absl::string_view, std::vector<uint32_t>> HealthyMembersOf(
    const MeshView& view) {
  std::map<absl::string_view, std::vector<uint32_t>> networks;
  for (const MeshMember& member : view.members) {
    if (member.state != MeshMember::State::kHealthy) continue;
    for (const MeshMembership& one : member.networks)
      networks[one.network].push_back(ParseIpv4(member.address).value_or(0));
  }
  return networks;
}

}  // namespace

MeshProber::MeshProber(NamespacePaths paths, const std::string& dns_domain,
                       const std::string& directory)
    : paths_(std::move(paths)),
      query_(ProbeQueryIn(dns_domain)),
      listeners_(directory + "/listeners") {}

MeshHealth MeshProber::Run(const Round& round) {
  previous_ = std::exchange(pending_, {});
  ++rounds_;
  MeshHealth health;
  const std::vector<Subnet> reachable = ProbePeers(round, health);
  ProbeRoutes(round, health.faults);
  ProbeListeners(round, health.faults);
  ProbeDns(round, health.faults);
  ProbeMembers(round, reachable, health.faults);
  outages_.ForgetBefore(round.now);
  previous_.clear();
  return health;
}

Outages::State MeshProber::Probe(const std::string& key, Instant now,
                                 Start start,
                                 bool (*has_worked)(const env::Descriptor&)) {
  pending_[key] = start();
  return outages_.Note(key, has_worked(previous_[key]), now);
}

env::Descriptor MeshProber::SocketOf(const NetworkRecord& member,
                                     int type) const {
  env::Descriptor link;
  RunInNamespace(paths_(member.id), [&] {
    link = NewProbeSocket(type);
    return absl::OkStatus();
  }).IgnoreError();
  return link;
}

bool MeshProber::HasTurn(const NetworkRecord& member) const {
  return (member.address + rounds_) % kRoundsPerTurn == 0;
}

std::vector<Subnet> MeshProber::ProbePeers(const Round& round,
                                           MeshHealth& health) {
  std::vector<Subnet> reachable = {round.layout.subnet};
  std::set<uint32_t> client_peers;
  for (const Subnet& peer : round.client_peers) client_peers.insert(peer.first);
  silent_peers_.clear();
  bool has_success = false;
  bool has_doubt = false;
  for (const MeshPeer& peer : round.view.peers) {
    const auto subnet = ParseSubnet(peer.subnet);
    if (!peer.responds_to_probes || !subnet) continue;
    const Outages::State state = Probe(
        "tunnel " + peer.subnet, round.now,
        [&] { return StartProbe(subnet->gateway()); }, HasResponded);
    if (state.failing_for >= kPeerSilence)
      silent_peers_.push_back(peer.public_key);
    if (state.lasts()) {
      AddFault(
          health.faults, NetworkFault::KIND_TUNNEL,
          "the node at " + peer.endpoint + " does not respond to WireGuard")
          .set_peer(peer.subnet);
      continue;
    }
    (state.has_worked ? has_success : has_doubt) = true;
    // The other probes pause as soon as the tunnel is in doubt.
    if (state.failing_for >= kPeerSilence) continue;
    reachable.push_back(*subnet);
    if (client_peers.contains(subnet->first))
      ProbeClientPath(round, *subnet, health.faults);
  }
  if (has_success) {
    health.reach = jobs::MeshFacts::REACH_SOME;
  } else if (!has_doubt && !silent_peers_.empty()) {
    health.reach = jobs::MeshFacts::REACH_NONE;
  }
  return reachable;
}

void MeshProber::ProbeClientPath(const Round& round, const Subnet& peer,
                                 NetworkFaults& faults) {
  const auto start = [&] { return StartClientProbe(round.layout, peer); };
  if (!Probe("clients " + peer.Cidr(), round.now, start, HasClientResponse)
           .lasts())
    return;
  AddFault(faults, NetworkFault::KIND_REPLICAS,
           absl::StrCat("the clients of other nodes' published ports do not "
                        "arrive; let the firewall accept UDP port ",
                        kClientPathPort, " on the interfaces jaco*"))
      .set_peer(peer.Cidr());
}

// The routes are not restored, because a container may have removed them to
// keep its traffic in a VPN. Connecting a UDP socket sends nothing.
void MeshProber::ProbeRoutes(const Round& round, NetworkFaults& faults) {
  const std::set<uint32_t> before = std::exchange(unrouted_, {});
  for (const auto& [id, member] : round.members) {
    if (!before.contains(member.address) && !HasTurn(member)) continue;
    const env::Descriptor link = SocketOf(member, SOCK_DGRAM);
    // No member has this address, and it has no route of its own.
    if (!link.ok() || ConnectProbe(link, round.layout.subnet.first, kProbePort))
      continue;
    unrouted_.insert(member.address);
    const std::string& address = member.spec.mesh.address;
    if (!outages_.Note("routes " + address, false, round.now).lasts()) continue;
    AddFault(faults, NetworkFault::KIND_ADDRESS,
             absl::StrCat("the container at ", address,
                          " has taken eth0 down or removed its routes; "
                          "`jaco alloc stop ",
                          id.allocation.substr(0, 8), "` replaces it"),
             address);
  }
}

void MeshProber::ProbeListeners(const Round& round, NetworkFaults& faults) {
  listeners_.BeginRound(round.now);
  auto before = std::exchange(open_ports_, {});
  for (const MeshMember& member : round.view.members) {
    if (member.targets.empty() || member.state != MeshMember::State::kHealthy)
      continue;
    const auto found = round.members.find({member.allocation});
    if (found == round.members.end()) continue;
    const NetworkRecord& record = found->second;
    std::optional<OpenPorts> open = std::move(before[member.allocation]);
    if (!open || HasTurn(record)) open = ReadOpenPorts(paths_(record.id));
    if (open && !listeners_.Examine(member, record.spec.ports, *open, round.now,
                                    faults))
      open_ports_[member.allocation] = std::move(open);
  }
}

void MeshProber::ProbeDns(const Round& round, NetworkFaults& faults) {
  std::vector<const NetworkRecord*> members;
  for (const auto& [id, member] : round.members) {
    if (!member.spec.mesh.internal && !unrouted_.contains(member.address))
      members.push_back(&member);
  }
  if (members.empty()) return;
  const auto start = [&] {
    env::Descriptor link =
        SocketOf(*members[rounds_ % members.size()], SOCK_DGRAM);
    if (ConnectProbe(link, ParseIpv4(kMemberResolverAddress).value_or(0),
                     kResolverPort))
      send(link.get(), query_.data(), query_.size(), 0);
    return link;
  };
  if (!Probe("dns", round.now, start, HasDnsResponse).lasts()) return;
  AddFault(faults, NetworkFault::KIND_REPLICAS,
           absl::StrCat("containers cannot resolve outside names; let the "
                        "firewall's input chain accept TCP and UDP ports ",
                        kResolverPort, "-", kStandbyResolverPort,
                        " on the interfaces jaco*"));
}

// One pair of members stands for each node, so the cost does not grow with the
// number of members. A member can have a firewall of its own, so a path that
// has never worked is only a note.
void MeshProber::ProbeMembers(const Round& round,
                              const std::vector<Subnet>& reachable,
                              NetworkFaults& faults) {
  std::map<absl::string_view, std::vector<const NetworkRecord*>> senders;
  for (const auto& [id, member] : round.members) {
    if (unrouted_.contains(member.address)) continue;
    for (const std::string& name : member.spec.mesh.networks)
      senders[name].push_back(&member);
  }
  using Pair = std::pair<const NetworkRecord*, uint32_t>;
  std::map<uint32_t, std::vector<Pair>> pairs;  // By the receiver's subnet.
  for (const auto& [name, addresses] : HealthyMembersOf(round.view)) {
    const auto& own = senders[name];
    for (const uint32_t address : addresses) {
      if (unrouted_.contains(address)) continue;
      for (size_t i = 0; i < std::min<size_t>(own.size(), 2); ++i) {
        const NetworkRecord* const sender = own[(rounds_ + i) % own.size()];
        if (sender->address == address) continue;
        pairs[address & ~0xffU].emplace_back(sender, address);
        break;
      }
    }
  }
  for (const Subnet& subnet : reachable) {
    const std::vector<Pair>& choices = pairs[subnet.first];
    if (choices.empty()) continue;
    const auto start = [&] {
      const Pair& pair = choices[rounds_ % choices.size()];
      env::Descriptor link = SocketOf(*pair.first, SOCK_STREAM);
      return ConnectProbe(link, pair.second, kProbePort) ? std::move(link)
                                                         : env::Descriptor();
    };
    const Outages::State state =
        Probe("members " + subnet.Cidr(), round.now, start, HasResponded);
    if (!state.lasts()) continue;
    NetworkFault& fault = AddFault(
        faults, NetworkFault::KIND_REPLICAS,
        absl::StrCat("containers do not reach those in ", subnet.Cidr(),
                     "; let the firewalls of both nodes forward from and to "
                     "the interfaces jaco*"));
    if (!state.has_worked) fault.set_condition(NetworkFault::CONDITION_NEVER);
  }
}

}  // namespace jaco::agent
