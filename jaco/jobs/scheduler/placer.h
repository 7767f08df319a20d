// The choice of hosts for the allocations of one group.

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
#include "absl/types/span.h"
#include "jaco/jobs/scheduler/preemption.h"
#include "jaco/jobs/scheduler/preferences.h"
#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

// A number of allocations on each host. It is only looked up: its order reaches
// nobody.
using Occupancy = absl::flat_hash_map<const HostIndex*, int>;

inline int CountOn(const Occupancy& occupancy, const HostIndex& host) {
  const auto it = occupancy.find(&host);
  return it == occupancy.end() ? 0 : it->second;
}

// The use that all groups of a job make of hosts, within one plan. Each part is
// counted when it is first needed.
struct JobUse {
  std::optional<Occupancy> hosts;
  JobCounts values;
};

// An allocation goes to the hosts that affinities and spreads like best, among
// those to the one with the fewest of its group, and then to the least loaded.
// With binpack the most loaded decides in place of the last two. Without any of
// that, hosts are looked at in the order of their load, and no further than is
// needed.
class Placer {
 public:
  struct Choice {
    const HostIndex* host = nullptr;
    std::vector<uint32_t> ports = {};
    std::vector<const Allocation*> victims = {};  // as Placement has them
  };
  struct Wish {
    // The earlier allocations of the name.
    absl::Span<const Allocation* const> namesakes;
    const HostIndex* preferred = nullptr;
    const HostIndex* avoided = nullptr;  // taken only if there is no other
    const HostIndex* only = nullptr;     // that Admits has accepted
  };

  // All arguments outlive the placer.
  Placer(Round* round, const Job& job, const Group& group, JobUse* use);

  // Whether a live allocation may stay on its host with this version of the
  // job. If it is one too many there, it no longer counts for the others.
  bool MayStay(const GroupIndex::Entry& entry);
  // Whether the host meets the job's demands. It counts for the reasons.
  bool Admits(const HostIndex& host);

  // Takes room for one allocation; nullopt when there is none.
  std::optional<Choice> Place(const Wish& wish);
  // The reasons, once Place has found no room; the count is left to the caller.
  Unplaced Reasons() const;

  // Takes room for up to `count` of the `live` allocations on hosts that are
  // clearly better than theirs. Every such move brings a fixed end nearer, so
  // that nothing moves to and fro, and none goes where one has failed.
  std::vector<std::pair<GroupIndex::Entry, Choice>> Rebalance(
      const std::vector<GroupIndex::Entry>& live, uint32_t count);

 private:
  // A host that meets the constraints, with the group's allocations on it.
  using Candidate = std::pair<int, HostRank>;
  using Candidates = std::set<Candidate>;
  struct Pick {
    Candidates* among = nullptr;
    Candidates::iterator candidate = {};
    int64_t score = 0;
    Choice choice = {};
  };
  // The priority and the number of the victims, and then the candidate.
  using Price = std::tuple<uint32_t, uint32_t, Candidate>;

  const GroupIndex& IndexOfGroup() const;
  // Spreading goes by the live allocations: the others are about to go.
  Occupancy& OfGroup();
  // The map by which hosts have to be distinct; null when they need not.
  Occupancy* Distinct();
  Candidate CandidateOf(const HostIndex& host);
  // The allocation no longer counts for the preferences, or does again. The
  // result is false when it had left before.
  bool Leave(const Allocation& allocation);
  void Return(const Allocation& allocation);

  std::optional<Choice> Search(const Wish& wish);
  std::optional<Choice> TryOnly(const Wish& wish);
  std::optional<Choice> TryNamesakesHost(const HostIndex& host,
                                         const Wish& wish);
  std::optional<Choice> TryBest(const HostIndex* avoided);
  std::optional<Choice> TryPreemption();
  std::optional<Choice> Evict(const HostIndex& host, const Eviction& eviction,
                              absl::Span<const Allocation* const> namesakes);
  void OfferEviction(const HostIndex& host);
  // The best candidate; FindBest also knows that it has room.
  std::optional<Pick> FirstCandidate(const HostIndex* avoided);
  std::optional<Pick> FindBest(const HostIndex* avoided);
  bool LookAtNextHost();
  // The result is what the host lacks, or empty with the `ports` filled in.
  std::string Fit(const Room& room, std::vector<uint32_t>* ports);
  std::optional<uint32_t> FreePort(const Room& room,
                                   const std::vector<uint32_t>& taken);
  void Take(const Choice& choice);
  Choice Take(Pick pick);

  // rebalance.cc.
  std::optional<Choice> TryMove(const GroupIndex::Entry& entry);
  bool Relieves(const HostIndex& source, const HostIndex& target) const;

  Round& round_;
  const Job& job_;
  const Group& group_;
  const Resources resources_;
  const bool packs_;
  const bool job_is_distinct_;
  JobUse& use_;
  Preferences preferences_;
  std::set<std::string> shunned_;  // hosts to which nothing is moved
  std::set<uint64_t> left_;        // serial numbers
  std::optional<Occupancy> of_group_, distinct_;
  std::optional<Round::Walk> walk_;
  std::map<Preferences::Profile, Candidates> candidates_;
  std::vector<const HostIndex*> full_;  // that preemption has not looked at
  std::set<Price> evictions_;
  uint32_t evaluated_ = 0;
  std::map<std::string, uint32_t> datacenters_, constraints_, exhausted_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PLACER_H_
