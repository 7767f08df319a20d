#include "jaco/jobs/state/mesh/view.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/mesh_names.h"
#include "jaco/jobs/model/route_rules.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/mesh/published.h"

namespace jaco::jobs {
namespace {

using ViewBackends = google::protobuf::RepeatedPtrField<MeshView::Backend>;

bool IsComposeStack(const Job& job) {
  return FindValue(job.meta(), kComposeMeta) != nullptr;
}

// Returns the keys of the networks that have a member on the node.
std::set<std::string> NetworksOn(const MeshIndex& mesh, const Host& host) {
  std::set<std::string> keys;
  for (const auto& [serial, one] :
       MeshIndex::Find(mesh.on_host, host.id()).all) {
    for (const std::string& name : one->mesh_networks()) {
      keys.insert(JobKey(NamespaceOf(one->job_id()), name));
    }
  }
  return keys;
}

const MeshNetwork& MembershipOf(const Group& group, const std::string& name) {
  for (const MeshNetwork& network : group.network().meshes()) {
    if (network.name() == name) return network;
  }
  return MeshNetwork::default_instance();
}

void AddAbsentGroups(const JobTables& tables, const Host& host,
                     const MeshIndex::Members& members,
                     MeshView::Network& network) {
  std::set<std::pair<absl::string_view, absl::string_view>> listed;
  std::set<uint64_t> versions;
  for (const auto& [serial, one] : members.all) {
    if (AnswersToAliases(*one)) listed.emplace(one->job_id(), one->group());
    if (one->host_id() == host.id()) versions.insert(one->version_index());
  }
  for (const uint64_t index : versions) {
    const Job& job = tables.FindVersion(index)->job();
    for (const Group& group : job.groups()) {
      const auto& aliases = MembershipOf(group, network.name()).aliases();
      if (aliases.empty() || listed.contains({job.id(), group.name()}))
        continue;
      MeshView::Member& absent = *network.add_absent();
      absent.set_job_id(job.id());
      *absent.mutable_aliases() = aliases;
    }
  }
}

// In a stack, the alias PROJECT-SERVICE-1 stands for the container name that
// Docker Compose gives to each replica.
std::string AliasOfReplica(const JobTables& tables, const Allocation& one,
                           const std::string& alias) {
  if (one.slot() == 0 || !alias.ends_with("-1") ||
      !IsComposeStack(tables.VersionOf(one).job()))
    return alias;
  for (const Task& task : tables.GroupOf(one).tasks()) {
    const std::string stem = absl::AsciiStrToLower(
        absl::StrCat(JobIdOf(one.job_id()), "-", task.name(), "-"));
    if (alias == stem + "1") return absl::StrCat(stem, one.slot() + 1);
  }
  return alias;
}

void AddTargets(const Group& group, MeshView::Member& member) {
  if (std::ranges::none_of(group.ingress_ports(), [](const IngressPort& port) {
        return port.udp() || port.count() > 1;
      }))
    return;
  const auto add = [&](uint32_t port, uint32_t count, bool udp) {
    IngressPort& target = *member.add_targets();
    target.set_target(port);
    target.set_count(count);
    target.set_udp(udp);
  };
  for (const IngressPort& port : group.ingress_ports())
    add(port.target(), port.count(), port.udp());
  for (const IngressRoute& route : group.routes()) {
    if (route.port() != 0) add(route.port(), 1, false);
  }
}

void AddNetwork(const JobTables& tables, const Host& host,
                const std::string& key, MeshView& view) {
  const MeshIndex::Members& members = tables.index().mesh.networks.at(key);
  MeshView::Network& network = *view.add_networks();
  network.set_name_space(std::string(NamespaceOf(key)));
  network.set_name(std::string(JobIdOf(key)));
  for (const auto& [serial, one] : members.all) {
    MeshView::Member& member = *network.add_members();
    member.set_allocation_id(one->id());
    member.set_job_id(one->job_id());
    member.set_address(one->mesh_address());
    member.set_healthy(TakesRequests(*one));
    const bool answers = AnswersToAliases(*one);
    const Group& group = tables.GroupOf(*one);
    for (const std::string& alias :
         MembershipOf(group, network.name()).aliases()) {
      if (answers || IsListenAddress(alias))
        member.add_aliases(AliasOfReplica(tables, *one, alias));
    }
    const std::string& chosen = group.network().hostname();
    if (answers) member.set_hostname(chosen.empty() ? one->hostname() : chosen);
    if (one->host_id() == host.id() && one->mesh_networks(0) == network.name())
      AddTargets(group, member);
  }
  AddAbsentGroups(tables, host, members, network);
}

// These identify a route or a port across the versions of a job.
std::string FrontendKey(const IngressRoute& route) { return RouteKey(route); }
std::string FrontendKey(const IngressPort& port) {
  return absl::StrCat(port.udp() ? "udp:" : "tcp:", port.published(), " ",
                      port.address());
}

// Returns the address of a port on the allocation's node, or an empty string.
// That node chooses it, and must not aim `ingress` at anything private.
std::string AddressForIngress(const JobTables& tables, const Host& ingress,
                              const Allocation& one, const Port& port) {
  const Host* const host = tables.FindHost(one.host_id());
  if (host == nullptr) return "";
  const std::string address = AddressOf(port, host->facts());
  const std::string subnet = address.substr(0, address.rfind('.')) + ".0/24";
  const bool is_private =
      tables.index().mesh.by_subnet.contains(subnet) ||
      (host != &ingress &&
       (address.starts_with("127.") || address.starts_with("169.254.")));
  return IsListenAddress(address) && !is_private ? address : "";
}

// Each allocation serves what its own version publishes. A route therefore
// stays up while an update changes its target port. Docker's ports ignore
// health checks, so a stack's port without a healthy replica leads to the
// running ones. A replica on a node that is down may still be running, so it is
// a last resort too.
std::map<std::string, ViewBackends> BackendsOf(const JobTables& tables,
                                               const Host& host,
                                               const JobVersion& current) {
  std::map<std::string, ViewBackends> backends;
  std::map<std::string, ViewBackends> unhealthy;
  const bool falls_back = IsComposeStack(current.job());
  for (const auto& entry :
       MeshIndex::Find(tables.index().mesh.of_job, current.job().id()).all) {
    const Allocation& one = *entry.second;
    const bool is_healthy = TakesRequests(one);
    const bool was_healthy = AnswersToAliases(one) && one.mesh_ready();
    if (!(was_healthy || (falls_back && RunsButIsNotReady(one))) ||
        one.version_index() < current.job_create_index()) {
      continue;
    }
    const auto add = [&](const auto& frontend, uint32_t target,
                         const std::string& address) {
      MeshView::Backend& backend =
          *(is_healthy ? backends : unhealthy)[FrontendKey(frontend)].Add();
      backend.set_allocation_id(one.id());
      backend.set_address(address);
      backend.set_port(target);
    };
    const Group& group = tables.GroupOf(one);
    for (const auto& port : group.ingress_ports())
      add(port, port.target(), one.mesh_address());
    if (!was_healthy) continue;
    for (const auto& route : group.routes()) {
      if (route.port() != 0) add(route, route.port(), one.mesh_address());
      for (const Port& port : one.ports()) {
        if (port.label() != route.port_label()) continue;
        const std::string address = AddressForIngress(tables, host, one, port);
        if (!address.empty()) add(route, port.number(), address);
      }
    }
  }
  backends.merge(unhealthy);
  return backends;
}

// An old agent would ignore guards. It gets no route of such a domain, because
// a shorter path would take the requests of a missing one.
std::set<absl::string_view> DomainsWithheldFrom(const Host& host,
                                                const Job& job) {
  std::set<absl::string_view> domains;
  if (HasLevel10Agent(host)) return domains;
  for (const Group& group : job.groups()) {
    for (const IngressRoute& route : group.routes()) {
      if (NeedsLevel10(route)) domains.insert(route.domain());
    }
  }
  return domains;
}

MeshPeer PeerInView(const Index& index, const Host& host) {
  MeshPeer peer = host.mesh();
  peer.set_responds_to_probes(IsReady(host) && HasLevel10Agent(host) &&
                              (index.mesh.on_host.contains(host.id()) ||
                               (peer.ingress() && !index.publishing.empty())));
  const std::string& server = host.server_address();
  const std::string& endpoint = peer.endpoint();
  MeshFacts other;
  other.set_public_key(peer.public_key());
  other.set_endpoint(
      server.substr(0, server.rfind(':')) +
      endpoint.substr(std::min(endpoint.rfind(':'), endpoint.size())));
  if (other.endpoint() != endpoint && HasKeyAndEndpoint(other))
    peer.set_other_endpoint(other.endpoint());
  return peer;
}

void AddPublished(const JobTables& tables, const Host& host,
                  const JobVersion& current, MeshView& view) {
  const auto withheld = DomainsWithheldFrom(host, current.job());
  std::map<std::string, ViewBackends> backends =
      BackendsOf(tables, host, current);
  for (const Group& group : current.job().groups()) {
    for (const IngressRoute& wanted : group.routes()) {
      if (withheld.contains(wanted.domain())) continue;
      MeshView::Route& route = *view.add_routes();
      route.set_job_id(current.job().id());
      *route.mutable_route() = wanted;
      route.mutable_backends()->Swap(&backends[FrontendKey(wanted)]);
    }
    for (const IngressPort& wanted : group.ingress_ports()) {
      MeshView::Port& port = *view.add_ports();
      port.set_job_id(current.job().id());
      *port.mutable_port() = wanted;
      port.mutable_backends()->Swap(&backends[FrontendKey(wanted)]);
    }
  }
}

}  // namespace

uint64_t MeshViewBytes(const JobTables& tables, const Job& job) {
  constexpr uint64_t kEntryBytes = 64;  // An ID, an address and framing.
  const uint64_t named_bytes = kEntryBytes + job.id().size();
  uint64_t bytes = 0;
  for (const Group& group : job.groups()) {
    const uint64_t hosts =
        IsOnEveryHost(job, group) ? tables.index().mesh.by_subnet.size() : 1;
    const uint64_t replicas = std::max<uint64_t>(
        {group.count() * hosts, group.update().canaries(), 1});
    for (const MeshNetwork& network : group.network().meshes()) {
      bytes += replicas * (named_bytes + network.ByteSizeLong() +
                           group.network().hostname().size());
    }
    const auto add = [&](const auto& frontends) {
      for (const auto& one : frontends) {
        bytes += named_bytes + one.ByteSizeLong() + replicas * kEntryBytes;
      }
    };
    add(group.routes());
    add(group.ingress_ports());
  }
  return bytes;
}

uint64_t MeshViewMark(const JobTables& tables, const Host& host) {
  // An agent that does not know the mesh would never confirm a view.
  if (!host.has_mesh() || !host.facts().has_mesh()) return 0;
  const Index& index = tables.index();
  const bool serves = host.mesh().ingress() && !index.publishing.empty();
  if (!serves && !index.mesh.on_host.contains(host.id())) return 0;
  uint64_t mark = 0;
  const auto mix = [&mark](absl::string_view text, uint64_t number) {
    mark = Murmur3(text, {mark, number}).low;
  };
  mix(MeshPoolOf(tables.config()), KeepsClientAddresses(tables) ? 1 : 0);
  mix(index.publishing.empty() ? "" : "publishing", index.mesh.used_mark);
  mix(host.mesh().SerializeAsString(), index.mesh.peers_mark);
  for (const auto& [id, down] : index.mesh.down) {
    if (index.mesh.on_host.contains(id))
      mix(down->mesh().SerializeAsString(), 0);
  }
  for (const std::string& key : NetworksOn(index.mesh, host)) {
    mix(key, index.mesh.networks.at(key).mark);
  }
  if (!serves) return mark | 1;
  for (const std::string& id : index.publishing) {
    // An index alone can be reused after a backup is restored.
    const JobVersion& current = *tables.FindCurrent(id);
    mix(id, current.index());
    mix(id, static_cast<uint64_t>(current.submit_unix_ms()));
    mix(id, MeshIndex::Find(index.mesh.of_job, id).mark);
  }
  return mark | 1;
}

MeshView MeshViewOf(const JobTables& tables, const Host& host) {
  MeshView view;
  view.set_mark(MeshViewMark(tables, host));
  if (view.mark() == 0) return view;
  const Index& index = tables.index();
  view.set_pool(std::string(MeshPoolOf(tables.config())));
  *view.mutable_self() = host.mesh();
  view.set_keeps_client_addresses(KeepsClientAddresses(tables));
  for (const auto& [subnet, other] : index.mesh.by_subnet) {
    if (other->id() == host.id()) continue;
    if (!IsReady(*other) && !index.mesh.on_host.contains(other->id())) continue;
    *view.add_peers() = PeerInView(index, *other);
  }
  for (const std::string& key : NetworksOn(index.mesh, host)) {
    AddNetwork(tables, host, key, view);
  }
  if (!host.mesh().ingress()) return view;
  for (const std::string& id : index.publishing) {
    AddPublished(tables, host, *tables.FindCurrent(id), view);
  }
  return view;
}

}  // namespace jaco::jobs
