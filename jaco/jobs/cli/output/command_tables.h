// Formatting of allocations and their resources, shared by several commands.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_TABLES_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_TABLES_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_health.h"

namespace jaco::jobs::cli {

// The total resources of a set of allocations.
struct Load {
  int64_t allocations = 0;
  int64_t cpu_mhz = 0;
  int64_t memory_mb = 0;
  int64_t disk_mb = 0;

  void Add(const cmd::Json& allocation);
};

// Returns, for example, "healthy" or "canary, unhealthy", or an empty string if
// nothing is known.
// The present health in `report` takes precedence over a deployment's verdict.
std::string HealthOf(const cmd::Json& allocation,
                     const HealthReport& report = {});

// Returns a table with a header and one row per allocation.
std::string FormatAllocations(const cmd::Json& allocations, absl::Time now,
                              const HealthReport& report = {});

// Adds a column with the namespace of each item, unless all are in the default
// namespace. `rows` has a header and one row for each item.
void AddNamespaceColumn(const std::vector<cmd::Json>& items, cmd::Rows& rows);

// Returns `table` under a title, or an empty string if `table` is empty.
std::string Section(absl::string_view title, const std::string& table);

// Returns a JSON object with these members, for -o json.
std::string JsonObject(
    const std::vector<std::pair<absl::string_view, cmd::Json>>& members);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_TABLES_H_
