// Chooses nodes for the allocations of one group.

#ifndef JACO_JOBS_SCHEDULER_PLACER_H_
#define JACO_JOBS_SCHEDULER_PLACER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "jaco/jobs/scheduler/preemption.h"
#include "jaco/jobs/scheduler/preferences.h"
#include "jaco/jobs/scheduler/round.h"
#include "jaco/jobs/scheduler/shared_volumes.h"
#include "jaco/jobs/scheduler/slot_hosts.h"

namespace jaco::jobs {

// The number of allocations on each node. The map is never iterated, so its
// unspecified order cannot affect a plan.
using Occupancy = absl::flat_hash_map<const HostIndex*, int>;

inline int CountOn(const Occupancy& occupancy, const HostIndex& host) {
  const auto it = occupancy.find(&host);
  return it == occupancy.end() ? 0 : it->second;
}

// Node usage shared by all groups of a job while one plan is built.
struct JobUse {
  // The placements in the plan so far.
  Occupancy placed;
  // These also count existing allocations, and are computed on first use.
  std::optional<Occupancy> hosts;
  JobCounts values;
};

// Ranks nodes first by affinity and spread score, then by the fewest
// allocations of the group (see `Crowding`), then by the lowest load. With
// binpack, only allocations in zones count, and the highest load is best.
// Without affinities, spreads or binpack, the placer visits nodes in order of
// load and stops as early as it can.
class Placer {
 public:
  struct Choice {
    const HostIndex* host = nullptr;
    std::vector<uint32_t> ports = {};
    // See `victims` in `Placement`.
    std::vector<const Allocation*> victims = {};
    std::vector<VolumeBinding> volumes = {};
    std::vector<DeviceGroup> devices = {};
    PlacementScores scores = {};
  };
  struct Hints {
    // The earlier allocations with the same name.
    absl::Span<const Allocation* const> predecessors;
    const HostIndex* preferred = nullptr;
    const HostIndex* avoided = nullptr;  // Used only if no other node fits.
    // If set, the only node to try. `Admits` must have accepted it.
    const HostIndex* only = nullptr;
    uint32_t slot = 0;
    // If set, the path of files that tie the allocation to its predecessor's
    // node.
    std::string inherited = {};
  };

  // All arguments must outlive the placer.
  Placer(Round* round, const Job& job, const Group& group, JobUse* use);

  // Returns true if a live allocation may stay on its node under this job
  // version. An allocation that exceeds a distinct_* limit is removed from the
  // counts, so that the remaining allocations can stay.
  bool MayStay(const GroupIndex::Entry& entry);
  // Returns the constraint, feature, device or volume that rules out the node,
  // or an empty string.
  std::string Unmet(const Host& host) const;
  // Returns true if the node meets the job's datacenters and constraints. Also
  // records the result for `Reasons`.
  bool Admits(const HostIndex& host);

  // Chooses a node and reserves resources for one allocation. Returns nullopt
  // if no node fits.
  std::optional<Choice> Place(const Hints& hints);
  // Returns why `Place` failed. The caller sets the count.
  Unplaced Reasons() const;

  // Reserves resources to move up to `count` of the `live` allocations to
  // clearly better nodes. Every move is a strict improvement, so allocations
  // never move back and forth. No allocation moves to a node where one has
  // failed.
  std::vector<std::pair<GroupIndex::Entry, Choice>> Rebalance(
      const std::vector<GroupIndex::Entry>& live, uint32_t count);

 private:
  // The number of the group's allocations on a node that meets the constraints,
  // and the node's rank.
  using Candidate = std::pair<int, HostRank>;
  using Candidates = std::set<Candidate>;
  // Whether a node's zone has an allocation of the group, and then their number
  // on the node and in the zone. The lowest value is best, so each zone gets
  // one allocation first, but a small zone does not pile them up on few nodes.
  // A node without a zone is a zone of its own.
  using Crowding = std::tuple<bool, int, int>;
  struct Pick {
    Candidates* among = nullptr;
    Candidates::iterator candidate = {};
    int64_t score = 0;
    Crowding crowding = {};
    Choice choice = {};
  };
  // The cost of a preemption: the highest priority among the victims, the
  // number of victims, and the candidate node.
  using Price = std::tuple<uint32_t, uint32_t, Candidate>;

  const GroupIndex& IndexOfGroup() const;
  // Returns the number of the group's live allocations on each node. Stopping
  // allocations do not count toward spreading.
  Occupancy& OfGroup();
  // Returns the counts for distinct_hosts, or null if the constraint is not
  // used.
  Occupancy* Distinct();
  Candidate CandidateOf(const HostIndex& host);

  // Forgets the nodes seen so far, because volumes now allow other ones.
  void RestartSearch();
  VolumeFit VolumesOn(const Host& host) const;
  std::optional<Choice> Search(const Hints& hints);
  // Like `Search`, for a group whose volumes depend on the slot.
  std::optional<Choice> SearchForSlot(const Hints& hints);
  std::optional<Choice> TryOnly(const Hints& hints);
  std::optional<Choice> TryNamesakesHost(const HostIndex& host,
                                         const Hints& hints);
  std::optional<Choice> TryMachineOf(const Allocation& namesake,
                                     const Hints& hints);
  std::optional<Choice> TryBest(const HostIndex* avoided);
  std::optional<Choice> TryPreemption();
  std::optional<Choice> Evict(const HostIndex& host, const Eviction& eviction,
                              absl::Span<const Allocation* const> predecessors);
  void OfferEviction(const HostIndex& host);
  // These return the best candidate. FindBest also checks that it has capacity.
  std::optional<Pick> FirstCandidate(const HostIndex* avoided);
  std::optional<Pick> FindBest(const HostIndex* avoided);
  bool LookAtNextHost();
  void LookAt(const HostIndex& host);
  // Returns the resource that the node lacks. If it lacks none, fills in
  // the ports, volumes and devices of `choice` and returns an empty string.
  // What the `leaving` allocations use counts as free.
  std::string Fit(absl::Span<const Allocation* const> leaving, Choice& choice);
  std::optional<uint32_t> FreePort(absl::FunctionRef<bool(uint32_t)> is_free,
                                   const std::vector<uint32_t>& taken);
  void Take(Choice& choice);
  Choice Take(Pick pick);

  // Defined in placer_counts.cc.
  // `Leave` removes an allocation from the counts of preferences and zones, and
  // `Return` adds it back. `Leave` returns false if it changed nothing.
  bool Leave(const Allocation& allocation);
  void Return(const Allocation& allocation);
  void Count(const Host& host, int change);
  // Returns the number of the group's live allocations in each zone.
  ValueCounts& OfZones() const;
  Crowding CrowdingOf(absl::string_view zone, int on_node) const;

  // Defined in placer_inherited.cc.
  std::optional<Choice> TryInherited(const Hints& hints);

  // Defined in placer_scores.cc.
  void RecordScores(Choice& choice);
  // Returns the best other candidates seen so far, which may lack capacity.
  std::vector<const HostIndex*> RunnersUp(const HostIndex& chosen) const;

  // Defined in rebalance.cc.
  std::optional<Choice> TryMove(const GroupIndex::Entry& entry);
  bool Relieves(const HostIndex& source, const HostIndex& target) const;

  Round& round_;
  const Job& job_;
  const Group& group_;
  const Resources resources_;
  const bool packs_;
  const bool job_is_distinct_;
  const bool volumes_depend_on_slot_;
  uint32_t slot_ = 0;  // The slot whose volumes the candidates have.
  // True if the last placement has created a named volume.
  bool pinned_ = false;
  // The reasons for the first failure, if each slot has its own.
  std::optional<Unplaced> first_failure_;
  SlotHosts slot_hosts_{round_, job_, group_};
  // Set by `Place` and valid until the next volume is planned.
  std::optional<SharedVolumes> shared_volumes_;
  bool walks_ = true;  // False if the search has all its candidates.
  // True if no node had room for a slot that volumes do not tie to a node, and
  // nothing has been placed since.
  bool untied_slots_fail_ = false;
  JobUse& use_;
  Occupancy placed_;  // The group's placements in this plan.
  Preferences preferences_;
  // The nodes to which rebalancing must not move allocations.
  std::set<std::string> shunned_;
  // The serial numbers of the allocations passed to `Leave`.
  std::set<uint64_t> left_;
  std::optional<Occupancy> of_group_, distinct_;
  mutable std::optional<ValueCounts> of_zones_;  // Computed on first use.
  std::optional<Round::Walk> walk_;
  std::map<Preferences::Profile, Candidates> candidates_;
  // Full nodes that have not been considered for preemption yet.
  std::vector<const HostIndex*> full_;
  std::set<Price> evictions_;
  uint32_t evaluated_ = 0;
  std::map<std::string, uint32_t> datacenters_, constraints_, exhausted_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PLACER_H_
