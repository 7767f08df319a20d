#include "jaco/jobs/service/usage_table.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::jobs {
namespace {

constexpr Duration kUsageLifetime = Seconds(60);
constexpr size_t kStoredUsageBytesMax = 512 << 10;
constexpr uint32_t kFullPercentMin = 80;
constexpr size_t kFullDisksMax = 1'000;
constexpr size_t kUsageSeriesMax = 2'000;  // Of each metric.

uint32_t UsedPercentOf(uint64_t used, uint64_t total) {
  if (total == 0) return 0;
  return used >= total ? 100 : static_cast<uint32_t>(used * 100 / total);
}

// As in df, the blocks that are reserved for root do not count as space.
FullDisk FullnessOf(const Host& host, const inspect::FileSystemUsage& usage) {
  FullDisk disk;
  disk.host_id = host.id();
  disk.percent =
      std::max(UsedPercentOf(usage.used_bytes(),
                             usage.used_bytes() + usage.available_bytes()),
               UsedPercentOf(usage.used_inodes(), usage.inodes()));
  disk.free_bytes = usage.available_bytes();
  return disk;
}

// Returns nullopt unless tasks on `host` can write to the volume.
std::optional<FullDisk> FullnessOf(const JobTables& tables, const Host& host,
                                   const inspect::VolumeUsage& usage) {
  FullDisk disk = FullnessOf(host, usage.file_system());
  if (usage.id().empty()) {
    const auto* fixed = FindStaticVolume(host.facts(), usage.name());
    if (fixed == nullptr || fixed->read_only()) return std::nullopt;
    disk.volume_name = fixed->name();
    return disk;
  }
  const Volume* volume = MeasuredVolume(tables, host.id(), usage.id());
  if (volume == nullptr) return std::nullopt;
  disk.volume_id = volume->id();
  disk.volume_name = volume->name();
  if (const uint64_t limit = volume->capacity_max_bytes(); limit > 0) {
    const uint64_t used = std::min(usage.used_bytes(), limit);
    disk.percent = std::max(disk.percent, UsedPercentOf(used, limit));
    disk.free_bytes = std::min(disk.free_bytes, limit - used);
  }
  return disk;
}

// Groups gauges by name, and limits the number of series.
class UsageGauges {
 public:
  explicit UsageGauges(const JobTables& tables) : tables_(tables) {}

  void AddNode(const Host& host, const inspect::NodeUsage& usage) {
    const Metric::Labels labels = {{"node", host.facts().name()},
                                   {"node_id", host.id()}};
    Add("nomad_client_host_cpu_total_ticks", "CPU usage of a node in MHz.",
        usage.cpu_mhz(), labels);
    Add("nomad_client_host_memory_total", "Memory of a node in bytes.",
        usage.memory_total_bytes(), labels);
    Add("nomad_client_host_memory_used", "Memory usage of a node in bytes.",
        usage.memory_used_bytes(), labels);
    Add("nomad_client_host_disk_available",
        "Free bytes on a node's disk for allocations.",
        usage.disk().available_bytes(), labels);
    Add("jaco_node_disk_used_ratio",
        "How full a node's disk for allocations is, from 0 to 1.",
        FullnessOf(host, usage.disk()).percent / 100.0, labels);
    for (const auto& volume : usage.volumes()) AddVolume(host, volume, labels);
    for (const auto& one : usage.allocations()) AddAllocation(host, one);
  }

  void MoveTo(Metrics* metrics) {
    if (by_name_.empty()) return;
    for (auto& [name, series] : by_name_)
      std::ranges::move(series, std::back_inserter(*metrics));
    AddGauge("jaco_usage_metrics_truncated",
             "1 if a usage metric has reached its limit of 2,000 series.",
             truncated_, metrics);
  }

 private:
  // Returns false if the metric has reached its limit.
  template <typename Number>
  bool Add(const char* name, const char* help, Number value,
           const Metric::Labels& labels) {
    Metrics& series = by_name_[name];
    const bool fits = series.size() < kUsageSeriesMax;
    if (fits) AddGauge(name, help, value, &series, labels);
    truncated_ = truncated_ || !fits;
    return fits;
  }

  void AddVolume(const Host& host, const inspect::VolumeUsage& usage,
                 Metric::Labels labels) {
    const auto disk = FullnessOf(tables_, host, usage);
    if (!disk) return;
    const Volume* row = tables_.FindVolume(disk->volume_id);
    labels.emplace_back("namespace", row == nullptr ? "" : row->name_space());
    labels.emplace_back("volume", disk->volume_name);
    Add("jaco_volume_used_ratio", "How full a volume is, from 0 to 1.",
        disk->percent / 100.0, labels);
    if (!usage.has_used_bytes()) return;
    Add("jaco_volume_used_bytes", "Size of the files in a volume.",
        usage.used_bytes(), labels);
  }

  void AddAllocation(const Host& host, const inspect::AllocationUsage& usage) {
    if (!tasks_fit_) return;
    const Allocation* row = tables_.FindAllocation(usage.id());
    if (row == nullptr || row->host_id() != host.id() || IsFinished(*row))
      return;
    Metric::Labels labels = {
        {"alloc_id", row->id()},
        {"job", std::string(JobIdOf(row->job_id()))},
        {"namespace", std::string(NamespaceOf(row->job_id()))},
        {"node", host.facts().name()},
        {"task_group", row->group()}};
    if (usage.has_disk_bytes()) {
      Add("jaco_alloc_disk_used_bytes", "Size of the files of an allocation.",
          usage.disk_bytes(), labels);
    }
    labels.emplace_back("task", "");
    for (const inspect::TaskUsage& task : usage.tasks()) {
      const Task* spec = FindTask(tables_.GroupOf(*row), task.name());
      if (spec == nullptr) continue;
      labels.back().second = task.name();
      Add("nomad_client_allocs_cpu_total_ticks", "CPU usage of a task in MHz.",
          task.cpu_mhz(), labels);
      Add("nomad_client_allocs_memory_allocated",
          "Memory that a task has reserved, in bytes.",
          uint64_t{spec->memory_mb()} << 20, labels);
      tasks_fit_ =
          Add("nomad_client_allocs_memory_usage",
              "Memory usage of a task in bytes.", task.memory_bytes(), labels);
    }
  }

  const JobTables& tables_;
  std::map<absl::string_view, Metrics> by_name_;
  bool truncated_ = false;
  bool tasks_fit_ = true;
};

}  // namespace

const Volume* MeasuredVolume(const JobTables& tables,
                             const std::string& host_id,
                             const std::string& directory) {
  const Copies& copies = tables.copies().On(host_id);
  const auto copy = copies.find(directory);
  return copy != copies.end() && IsCurrent(*copy->second) ? copy->second
                                                          : nullptr;
}

void UsageTable::Put(const std::string& host_id, const std::string& report,
                     Instant now) {
  inspect::NodeUsage usage;
  if (report.empty() || report.size() > kStoredUsageBytesMax ||
      !usage.ParseFromString(report)) {
    return;
  }
  reports_[host_id] = {std::move(usage), now + kUsageLifetime};
  if (now < next_sweep_) return;
  next_sweep_ = now + kUsageLifetime;
  std::erase_if(reports_,
                [now](const auto& one) { return one.second.expires <= now; });
}

template <typename Visit>
void UsageTable::ForEachNode(const JobTables& tables, Instant now,
                             Visit visit) const {
  for (const auto& [id, report] : reports_) {
    const Host* host = tables.FindHost(id);
    if (host != nullptr && IsReady(*host) && now < report.expires)
      visit(*host, report.usage);
  }
}

std::vector<FullDisk> UsageTable::FullDisks(const JobTables& tables,
                                            Instant now) const {
  std::vector<FullDisk> disks;
  const auto add = [&disks](const std::optional<FullDisk>& disk) {
    if (disk && disk->percent >= kFullPercentMin) disks.push_back(*disk);
  };
  ForEachNode(tables, now,
              [&](const Host& host, const inspect::NodeUsage& usage) {
                add(FullnessOf(host, usage.disk()));
                for (const inspect::VolumeUsage& volume : usage.volumes())
                  add(FullnessOf(tables, host, volume));
              });
  std::stable_sort(disks.begin(), disks.end(),
                   [](const FullDisk& a, const FullDisk& b) {
                     return a.percent > b.percent;
                   });
  disks.resize(std::min(disks.size(), kFullDisksMax));
  return disks;
}

void UsageTable::Collect(const JobTables& tables, Instant now,
                         Metrics* metrics) const {
  UsageGauges gauges(tables);
  ForEachNode(tables, now,
              [&](const Host& host, const inspect::NodeUsage& usage) {
                gauges.AddNode(host, usage);
              });
  gauges.MoveTo(metrics);
}

}  // namespace jaco::jobs
