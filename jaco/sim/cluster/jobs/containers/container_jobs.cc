#include "jaco/sim/cluster/jobs/containers/container_jobs.h"

#include <iterator>

#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/secrets/credential_rules.h"
#include "jaco/sim/cluster/jobs/secrets/secret_rules.h"

namespace jaco::sim {
namespace {

constexpr char kTeamNamespace[] = "team";
constexpr char kEdgePool[] = "edge";

// Returns the key of a random row, or an empty string.
template <typename Rows>
std::string DrawRowKey(const Rows& rows, Prng& prng) {
  if (rows.empty()) return "";
  return std::next(rows.begin(), static_cast<int>(prng.Below(rows.size())))
      ->first;
}

void DrawContainerMounts(jobs::Container& container, Prng& prng) {
  container.clear_mounts();
  if (prng.Chance(1, 3)) {
    jobs::Mount& mount = *container.add_mounts();
    mount.set_kind(jobs::Mount::KIND_VOLUME);
    mount.set_source(
        DrawWord({"data", "cache", "part-${NOMAD_ALLOC_INDEX}"}, prng));
    mount.set_target("/named");
    mount.set_read_only(prng.Chance(1, 6));
  }
  if (!prng.Chance(1, 8)) return;
  jobs::Mount& mount = *container.add_mounts();
  mount.set_source("/srv/files");
  mount.set_target("/files");
}

void DrawGroupStorage(jobs::Group& group, Prng& prng) {
  group.set_sticky_disk(prng.Chance(1, 3));
  group.set_migrate_disk(group.sticky_disk() && prng.Chance(1, 2));
  jobs::Task& task = *group.mutable_tasks(0);
  if (task.driver() != "docker") return;
  DrawContainerMounts(*task.mutable_container(), prng);
  group.clear_volumes();
  task.clear_volume_mounts();
  if (prng.Chance(1, 3)) return;
  jobs::VolumeRequest& request = *group.add_volumes();
  request.set_name("v");
  request.set_source(DrawWord(
      {"shared", "shared", "shared", "certs", "data", "data", "db"}, prng));
  request.set_per_alloc(request.source() == "db");
  request.set_read_only(prng.Chance(request.source() == "certs" ? 7 : 1, 8));
  request.set_sticky(!request.per_alloc() && prng.Chance(1, 3));
  request.set_access_mode(
      DrawWord({"", "", "single-node-single-writer",
                "single-node-single-writer", "single-node-multi-writer"},
               prng));
  jobs::VolumeMount& mount = *task.add_volume_mounts();
  mount.set_volume("v");
  mount.set_destination("/volume");
}

void DrawDockerTask(jobs::Group& group, Prng& prng) {
  jobs::Task& task = *group.mutable_tasks(0);
  task.set_driver("docker");
  task.set_image("registry.test/app:1");
  jobs::Container& container = *task.mutable_container();
  container.set_privileged(prng.Chance(1, 12));
  if (prng.Chance(1, 4)) {
    jobs::DeviceRequest& request = *task.add_devices();
    request.set_name(DrawWord({"gpu", "acme/gpu", "acme/gpu/large"}, prng));
    request.set_count(prng.Chance(1, 4) ? 2 : 1);
  }
  if (prng.Chance(1, 5)) return container.set_network_mode("host");
  if (prng.Chance(1, 2)) group.mutable_network()->set_mode("bridge");
  for (jobs::Port& port : *group.mutable_ports()) {
    container.add_ports(port.label());
    if (prng.Chance(1, 2)) port.set_to(80);
    if (prng.Chance(1, 6)) port.set_host_network("private");
  }
}

void DrawHookTask(jobs::Lifecycle::Hook hook, jobs::Group& group, Prng& prng) {
  jobs::Task& task = *group.add_tasks();
  const jobs::Task& first = group.tasks(0);
  const bool sidecar =
      hook != jobs::Lifecycle::HOOK_POSTSTOP && prng.Chance(1, 3);
  task.set_name(absl::StrCat("hook", static_cast<int>(hook)));
  task.mutable_lifecycle()->set_hook(hook);
  task.mutable_lifecycle()->set_sidecar(sidecar);
  task.set_driver("raw_exec");
  task.set_command(sidecar ? "serve" : "work");
  task.add_args(prng.Chance(1, 8) ? "crashes" : "sound");
  task.set_cpu_mhz(100);
  task.set_memory_mb(prng.Chance(1, 4) ? 300 : 100);
  task.set_kill_timeout_ns(first.kill_timeout_ns());
  task.set_logs_disabled(true);
  *task.mutable_restart() = first.restart();
}

void DrawGroupFeatures(jobs::Group& group, Prng& prng) {
  if (prng.Chance(3, 4)) DrawDockerTask(group, prng);
  DrawGroupStorage(group, prng);
  for (const auto hook :
       {jobs::Lifecycle::HOOK_PRESTART, jobs::Lifecycle::HOOK_POSTSTART,
        jobs::Lifecycle::HOOK_POSTSTOP}) {
    if (prng.Chance(1, 5)) DrawHookTask(hook, group, prng);
  }
  for (jobs::Task& one : *group.mutable_tasks()) {
    if (prng.Chance(1, 3)) AddSecrets(one);
    if (prng.Chance(1, 3)) AddCredentials(one, prng);
  }
  jobs::Task& task = *group.mutable_tasks(0);
  if (prng.Chance(1, 6)) task.set_cores(1);
  if (prng.Chance(1, 6)) {
    jobs::Artifact& artifact = *task.add_artifacts();
    artifact.set_source("https://files.test/app.tar.gz");
    artifact.set_destination("local");
  }
}

void DrawSystemDeployment(jobs::Rolling& update, Prng& prng) {
  if (update.max_parallel() == 0 || prng.Chance(1, 4)) return;
  update.set_healthy_deadline_ns(Seconds(3).nanoseconds());
  update.set_progress_deadline_ns(Seconds(5).nanoseconds());
  update.set_auto_revert(prng.Chance(1, 2));
  if (prng.Chance(1, 2)) return;
  update.set_canaries(static_cast<uint32_t>(prng.Between(1, 100)));
  update.set_auto_promote(prng.Chance(1, 2));
}

void DrawDeviceGroup(const std::string& model, jobs::HostFacts& facts,
                     Prng& prng) {
  jobs::DeviceGroup& group = *facts.add_devices();
  group.set_vendor("acme");
  group.set_type("gpu");
  group.set_model(model);
  for (auto i = prng.Between(1, 3); i > 0; --i) {
    group.add_instances(absl::StrCat("acme.test/gpu=", model, i));
  }
}

void ResolveFeatureConflicts(jobs::Job& job) {
  for (jobs::Group& group : *job.mutable_groups()) {
    if (group.tasks(0).cores() > 0) group.mutable_tasks(0)->set_cpu_mhz(0);
    if (group.update().canaries() > 0 && group.tasks(0).has_container()) {
      for (jobs::Mount& mount :
           *group.mutable_tasks(0)->mutable_container()->mutable_mounts()) {
        if (mount.kind() == jobs::Mount::KIND_VOLUME) mount.set_read_only(true);
      }
    }
    for (jobs::VolumeRequest& request : *group.mutable_volumes()) {
      if (request.per_alloc() &&
          (jobs::IsOnEveryHost(job.type()) || group.update().canaries() > 0)) {
        request.set_per_alloc(false);
        request.set_source("data");
      }
    }
  }
}

}  // namespace

void AddContainerFacts(uint32_t number, jobs::HostFacts& facts, Prng& prng) {
  const auto has = [&] { return number == 1 || prng.Chance(5, 6); };
  if (has()) jobs::SetValue("driver.docker", "1", facts.mutable_attributes());
  for (const auto name : {jobs::kHasBridge, jobs::kAllowsHostPaths,
                          jobs::kAllowsPrivileged, jobs::kHasVault}) {
    jobs::SetValue(name, has() ? "true" : "false", facts.mutable_attributes());
  }
  facts.set_cores(static_cast<uint32_t>(prng.Between(2, 6)));
  for (const char* model : {"small", "large"}) {
    if (has()) DrawDeviceGroup(model, facts, prng);
  }
  if (!has()) facts.set_node_pool(kEdgePool);
  facts.set_node_class(facts.node_pool());
  for (const std::string name : {"certs", "shared"}) {
    if (!has()) continue;
    jobs::StaticVolume& volume = *facts.add_volumes();
    volume.set_name(name);
    volume.set_path("/srv/" + name);
    volume.set_read_only(name == "certs");
  }
  if (!has()) return;
  jobs::HostNetwork& network = *facts.add_networks();
  network.set_name("private");
  network.set_address(absl::StrCat("10.0.2.", number));
}

std::string ContainerJobKey(const std::string& id) {
  return jobs::JobKey(id == "web2" ? kTeamNamespace : "", id);
}

void AddContainerFeatures(const jobs::JobTables& tables, jobs::Job& job,
                          Prng& prng) {
  job.set_id(ContainerJobKey(job.id()));
  if (tables.HasPool(kEdgePool)) {
    job.set_node_pool(DrawWord({"", "all", "all", kEdgePool}, prng));
  }
  for (jobs::Group& group : *job.mutable_groups()) {
    // The watched service is not visible from another namespace.
    if (job.id() != job.name()) group.mutable_tasks(0)->clear_templates();
    DrawGroupFeatures(group, prng);
    if (job.type() == jobs::JOB_TYPE_SYSTEM) {
      DrawSystemDeployment(*group.mutable_update(), prng);
    }
  }
  ResolveFeatureConflicts(job);
}

void VaryContainerFeatures(jobs::Job& job, Prng& prng) {
  if (prng.Chance(1, 6)) DrawGroupStorage(*job.mutable_groups(0), prng);
  ResolveFeatureConflicts(job);
}

jobs::Command DrawVolumeCommand(const jobs::JobTables& tables, Prng& prng) {
  jobs::Command command;
  if (!tables.claims().empty() && prng.Chance(1, 8)) {
    command.set_claim_delete(DrawRowKey(tables.claims(), prng));
  } else if (!tables.volumes().empty() && prng.Chance(1, 3)) {
    command.mutable_volume_delete()->set_id(DrawRowKey(tables.volumes(), prng));
    command.mutable_volume_delete()->set_forget(prng.Chance(2, 3));
  } else {
    jobs::Volume& volume = *command.mutable_volume_put()->mutable_volume();
    volume.set_name(DrawWord({"data", "data", "db[0]", "db[1]"}, prng));
    volume.set_host_id(DrawRowKey(tables.hosts(), prng));
    if (prng.Chance(1, 6)) volume.set_name_space(kTeamNamespace);
    if (prng.Chance(1, 2)) volume.add_access_modes("single-node-single-writer");
  }
  return command;
}

}  // namespace jaco::sim
