#include "jaco/agent/inspect/usage_sampler.h"

#include <fcntl.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/inspect/disk_meter.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {
namespace {

// Over a shorter time, one clock tick would look like a burst of CPU usage.
constexpr Duration kRateSpanMin = Milliseconds(500);

TaskCounters CountCgroups(const std::vector<std::string>& files) {
  TaskCounters counters;
  for (const std::string& path : files) {
    ParseCgroupFile(absl::string_view(path).substr(path.rfind('/') + 1),
                    ReadOrEmpty(path), counters);
  }
  return counters;
}

TaskCounters CountProcesses(const std::vector<pid_t>& pids) {
  TaskCounters counters;
  for (const pid_t pid : pids) {
    AddProcessStat(ReadOrEmpty(absl::StrCat("/proc/", pid, "/stat")), counters);
  }
  return counters;
}

inspect::TaskUsage UsageBetween(const TaskCounters& before,
                                const TaskCounters& now, Duration span,
                                uint64_t core_mhz) {
  const auto ms =
      static_cast<uint64_t>(std::max(span, kRateSpanMin).milliseconds());
  const uint64_t user_us = Excess(now.user_us, before.user_us);
  const uint64_t system_us = Excess(now.system_us, before.system_us);
  inspect::TaskUsage usage;
  usage.set_user_millicores(user_us / ms);
  usage.set_system_millicores(system_us / ms);
  usage.set_cpu_mhz((user_us + system_us) * core_mhz / ms / 1000);
  usage.set_memory_bytes(Excess(now.charged_bytes, now.inactive_cache_bytes));
  usage.set_rss_bytes(now.rss_bytes);
  usage.set_cache_bytes(now.cache_bytes);
  usage.set_swap_bytes(now.swap_bytes);
  usage.set_throttled_periods(now.throttled_periods);
  usage.set_throttled_ns(now.throttled_ns);
  return usage;
}

}  // namespace

UsageSampler::Task UsageSampler::Locate(const std::string& control) {
  Task task;
  const env::Descriptor directory = env::OpenDirectoryAt(AT_FDCWD, control);
  if (!directory.ok()) return task;
  const auto record = ReadLastRecord(directory.get());
  if (!record.ok() || !record->has_value()) return task;
  task.brand = (*record)->brand;
  if (faccessat(directory.get(), "bundle", F_OK, 0) != 0) return task;
  for (const std::string& cgroup : CgroupsOf(task.brand)) {
    for (const char* name : kCgroupCounterFiles) {
      std::string path = absl::StrCat(cgroup, "/", name);
      if (access(path.c_str(), R_OK) == 0)
        task.cgroup_files.push_back(std::move(path));
    }
  }
  return task;
}

void UsageSampler::SampleNode(uint64_t core_mhz, inspect::NodeUsage& usage) {
  auto previous =
      std::exchange(cores_, ParseCoreTicks(ReadOrEmpty("/proc/stat")));
  uint64_t millicores = 0;
  for (const auto& [number, now] : cores_) {
    const CoreTicks& before = previous[number];
    const uint64_t user = Excess(now.user, before.user);
    const uint64_t system = Excess(now.system, before.system);
    const auto total =
        std::max<uint64_t>({1, user + system, Excess(now.total, before.total)});
    inspect::CoreUsage& core = *usage.add_cores();
    core.set_number(number);
    core.set_user_millicores(static_cast<uint32_t>(user * 1000 / total));
    core.set_system_millicores(static_cast<uint32_t>(system * 1000 / total));
    millicores += (user + system) * 1000 / total;
  }
  usage.set_cpu_mhz(millicores * core_mhz / 1000);
  ParseMemoryInfo(ReadOrEmpty("/proc/meminfo"), usage);
  struct sysinfo info = {};
  if (sysinfo(&info) == 0) usage.set_uptime_seconds(info.uptime);
  *usage.mutable_disk() =
      MeasureFileSystem(root_ + "/alloc", ReadOrEmpty("/proc/self/mounts"));
}

inspect::NodeUsage UsageSampler::Sample(const inspect::Targets& targets) {
  const env::PosixClock clock;
  inspect::NodeUsage node;
  node.set_unix_ms(absl::ToUnixMillis(clock.WallNow()));
  SampleNode(targets.core_mhz, node);
  auto known = std::exchange(tasks_, {});
  std::optional<PidsByBrand> pids;
  for (const auto& [id, target] : targets.allocations) {
    inspect::AllocationUsage& allocation = *node.add_allocations();
    allocation.set_id(id);
    allocation.set_unix_ms(node.unix_ms());
    for (const auto& [name, start_unix_ms] : target.running) {
      const std::string control = ControlPath(root_, id, name);
      Task& task = tasks_[control] = std::move(known[control]);
      if (task.brand == 0 || task.start_unix_ms != start_unix_ms) {
        task = Locate(control);
        task.start_unix_ms = start_unix_ms;
        task.sampled =
            clock.Now() - Milliseconds(node.unix_ms() - start_unix_ms);
      }
      if (task.brand == 0) continue;
      const bool has_cgroup = !task.cgroup_files.empty();
      if (!has_cgroup && !pids) pids = BrandedProcesses();
      const TaskCounters counters = has_cgroup
                                        ? CountCgroups(task.cgroup_files)
                                        : CountProcesses((*pids)[task.brand]);
      const Instant now = clock.Now();
      inspect::TaskUsage& usage = *allocation.add_tasks();
      usage = UsageBetween(std::exchange(task.counters, counters), counters,
                           now - std::exchange(task.sampled, now),
                           targets.core_mhz);
      usage.set_name(name);
      usage.set_has_cgroup(has_cgroup);
    }
  }
  return node;
}

}  // namespace jaco::agent
