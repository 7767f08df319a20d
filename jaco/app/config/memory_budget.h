// Finds out how much memory a server may use, and sizes its key store for that.
// See docs/internals/decisions/0077-memory-budget.md.

#ifndef JACO_APP_CONFIG_MEMORY_BUDGET_H_
#define JACO_APP_CONFIG_MEMORY_BUDGET_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/app/config/config_host.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"

namespace jaco::cmd {

// A smaller budget counts as this one.
inline constexpr int64_t kMemoryBudgetMin = int64_t{256} << 20;

// Returns the machine's memory or the lowest limit of this process's cgroups,
// whichever is less. Returns nullopt if none of them can be read.
std::optional<int64_t> AvailableMemory(const ConfigHost& host);

// Returns a line for the log. `setting` is memory_budget_bytes, or 0.
std::string DescribeMemoryBudget(int64_t setting,
                                 std::optional<int64_t> available);

// Sets the limits on responses, and shrinks the caches and buffers that would
// be too large for `budget`.
void FitKeysToMemory(int64_t budget, kv::RocksDbStoreOptions* keys);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_MEMORY_BUDGET_H_
