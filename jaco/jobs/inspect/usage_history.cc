#include "jaco/jobs/inspect/usage_history.h"

#include <algorithm>

namespace jaco::inspect {
namespace {

// Indexed by TimeRange.
constexpr uint32_t kStepSeconds[] = {10, 300};
constexpr int64_t kKeptSeconds[] = {3'600, 86'400};

}  // namespace

void UsageHistory::Merge(const Point& sample, Ranges& ranges) {
  for (size_t range = 0; range < ranges.size(); ++range) {
    std::deque<Point>& points = ranges[range];
    const int64_t time =
        sample.unix_seconds - sample.unix_seconds % kStepSeconds[range];
    // Keep the times ascending if the clock was set back.
    while (!points.empty() && points.back().unix_seconds > time)
      points.pop_back();
    if (points.empty() || points.back().unix_seconds < time)
      points.push_back({.unix_seconds = time});
    while (points.front().unix_seconds <= time - kKeptSeconds[range])
      points.pop_front();
    Point& point = points.back();
    point.span_ms += sample.span_ms;
    point.cpu_mhz_ms += sample.cpu_mhz_ms;
    point.memory_bytes = std::max(point.memory_bytes, sample.memory_bytes);
    point.disk_bytes = std::max(point.disk_bytes, sample.disk_bytes);
  }
}

void UsageHistory::Add(const NodeUsage& usage, uint64_t span_ms) {
  span_ms = std::max<uint64_t>(span_ms, 1);
  const int64_t time = usage.unix_ms() / 1000;
  Merge({time, span_ms, usage.cpu_mhz() * span_ms, usage.memory_used_bytes(),
         usage.disk().used_bytes()},
        series_[""][""]);
  for (const AllocationUsage& allocation : usage.allocations()) {
    if (allocation.tasks().empty()) continue;
    auto& by_task = series_[allocation.id()];
    Point total = {time, span_ms, 0, 0, allocation.disk_bytes()};
    for (const TaskUsage& task : allocation.tasks()) {
      const Point point = {time, span_ms, task.cpu_mhz() * span_ms,
                           task.memory_bytes(), 0};
      Merge(point, by_task[task.name()]);
      total.cpu_mhz_ms += point.cpu_mhz_ms;
      total.memory_bytes += point.memory_bytes;
    }
    Merge(total, by_task[""]);
  }
}

void UsageHistory::Retain(const Targets& targets) {
  std::erase_if(series_, [&targets](const auto& entry) {
    return !entry.first.empty() && !targets.allocations.contains(entry.first);
  });
}

History UsageHistory::Read(const std::string& allocation,
                           TimeRange range) const {
  if (!TimeRange_IsValid(range)) range = TIME_RANGE_HOUR;
  History history;
  history.set_interval_seconds(kStepSeconds[range]);
  const auto found = series_.find(allocation);
  if (found == series_.end()) return history;
  for (const auto& [task, ranges] : found->second) {
    Series& series =
        task.empty() ? *history.mutable_total() : *history.add_tasks();
    series.set_task(task);
    for (const Point& point : ranges[range]) {
      series.add_unix_seconds(point.unix_seconds);
      series.add_cpu_mhz(point.cpu_mhz_ms / point.span_ms);
      series.add_memory_bytes(point.memory_bytes);
      series.add_disk_bytes(point.disk_bytes);
    }
  }
  return history;
}

}  // namespace jaco::inspect
