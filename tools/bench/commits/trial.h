// Two ways to commit 256 bytes to two of three disks. In both, each server is a
// thread of this process and communicates over plain TCP.

#ifndef JACO_TOOLS_BENCH_COMMITS_TRIAL_H_
#define JACO_TOOLS_BENCH_COMMITS_TRIAL_H_

#include <cstddef>
#include <cstdint>
#include <string>

namespace jaco::bench {

inline constexpr size_t kCommandBytes = 256;
inline constexpr size_t kServers = 3;

struct Trial {
  std::string directory;  // must exist and be empty
  uint64_t clients = 64;  // each has one proposal in flight
  uint64_t time_ms = 4000;
};

// Both functions return commits per second. `CommitByReplicas` uses jacod's
// replicas with an empty state machine. `CommitByBareLog` measures the hardware
// limit, using a log without terms, checksums, entries or recovery.
double CommitByReplicas(const Trial& trial);
double CommitByBareLog(const Trial& trial);

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_COMMITS_TRIAL_H_
