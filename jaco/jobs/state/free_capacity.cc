#include "jaco/jobs/state/free_capacity.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

template <typename Owner>
const Constraint* UnmetOf(const Job& job, const Owner& owner, const Host& host,
                          bool patterns) {
  for (const Constraint& constraint : owner.constraints()) {
    if (!patterns && constraint.operand() == "regexp") continue;
    if (!HoldsForJob(constraint, job, host)) return &constraint;
  }
  return nullptr;
}

bool NeedsNewAgent(const Job& job, const Group& group) {
  return IsOnEveryHost(job.type()) || !job.parent_id().empty() ||
         !group.services().empty() ||
         std::any_of(
             group.tasks().begin(), group.tasks().end(),
             [](const Task& task) { return !task.templates().empty(); });
}

std::string UnmetRequirement(const Job& job, const Group& group,
                             const Host& host, bool patterns) {
  if (PoolOf(job) != kAllPools && PoolOf(job) != PoolOf(host.facts())) {
    return absl::StrCat("${node.pool} = ", PoolOf(job));
  }
  if (const Constraint* unmet = UnmetOf(job, job, host, patterns))
    return Describe(*unmet);
  if (const Constraint* unmet = UnmetOf(job, group, host, patterns))
    return Describe(*unmet);
  for (const Task& task : group.tasks()) {
    if (const Constraint* unmet = UnmetOf(job, task, host, patterns))
      return Describe(*unmet);
  }
  for (const Task& task : group.tasks()) {
    const std::string* driver = FindValue(
        host.facts().attributes(), absl::StrCat("driver.", task.driver()));
    if (driver != nullptr && *driver == "1") continue;
    const bool cannot_isolate =
        task.driver() != "raw_exec" &&
        FindValue(host.facts().attributes(), kIsolationUnavailable) != nullptr;
    return cannot_isolate ? kIsolationMissing : kMissingDrivers;
  }
  const bool too_old =
      (NeedsNewAgent(job, group) &&
       FindValue(host.facts().attributes(), kKnowsServices) == nullptr) ||
      (FindValue(host.facts().attributes(), kAgentLevel) == nullptr &&
       NeedsLevel8Agent(job, group)) ||
      (!HasLevel10Agent(host) && !WhyLevel10IsNeeded(group).empty());
  return too_old ? kAgentTooOld : "";
}

// Returns what the node lacks in order to start the task, or an empty string.
std::string MissingSupport(const Group& group, const Task& task,
                           const HostFacts& facts) {
  const auto lacks = [&facts](absl::string_view attribute) {
    const std::string* value = FindValue(facts.attributes(), attribute);
    return value == nullptr || *value != "true";
  };
  const std::string& mode = task.container().network_mode();
  const bool bridged =
      !group.network().mode().empty() ||
      (IsContainer(task) && (mode.empty() || mode == "bridge"));
  if (bridged && !UsesMesh(group) && lacks(kHasBridge)) {
    const std::string* why =
        FindValue(facts.attributes(), "unique.bridge_unavailable");
    const bool has_reason = why != nullptr && why->size() <= kEventBytesMax;
    return "missing bridge network" + (has_reason ? ": " + *why : "");
  }
  if (task.has_vault() && lacks(kHasVault)) return "missing Vault address";
  if (!task.has_container() && task.volume_mounts().empty() &&
      task.devices().empty()) {
    return "";
  }
  const HostAccess access = HostAccessOf(task);
  if (!access.paths.empty() && lacks(kAllowsHostPaths)) {
    return absl::StrCat("task \"", task.name(),
                        "\" needs the setting agent_allow_host_paths");
  }
  if (!access.privileges.empty() && lacks(kAllowsPrivileged)) {
    return absl::StrCat("task \"", task.name(),
                        "\" needs the setting agent_allow_privileged");
  }
  return "";
}

}  // namespace

bool IsInDatacenters(const Job& job, const Host& host) {
  return std::any_of(job.datacenters().begin(), job.datacenters().end(),
                     [&host](const std::string& pattern) {
                       return MatchesWildcards(pattern,
                                               host.facts().datacenter());
                     });
}

std::string FirstUnmet(const Job& job, const Group& group, const Host& host,
                       bool matches_patterns) {
  std::string unmet = UnmetRequirement(job, group, host, matches_patterns);
  if (unmet.empty() && UsesMesh(group)) {
    const std::string why = WhyNoMesh(host);
    if (!why.empty()) return "missing mesh network: " + why;
  }
  for (const Task& task : group.tasks()) {
    if (unmet.empty()) unmet = MissingSupport(group, task, host.facts());
  }
  if (!unmet.empty()) return unmet;
  for (const Port& port : group.ports()) {
    const std::string name = HostNetworkOn(port, host);
    if (name.empty() || FindHostNetwork(host.facts(), name) != nullptr)
      continue;
    return absl::StrCat("missing host network \"", port.host_network(),
                        "\" for port \"", port.label(), "\"");
  }
  return "";
}

std::string HostNetworkOn(const Port& port, const Host& host) {
  const absl::string_view name =
      SideOn(port.host_network(), host).value_or(port.host_network());
  const bool is_own =
      name == "default" && FindHostNetwork(host.facts(), name) == nullptr;
  return is_own ? "" : std::string(name);
}

bool MayKeep(const Job& job, const Group& group, const Host& host) {
  if (!IsInDatacenters(job, host)) return false;
  const std::string unmet =
      UnmetRequirement(job, group, host, /*patterns=*/true);
  return unmet.empty() || unmet == kMissingDrivers ||
         unmet == kIsolationMissing;
}

bool Preempts(const SchedulerConfig& config, JobType type) {
  if (type == JOB_TYPE_SYSTEM) return !config.system_does_not_preempt();
  if (type == JOB_TYPE_SYSBATCH) return config.sysbatch_preempts();
  return type == JOB_TYPE_BATCH ? config.batch_preempts()
                                : config.service_preempts();
}

bool MayPreempt(const JobTables& tables, const Job& job,
                const Allocation& victim) {
  constexpr uint32_t kPriorityGap = 10;
  return Preempts(tables.config(), job.type()) && victim.job_id() != job.id() &&
         tables.VersionOf(victim).job().priority() + kPriorityGap <=
             job.priority();
}

DrainRemainder RemainderOfDrain(const JobTables& tables,
                                const HostIndex& host) {
  for (const auto& [serial, allocation] : host.unfinished) {
    if (allocation->host_seat() == 0 ||
        IsBatch(tables.VersionOf(*allocation).job().type())) {
      return DrainRemainder::kOthers;
    }
  }
  if (!VolumesToDrain(tables, *host.host).empty())
    return DrainRemainder::kOthers;
  return host.unfinished.empty() || host.host->drain().ignore_system_jobs()
             ? DrainRemainder::kNothing
             : DrainRemainder::kSystemJobs;
}

FreeCapacity::FreeCapacity(const HostIndex& host, const Reservation* promised,
                           absl::Span<const Allocation* const> predecessors)
    : host_(host), promised_(promised), used_(host.used) {
  if (promised != nullptr) used_.Add(promised->usage);
  for (const Allocation* namesake : predecessors) {
    if (IsFinished(*namesake)) continue;
    if (namesake->host_id() != host.host->id()) continue;
    used_.Add(namesake->resources(), -1);
    leaving_.push_back(namesake);
    for (const Port& port : namesake->ports()) {
      inherited_ports_.push_back(port.number());
    }
  }
}

absl::string_view FreeCapacity::Lacks(const Resources& wanted) const {
  const Resources& capacity = host_.host->facts().capacity();
  Usage used = used_;
  used.Add(ResourcesOn(host_.host->facts(), wanted));
  if (wanted.cores() > 0 && used.cores > host_.host->facts().cores()) {
    return "cores";
  }
  const auto exceeds = [](int64_t amount, uint64_t all) {
    return amount > static_cast<int64_t>(all);
  };
  if (exceeds(used.cpu_mhz, capacity.cpu_mhz())) return "cpu";
  if (exceeds(used.memory_mb, capacity.memory_mb())) return "memory";
  if (exceeds(used.disk_mb, capacity.disk_mb())) return "disk";
  return exceeds(used.allocations, kHostAllocationsMax) ? "allocations" : "";
}

bool FreeCapacity::IsFree(uint32_t port) const {
  if (promised_ != nullptr && promised_->ports.contains(port)) return false;
  const auto holders = host_.ports.find(port);
  return holders == host_.ports.end() ||
         holders->second ==
             std::count(inherited_ports_.begin(), inherited_ports_.end(), port);
}

const VolumeBinding* FreeCapacity::Contested(
    absl::Span<const VolumeBinding> wanted) const {
  for (const VolumeBinding& binding : wanted) {
    const auto conflicts = [&binding](const VolumeBinding& other) {
      return WritersConflict(binding, other);
    };
    if (promised_ != nullptr && absl::c_any_of(promised_->volumes, conflicts)) {
      return &binding;
    }
    for (const auto& [serial, other] : host_.unfinished) {
      if (absl::c_any_of(other->volumes(), conflicts) &&
          !absl::c_linear_search(leaving_, other)) {
        return &binding;
      }
    }
  }
  return nullptr;
}

// Counts down, because the first cores usually handle the most interrupts.
std::vector<uint32_t> FreeCapacity::FreeCores(uint32_t count) const {
  std::vector<uint32_t> cores;
  if (count == 0) return cores;
  std::set<uint32_t> taken;
  for (const auto& [serial, other] : host_.unfinished) {
    if (absl::c_linear_search(leaving_, other)) continue;
    taken.insert(other->cores().begin(), other->cores().end());
  }
  for (uint32_t end = host_.host->facts().cores();
       end > 0 && cores.size() < count; --end) {
    if (!taken.contains(end - 1)) cores.push_back(end - 1);
  }
  absl::c_reverse(cores);
  return cores;
}

InstanceSet FreeCapacity::TakenDevices(const Group& group) const {
  InstanceSet taken;
  if (!WantsDevices(group)) return taken;
  const auto add = [&taken](const auto& devices) {
    for (const DeviceGroup& one : devices) {
      taken.insert(one.instances().begin(), one.instances().end());
    }
  };
  if (promised_ != nullptr) add(promised_->devices);
  for (const auto& [serial, other] : host_.unfinished) {
    if (!absl::c_linear_search(leaving_, other)) add(other->devices());
  }
  return taken;
}

}  // namespace jaco::jobs
