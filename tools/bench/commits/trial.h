// Two ways to commit 256 bytes on two of three disks. In both each server is a
// thread of this process, and they speak plain TCP.

#ifndef JACO_TOOLS_BENCH_COMMITS_TRIAL_H_
#define JACO_TOOLS_BENCH_COMMITS_TRIAL_H_

#include <cstddef>
#include <cstdint>
#include <string>

namespace jaco::bench {

inline constexpr size_t kCommandBytes = 256;
inline constexpr size_t kServers = 3;

struct Trial {
  std::string directory;  // is there, and empty
  uint64_t clients = 64;  // each waits for its commit, and asks for the next
  uint64_t time_ms = 4000;
};

// Each gives the commits of a second. The first has the replicas of jacod with
// a state machine that does nothing; the second is the physical limit, a log
// without terms, checksums, entries or recovery.
double CommitByReplicas(const Trial& trial);
double CommitByBareLog(const Trial& trial);

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_COMMITS_TRIAL_H_
