#include "jaco/agent/mesh/view_specs.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "jaco/agent/runner/spec/network_spec.h"
#include "jaco/jobs/model/mesh_names.h"

namespace jaco::agent {
namespace {

MeshMember MeshMemberOf(const jobs::MeshView::Member& member) {
  using State = MeshMember::State;
  // A host name with variables is known only on the member's node.
  const std::string hostname =
      member.hostname().empty()
          ? jobs::DefaultHostnameOf(member.allocation_id())
          : absl::AsciiStrToLower(member.hostname());
  return {.address = member.address(),
          .job = member.job_id(),
          .hostname = jobs::IsMeshAlias(hostname) ? hostname : "",
          .state = member.healthy() ? State::kHealthy : State::kUnhealthy,
          .allocation = member.allocation_id()};
}

MeshMembership MembershipIn(const jobs::MeshView::Network& network,
                            const jobs::MeshView::Member& member) {
  return {MeshNetworkKey(network.name_space(), network.name()),
          {member.aliases().begin(), member.aliases().end()}};
}

// The view lists an allocation once for each of its networks.
std::vector<MeshMember> MeshMembersOf(const jobs::MeshView& view) {
  std::vector<MeshMember> members;
  std::map<std::string, size_t> positions;
  for (const jobs::MeshView::Network& network : view.networks()) {
    for (const jobs::MeshView::Member& member : network.members()) {
      const auto [position, is_new] =
          positions.try_emplace(member.allocation_id(), members.size());
      if (is_new) members.push_back(MeshMemberOf(member));
      MeshMember& merged = members[position->second];
      merged.networks.push_back(MembershipIn(network, member));
      for (const jobs::IngressPort& port : member.targets()) {
        merged.targets.push_back({static_cast<uint16_t>(port.target()),
                                  static_cast<uint16_t>(port.count()),
                                  port.udp()});
      }
    }
    for (const jobs::MeshView::Member& group : network.absent()) {
      members.push_back(
          {.job = group.job_id(), .networks = {MembershipIn(network, group)}});
    }
  }
  return members;
}

std::vector<IngressBackend> IngressBackendsOf(
    const google::protobuf::RepeatedPtrField<jobs::MeshView::Backend>& all) {
  std::vector<IngressBackend> backends;
  backends.reserve(all.size());
  for (const jobs::MeshView::Backend& one : all) {
    backends.push_back({one.address(), static_cast<uint16_t>(one.port())});
  }
  return backends;
}

ProxyRoute::Tls ProxyTlsOf(jobs::IngressRoute::Tls tls) {
  using Tls = ProxyRoute::Tls;
  if (tls == jobs::IngressRoute::TLS_OFF) return Tls::kOff;
  return tls == jobs::IngressRoute::TLS_ACME ? Tls::kAcme : Tls::kOperator;
}

ProxyRoute::Match ProxyMatchOf(jobs::IngressRoute::Match match) {
  using Match = ProxyRoute::Match;
  if (match == jobs::IngressRoute::MATCH_SEGMENTS) return Match::kSegments;
  if (match == jobs::IngressRoute::MATCH_BELOW) return Match::kBelow;
  return match == jobs::IngressRoute::MATCH_EXACT ? Match::kExact
                                                  : Match::kPrefix;
}

// The ingress nodes form a ring in the order of their subnets.
const jobs::MeshPeer* IngressNeighborIn(const jobs::MeshView& view) {
  const jobs::MeshPeer* first = nullptr;
  for (const jobs::MeshPeer& peer : view.peers()) {
    if (!peer.ingress() || !peer.responds_to_probes()) continue;
    if (peer.subnet() > view.self().subnet()) return &peer;
    if (first == nullptr) first = &peer;
  }
  return first;
}

}  // namespace

MeshView NetworkViewOf(const jobs::MeshView& view) {
  MeshView result{.pool = view.pool(),
                  .subnet = view.self().subnet(),
                  .members = MeshMembersOf(view),
                  .keeps_client_addresses = view.keeps_client_addresses()};
  for (const jobs::MeshPeer& peer : view.peers()) {
    result.peers.push_back({peer.public_key(), peer.endpoint(), peer.subnet(),
                            peer.responds_to_probes(), peer.other_endpoint(),
                            peer.confined()});
  }
  return result;
}

IngressSpec IngressSpecOf(const jobs::MeshView& view) {
  IngressSpec spec = {.keeps_client_addresses = view.keeps_client_addresses()};
  if (const jobs::MeshPeer* const neighbor = IngressNeighborIn(view)) {
    const std::string& endpoint = neighbor->endpoint();
    spec.neighbor_address = endpoint.substr(0, endpoint.rfind(':'));
    spec.neighbor_subnet = neighbor->subnet();
  }
  for (const jobs::MeshView::Route& one : view.routes()) {
    const jobs::IngressRoute& route = one.route();
    spec.routes.push_back(
        {.domain = route.domain(),
         .path = route.path(),
         .strips_path = route.strips_path(),
         .tls = ProxyTlsOf(route.tls()),
         .acme_email = route.acme_email(),
         .backends = IngressBackendsOf(one.backends()),
         .match = ProxyMatchOf(route.match()),
         .users = {route.users().begin(), route.users().end()},
         .allowed = {route.allowed().begin(), route.allowed().end()},
         .redirect = route.redirect()});
  }
  for (const jobs::MeshView::Port& one : view.ports()) {
    const jobs::IngressPort& port = one.port();
    spec.ports.push_back({.published = static_cast<uint16_t>(port.published()),
                          .count = static_cast<uint16_t>(port.count()),
                          .udp = port.udp(),
                          .address = port.address(),
                          .backends = IngressBackendsOf(one.backends())});
  }
  return spec;
}

}  // namespace jaco::agent
