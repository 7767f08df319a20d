// Allocations and their resources, as several commands show them.

#ifndef JACO_RESOURCES_JOB_COMMAND_TABLES_H_
#define JACO_RESOURCES_JOB_COMMAND_TABLES_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/resources/job/command_answer.h"

namespace jaco::cmd {

// The sum of the resources of allocations.
struct Load {
  int64_t allocations = 0;
  int64_t cpu_mhz = 0;
  int64_t memory_mb = 0;
  int64_t disk_mb = 0;

  void Add(const Json& allocation);
};

// "healthy", "canary, unhealthy"; empty when nothing is known.
std::string HealthOf(const Json& allocation);

// A line for each allocation in a list, under a head.
std::string FormatAllocations(const Json& allocations, absl::Time now);

// A table under a title; nothing when `table` is empty.
std::string Section(absl::string_view title, const std::string& table);

// An object with these members, for -o json.
std::string JsonObject(
    const std::vector<std::pair<absl::string_view, Json>>& members);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_TABLES_H_
