#include "jaco/sim/cluster/jobs/mesh/view_model.h"

#include <cstdint>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/sim/cluster/jobs/agent/allocation_rules.h"
#include "jaco/sim/cluster/jobs/compose_files.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

template <typename... Parts>
void AddViewLine(ViewLines& lines, const Parts&... parts) {
  lines.insert(absl::StrCat(parts...));
}

std::string PublishedPortName(uint32_t port, bool udp) {
  return absl::StrCat(udp ? "UDP port " : "TCP port ", port);
}

// Returns the target port of each route and published port.
std::map<std::string, uint32_t> FrontendsOf(const jobs::Group& group) {
  std::map<std::string, uint32_t> targets;
  for (const jobs::IngressRoute& route : group.routes()) {
    targets[route.domain() + route.path()] = route.port();
  }
  for (const jobs::IngressPort& port : group.ingress_ports()) {
    targets[PublishedPortName(port.published(), port.udp())] = port.target();
  }
  return targets;
}

// A system job's canary has replaced its predecessor, so it must serve.
bool HasAliases(const jobs::Allocation& one) {
  return ShouldRun(one) &&
         (!one.canary() || one.stands_in() || one.host_seat() != 0);
}

std::string NetworkNameOf(const jobs::Allocation& one,
                          const jobs::MeshNetwork& network) {
  return absl::StrCat(jobs::NamespaceOf(one.job_id()), "/", network.name());
}

void PredictMember(const jobs::Allocation& one, const jobs::Group& group,
                   const std::set<std::string>& networks, ViewLines& lines) {
  const std::string& address = one.mesh_address();
  for (const jobs::MeshNetwork& network : group.network().meshes()) {
    const std::string name = NetworkNameOf(one, network);
    if (!networks.contains(name)) continue;
    AddViewLine(lines, one.id(), " of ", one.job_id(), " is ", address, " in ",
                name);
    if (HasAliases(one) && IsLiveAndPassing(one, group))
      AddViewLine(lines, address, " is healthy");
    for (const std::string& alias : network.aliases()) {
      if (!HasAliases(one) && !IsFixedAlias(alias)) continue;
      // As in Docker Compose, the last part of a container's name counts.
      const bool is_container =
          alias == absl::StrCat(kComposeStackId, "-", group.name(), "-1");
      AddViewLine(lines,
                  is_container ? absl::StrCat(absl::StripSuffix(alias, "1"),
                                              one.slot() + 1)
                               : alias,
                  " in ", name, " is ", address);
    }
  }
}

void PredictMembers(const jobs::JobTables& tables, const jobs::Host& host,
                    ViewLines& lines) {
  std::set<std::string> networks;
  for (const auto& [id, one] : tables.allocations()) {
    if (!IsUnfinished(one) || one.host_id() != host.id()) continue;
    for (const auto& network : tables.GroupOf(one).network().meshes()) {
      networks.insert(NetworkNameOf(one, network));
    }
  }
  for (const auto& [id, one] : tables.allocations()) {
    if (!IsUnfinished(one)) continue;
    PredictMember(one, tables.GroupOf(one), networks, lines);
  }
}

void PredictBackends(const jobs::JobTables& tables,
                     const jobs::JobVersion& current, ViewLines& lines) {
  std::map<std::string, uint32_t> published;
  for (const jobs::Group& group : current.job().groups()) {
    published.merge(FrontendsOf(group));
  }
  if (current.stop() || published.empty()) return;
  for (const auto& [name, target] : published) lines.insert(name);
  std::map<std::string, ViewLines> healthy;
  std::map<std::string, ViewLines> running;
  for (const jobs::Allocation* one : tables.AllocationsOf(current.job().id())) {
    const jobs::Group& group = tables.GroupOf(*one);
    if (!HasAliases(*one) || one->status() != jobs::CLIENT_STATUS_RUNNING ||
        one->version_index() < current.job_create_index()) {
      continue;
    }
    auto& backends = IsLiveAndPassing(*one, group) ? healthy : running;
    for (const auto& [name, target] : FrontendsOf(group)) {
      if (!published.contains(name)) continue;
      AddViewLine(backends[name], name, " leads to ", one->mesh_address(), ":",
                  target);
    }
  }
  // As in Docker, a stack's ports work before their replicas are healthy. The
  // generated Compose files have no routes.
  if (current.job().id() == kComposeStackId) healthy.merge(running);
  for (auto& [name, backends] : healthy) lines.merge(backends);
}

void DescribeMeshMember(const agent::MeshMember& member, ViewLines& lines) {
  if (member.state == agent::MeshMember::State::kHealthy) {
    AddViewLine(lines, member.address, " is healthy");
  }
  for (const agent::MeshMembership& one : member.networks) {
    AddViewLine(lines, member.allocation, " of ", member.job, " is ",
                member.address, " in ", one.network);
    for (const std::string& alias : one.aliases) {
      AddViewLine(lines, alias, " in ", one.network, " is ", member.address);
    }
  }
}

void DescribeFrontend(const std::string& name,
                      const std::vector<agent::IngressBackend>& backends,
                      ViewLines& lines) {
  lines.insert(name);
  for (const agent::IngressBackend& one : backends) {
    AddViewLine(lines, name, " leads to ", one.address, ":", one.port);
  }
}

}  // namespace

bool IsLiveAndPassing(const jobs::Allocation& one, const jobs::Group& group) {
  if (!ShouldRun(one) || one.status() != jobs::CLIENT_STATUS_RUNNING) {
    return false;
  }
  int missing = 0;
  for (const auto& service : group.services()) missing += service.checks_size();
  for (const jobs::CheckState& check : one.checks()) {
    if (check.status() == jobs::CHECK_STATUS_PASSING) --missing;
  }
  return missing == 0 &&
         absl::c_all_of(one.tasks(), [&group](const jobs::TaskState& task) {
           return task.phase() == jobs::TASK_PHASE_RUNNING ||
                  RunsToCompletion(*jobs::FindTask(group, task.name()));
         });
}

ViewLines PredictView(const jobs::JobTables& tables, const jobs::Host& host) {
  ViewLines lines;
  if (!host.has_mesh() || !host.facts().has_mesh()) return lines;
  PredictMembers(tables, host, lines);
  if (host.facts().mesh().ingress()) {
    for (const auto& [id, job] : tables.jobs()) {
      PredictBackends(tables, *tables.FindCurrent(id), lines);
    }
  }
  if (lines.empty()) return lines;
  AddViewLine(lines, "subnet ", host.mesh().subnet(), " of ",
              jobs::MeshPoolOf(tables.config()));
  for (const auto& [id, other] : tables.hosts()) {
    if (id == host.id() || !other.has_mesh() || other.down_index() != 0)
      continue;
    AddViewLine(lines, other.mesh().subnet(), " is at ",
                other.mesh().endpoint(), " with ", other.mesh().public_key());
  }
  return lines;
}

ViewLines DescribeView(const agent::MeshView& mesh,
                       const agent::IngressSpec& ingress) {
  ViewLines lines;
  if (!mesh.subnet.empty()) {
    AddViewLine(lines, "subnet ", mesh.subnet, " of ", mesh.pool);
  }
  for (const agent::MeshPeer& peer : mesh.peers) {
    AddViewLine(lines, peer.subnet, " is at ", peer.endpoint, " with ",
                peer.public_key);
  }
  for (const agent::MeshMember& member : mesh.members) {
    if (!member.address.empty()) DescribeMeshMember(member, lines);
  }
  for (const agent::ProxyRoute& route : ingress.routes) {
    DescribeFrontend(route.domain + route.path, route.backends, lines);
  }
  for (const agent::ProxyPort& port : ingress.ports) {
    DescribeFrontend(PublishedPortName(port.published, port.udp), port.backends,
                     lines);
  }
  return lines;
}

}  // namespace jaco::sim
