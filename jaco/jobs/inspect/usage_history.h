// The resource usage of a node and its allocations over the last day.

#ifndef JACO_JOBS_INSPECT_USAGE_HISTORY_H_
#define JACO_JOBS_INSPECT_USAGE_HISTORY_H_

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "jaco/jobs/inspect/inspect.pb.h"
#include "jaco/jobs/inspect/inspector.h"

namespace jaco::inspect {

// Keeps an hour in steps of ten seconds and a day in steps of five minutes,
// which takes 26 KB for each task and each allocation. A point has the mean CPU
// usage and the highest memory and disk usage of its samples.
class UsageHistory {
 public:
  // Adds a sample whose CPU usage is the mean over the last `span_ms`.
  void Add(const NodeUsage& usage, uint64_t span_ms);
  // Drops the allocations that are not among `targets`.
  void Retain(const Targets& targets);
  // Returns the history of an allocation, or of the node if the ID is empty.
  History Read(const std::string& allocation, TimeRange range) const;

 private:
  struct Point {
    int64_t unix_seconds = 0;
    uint64_t span_ms = 0;
    uint64_t cpu_mhz_ms = 0;
    uint64_t memory_bytes = 0;
    uint64_t disk_bytes = 0;
  };
  using Ranges = std::array<std::deque<Point>, TimeRange_ARRAYSIZE>;

  static void Merge(const Point& sample, Ranges& ranges);

  // Keyed by allocation and then by task. An empty key stands for the total.
  std::map<std::string, std::map<std::string, Ranges>> series_;
};

}  // namespace jaco::inspect

#endif  // JACO_JOBS_INSPECT_USAGE_HISTORY_H_
