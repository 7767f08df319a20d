#include "jaco/sim/cluster/jobs/mesh/mesh_jobs.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/service_labels.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

void DrawMeshNetworks(const jobs::Job& job, jobs::Group& group, Prng& prng) {
  jobs::Network& network = *group.mutable_network();
  network.set_mode("mesh");
  network.clear_meshes();
  if (prng.Chance(3, 4)) network.add_meshes()->set_name("of-" + job.name());
  if (network.meshes().empty() || prng.Chance(1, 3)) {
    network.add_meshes()->set_name("shared");
  }
  for (jobs::MeshNetwork& one : *network.mutable_meshes()) {
    one.add_aliases(group.name());
    if (prng.Chance(1, 3)) one.add_aliases("db");
    if (!prng.Chance(1, 4)) continue;
    one.add_aliases(absl::StrCat("172.30.0.", prng.Between(2, 4)));
    if (prng.Chance(2, 3)) one.set_gateway("172.30.0.1/24");
  }
}

// Groups of different jobs sometimes ask for the same domain or port.
void DrawPublished(const jobs::Job& job, jobs::Group& group, Prng& prng) {
  group.clear_routes();
  group.clear_ingress_ports();
  if (jobs::IsParent(job)) return;
  const uint32_t target = prng.Chance(1, 4) ? 81 : 80;
  if (prng.Chance(2, 3)) {
    jobs::IngressRoute& route = *group.add_routes();
    route.set_domain((prng.Chance(1, 8) ? "www" : job.name()) + ".test");
    route.set_path("/" + group.name());
    route.set_port(target);
  }
  if (!prng.Chance(1, 4)) return;
  jobs::IngressPort& port = *group.add_ingress_ports();
  port.set_published(9000 + static_cast<uint32_t>(group.name().back() - '0'));
  port.set_count(1);
  port.set_target(target);
  port.set_udp(prng.Chance(1, 2));
}

// Sometimes switches `every_node`, and removes the settings that it excludes.
void VaryEveryNode(const jobs::Job& job, uint64_t one_in, jobs::Group& group,
                   Prng& prng) {
  if (job.type() != jobs::JOB_TYPE_SERVICE || group.may_complete()) return;
  if (prng.Chance(1, one_in)) group.set_every_node(!group.every_node());
  if (!group.every_node()) return;
  group.set_count(std::min(group.count(), 1U));
  group.clear_rebalance();
  group.mutable_update()->clear_canaries();
  group.mutable_update()->clear_auto_promote();
  for (jobs::VolumeRequest& request : *group.mutable_volumes()) {
    if (request.per_alloc()) request.set_source("data");
    request.clear_per_alloc();
  }
}

// Keeps the group small and mostly sound, so that its dependents get to start.
jobs::Group DrawStackGroup(const jobs::Job& job, Prng& prng) {
  jobs::Group group = DrawJob(job.id(), /*with_keys=*/false, prng).groups(0);
  group.set_name(absl::StrCat("g", job.groups_size() + 1));
  group.set_count(std::min(group.count(), prng.Chance(1, 2) ? 1U : 2U));
  group.clear_ports();
  group.clear_constraints();
  if (group.tasks_size() > 1) group.mutable_tasks()->RemoveLast();
  jobs::Task& task = *group.mutable_tasks(0);
  task.set_driver("docker");
  task.set_image("registry.test/app:1");
  task.mutable_container();
  task.set_cpu_mhz(50);
  task.set_memory_mb(50);
  if (prng.Chance(1, 2)) task.set_args(0, "sound");
  group.set_may_complete(!jobs::IsBatch(job.type()) && prng.Chance(1, 2));
  if (group.may_complete() && prng.Chance(1, 2)) task.set_command("work");
  DrawMeshNetworks(job, group, prng);
  DrawPublished(job, group, prng);
  VaryEveryNode(job, /*one_in=*/3, group, prng);
  return group;
}

jobs::Dependency DrawDependencyOn(const jobs::Group& other, Prng& prng) {
  jobs::Dependency dependency;
  dependency.set_group(other.name());
  dependency.set_is_optional(prng.Chance(1, 5));
  if (other.tasks(0).command() == "work" && prng.Chance(2, 3)) {
    dependency.set_condition(jobs::Dependency::CONDITION_COMPLETED);
  } else if (prng.Chance(2, 3)) {
    dependency.set_condition(jobs::Dependency::CONDITION_HEALTHY);
  }
  return dependency;
}

}  // namespace

jobs::HostFacts WithMeshFacts(jobs::HostFacts facts, Prng& prng) {
  const auto has = [&] { return facts.name() == "h1" || prng.Chance(7, 8); };
  facts.clear_mesh();
  if (!has()) return facts;
  jobs::MeshFacts& mesh = *facts.mutable_mesh();
  std::string key = absl::StrCat(prng.Next());
  key.resize(32);
  mesh.set_public_key(absl::Base64Escape(key));
  mesh.set_endpoint(facts.address() + ":51820");
  mesh.set_ingress(has());
  if (!has()) mesh.set_unavailable("nft is not installed");
  return facts;
}

agent::MeshHealth TunnelHealthOf(const jobs::JobTables& tables,
                                 const std::string& id,
                                 const std::string& broken) {
  agent::MeshHealth health = {.reach = id == broken
                                           ? jobs::MeshFacts::REACH_NONE
                                           : jobs::MeshFacts::REACH_SOME};
  for (const auto& [other_id, other] : tables.hosts()) {
    if (other_id == id || !other.has_mesh() ||
        (id != broken && other_id != broken))
      continue;
    agent::AddFault(health.faults, jobs::NetworkFault::KIND_TUNNEL, "silent")
        .set_peer(other.mesh().subnet());
  }
  return health;
}

std::string DrawMeshPool(Prng& prng) {
  return DrawWord({"10.9.0.0/23", "10.9.0.0/22", "172.20.8.0/21"}, prng);
}

jobs::Job DrawStack(const std::string& id, Prng& prng) {
  jobs::Job job = DrawJob(id, /*with_keys=*/false, prng);
  job.set_datacenters(0, "*");
  job.clear_groups();
  for (auto left = prng.Between(2, 3); left > 0; --left) {
    jobs::Group group = DrawStackGroup(job, prng);
    for (const jobs::Group& other : job.groups()) {
      if (prng.Chance(1, 4)) continue;
      *group.add_dependencies() = DrawDependencyOn(other, prng);
    }
    job.add_groups()->Swap(&group);
  }
  // The order in the job must not matter.
  if (prng.Chance(1, 2)) job.mutable_groups()->SwapElements(0, 1);
  return job;
}

jobs::Job DrawLargeMeshJob(Prng& prng) {
  jobs::Job job = DrawJob("large", /*with_keys=*/false, prng);
  job.clear_groups();
  jobs::Group group = DrawStackGroup(job, prng);
  group.set_count(static_cast<uint32_t>(prng.Between(50, 400)));
  group.mutable_tasks(0)->set_memory_mb(100'000);
  for (int i = 0; i < 60; ++i) {
    group.mutable_network()->mutable_meshes(0)->add_aliases(
        absl::StrCat(std::string(60, 'a'), i));
  }
  job.add_groups()->Swap(&group);
  return job;
}

void AddMeshFeatures(jobs::Job& job, Prng& prng) {
  if (job.id() == "web0" || job.id() == "web1" || job.id() == "batch3") {
    job = DrawStack(job.id(), prng);
  }
  for (jobs::Group& group : *job.mutable_groups()) {
    if (group.network().mode() != "bridge") continue;
    DrawMeshNetworks(job, group, prng);
    DrawPublished(job, group, prng);
    // The model of volumes does not keep the groups of a job together.
    if (job.groups_size() > 1 && job.groups(1).tasks(0).has_container()) {
      jobs::Task& second = *job.mutable_groups(1)->mutable_tasks(0);
      second.mutable_container()->clear_mounts();
    }
  }
}

void VaryStops(jobs::Job& job, Prng& prng) {
  for (jobs::Group& group : *job.mutable_groups()) {
    if (jobs::IsStopped(group)) {
      if (prng.Chance(2, 3)) jobs::MarkStarted(group);
    } else if (jobs::UsesMesh(group) && group.update().auto_revert() &&
               prng.Chance(1, 3)) {
      jobs::MarkStopped(group);
    }
  }
}

void VaryMeshFeatures(jobs::Job& job, Prng& prng) {
  const bool is_release = prng.Chance(1, 4);
  for (jobs::Group& group : *job.mutable_groups()) {
    VaryEveryNode(job, /*one_in=*/12, group, prng);
    if (!jobs::UsesMesh(group)) continue;
    if (prng.Chance(1, 8)) DrawMeshNetworks(job, group, prng);
    if (prng.Chance(1, 8)) DrawPublished(job, group, prng);
    if (!is_release) continue;
    group.mutable_tasks(0)->set_args(1, absl::StrCat("v", prng.Below(1000)));
  }
}

}  // namespace jaco::sim
