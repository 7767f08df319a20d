// The plans that go into one command. Later ones know what earlier ones have
// taken.

#ifndef JACO_JOBS_SCHEDULER_ROUND_H_
#define JACO_JOBS_SCHEDULER_ROUND_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/types/span.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/jobs/state/room.h"

namespace jaco::jobs {

// The tables do not change while a round lives.
class Round {
 public:
  // The hosts that take work, the least loaded first, as they were when the
  // walk began.
  class Walk {
   public:
    explicit Walk(const Round& round);
    // The result is null behind the last.
    const HostIndex* Next();

   private:
    const Round& round_;
    std::set<HostRank>::const_iterator untouched_;
    const std::vector<HostRank> touched_;
    size_t next_touched_ = 0;
  };

  // Ids and ports follow from `seed`. The round has room for so many `changes`.
  Round(const JobTables& tables, uint64_t seed, int64_t changes)
      : tables_(tables), prng_(seed), changes_left_(changes) {}

  const JobTables& tables() const { return tables_; }
  Prng& prng() { return prng_; }
  std::string NewId();

  // The result is null for a host of which nothing is taken.
  const Promised* PromisedOf(const HostIndex& host) const;
  HostRank RankOf(const HostIndex& host) const;
  void Promise(const HostIndex& host, const Resources& resources,
               absl::Span<const uint32_t> ports);

  // A plan of this round stops the allocation, to free its room or to relieve
  // its host.
  void Dismiss(const Allocation& allocation) { dismissed_.insert(&allocation); }
  // Whether an allocation that has not finished is about to.
  bool IsLeaving(const Allocation& allocation) const {
    return allocation.stop() != STOP_REASON_NONE ||
           dismissed_.contains(&allocation);
  }

  bool IsFull() const { return changes_left_ <= 0; }
  void CountChanges(int64_t changes) { changes_left_ -= changes; }
  // The effort is the number of hosts and allocations that were looked at.
  uint64_t effort() const { return effort_; }
  void CountEffort(uint64_t effort) { effort_ += effort; }

 private:
  struct Touched {
    Promised promised;
    size_t number = 0;  // of those that were touched before it
  };

  const JobTables& tables_;
  Prng prng_;
  int64_t changes_left_;
  uint64_t effort_ = 0;
  uint64_t ids_ = 0;
  uint64_t id_start_ = 0;  // the first 32 bits of the last one
  // These two are only looked up: their order reaches nobody.
  absl::flat_hash_set<const Allocation*> dismissed_;
  absl::flat_hash_map<const HostIndex*, Touched> touched_;
  std::set<HostRank> touched_ranks_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_ROUND_H_
