// A scheduling round: the plans that go into one command. Each plan sees the
// resources that earlier plans in the round have reserved.

#ifndef JACO_JOBS_SCHEDULER_ROUND_H_
#define JACO_JOBS_SCHEDULER_ROUND_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/types/span.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/state/free_capacity.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/jobs/state/mesh/published.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {

// The tables must not change while a `Round` exists.
class Round {
 public:
  // Iterates over the ready, eligible nodes in order of increasing load. The
  // order is fixed when the walk begins.
  class Walk {
   public:
    explicit Walk(const Round& round);
    // Returns the next node, or null after the last.
    const HostIndex* Next();

   private:
    const Round& round_;
    std::set<HostRank>::const_iterator untouched_;
    const std::vector<HostRank> touched_;
    size_t next_touched_ = 0;
  };

  // IDs and ports are derived from `seed`. `changes` is the number of row
  // changes that the round may make.
  Round(const JobTables& tables, uint64_t seed, int64_t changes)
      : tables_(tables), prng_(seed), changes_left_(changes) {}

  const JobTables& tables() const { return tables_; }
  Prng& prng() { return prng_; }
  std::string NewId();

  // Returns what this round has reserved on the node, or null if nothing.
  const Reservation* ReservationOf(const HostIndex& host) const;
  HostRank RankOf(const HostIndex& host) const;
  void Promise(const HostIndex& host, const Resources& resources,
               absl::Span<const uint32_t> ports,
               absl::Span<const DeviceGroup> devices);
  // Adds the volumes of a placement for `job`, after `Promise`. Returns true if
  // one of them is new, which ties later placements to the node.
  bool PromiseVolumes(const HostIndex& host, const Job& job,
                      absl::Span<const VolumeBinding> volumes);
  const PlannedVolumes& planned_volumes() const { return planned_volumes_; }
  // Returns true if an allocation of another agent on the node's machine has
  // the port, other than one of `leaving`.
  bool IsTakenOnMachine(const HostIndex& host, uint32_t port,
                        absl::Span<const Allocation* const> leaving) const;
  // Returns true if the ingress needs this port of the node.
  bool IsTakenByIngress(const Host& host, uint32_t port);

  // Records that a plan in this round stops the allocation, for preemption or
  // rebalancing.
  void Dismiss(const Allocation& allocation) { dismissed_.insert(&allocation); }
  // Returns true if an unfinished allocation is stopping or will be stopped.
  bool IsLeaving(const Allocation& allocation) const {
    return allocation.stop() != STOP_REASON_NONE ||
           dismissed_.contains(&allocation);
  }

  bool IsFull() const { return changes_left_ <= 0; }
  void CountChanges(int64_t changes) { changes_left_ -= changes; }
  // Returns the number of nodes and allocations examined so far.
  uint64_t effort() const { return effort_; }
  void CountEffort(uint64_t effort) { effort_ += effort; }

 private:
  struct Touched {
    Reservation promised;
    // The number of nodes that were added to touched_ before this node.
    size_t number = 0;
  };

  const JobTables& tables_;
  Prng prng_;
  int64_t changes_left_;
  uint64_t effort_ = 0;
  uint64_t ids_ = 0;
  uint64_t id_start_ = 0;  // The first 32 bits of the last ID.
  // These two containers are never iterated, so their unspecified order cannot
  // affect a plan.
  absl::flat_hash_set<const Allocation*> dismissed_;
  absl::flat_hash_map<const HostIndex*, Touched> touched_;
  std::set<HostRank> touched_ranks_;
  PlannedVolumes planned_volumes_;
  std::optional<IngressListeners> listeners_;  // Computed on first use.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_ROUND_H_
