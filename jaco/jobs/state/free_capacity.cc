#include "jaco/jobs/state/free_capacity.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs {
namespace {

template <typename Owner>
const Constraint* UnmetOf(const Owner& owner, const Host& host) {
  for (const Constraint& constraint : owner.constraints()) {
    if (!Holds(constraint, host)) return &constraint;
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

}  // namespace

bool IsInDatacenters(const Job& job, const Host& host) {
  return std::any_of(job.datacenters().begin(), job.datacenters().end(),
                     [&host](const std::string& pattern) {
                       return MatchesDatacenter(pattern,
                                                host.facts().datacenter());
                     });
}

std::string FirstUnmet(const Job& job, const Group& group, const Host& host) {
  if (const Constraint* unmet = UnmetOf(job, host)) return Describe(*unmet);
  if (const Constraint* unmet = UnmetOf(group, host)) return Describe(*unmet);
  for (const Task& task : group.tasks()) {
    if (const Constraint* unmet = UnmetOf(task, host)) return Describe(*unmet);
  }
  for (const Task& task : group.tasks()) {
    const std::string* driver = FindValue(
        host.facts().attributes(), absl::StrCat("driver.", task.driver()));
    if (driver != nullptr && *driver == "1") continue;
    const bool cannot_isolate =
        task.driver() == "exec" &&
        FindValue(host.facts().attributes(), kIsolationUnavailable) != nullptr;
    return cannot_isolate ? kIsolationMissing : kMissingDrivers;
  }
  const bool too_old =
      NeedsNewAgent(job, group) &&
      FindValue(host.facts().attributes(), kKnowsServices) == nullptr;
  return too_old ? kAgentTooOld : "";
}

bool MayKeep(const Job& job, const Group& group, const Host& host) {
  if (!IsInDatacenters(job, host)) return false;
  const std::string unmet = FirstUnmet(job, group, host);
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
        tables.VersionOf(*allocation).job().type() != JOB_TYPE_SYSTEM) {
      return DrainRemainder::kOthers;
    }
  }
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
    for (const Port& port : namesake->ports()) {
      inherited_ports_.push_back(port.number());
    }
  }
}

absl::string_view FreeCapacity::Lacks(const Resources& wanted) const {
  const Resources& capacity = host_.host->facts().capacity();
  Usage used = used_;
  used.Add(wanted);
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

}  // namespace jaco::jobs
