// The choice of hosts for the allocations of one group.

#ifndef JACO_JOBS_SCHEDULER_PLACER_H_
#define JACO_JOBS_SCHEDULER_PLACER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/types/span.h"
#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

// A number of allocations on each host. It is only looked up: its order reaches
// nobody.
using Occupancy = absl::flat_hash_map<const HostIndex*, int>;

// Allocations are spread: one goes to the host with the fewest of its group,
// and among those to the least loaded. Hosts are looked at in the order of
// their load, and no further than is needed.
class Placer {
 public:
  struct Choice {
    const HostIndex* host = nullptr;
    std::vector<uint32_t> ports;
  };
  struct Wish {
    // The earlier allocations of the name.
    absl::Span<const Allocation* const> namesakes;
    const HostIndex* preferred = nullptr;
    const HostIndex* avoided = nullptr;  // taken only if there is no other
  };

  // All arguments outlive the placer. `of_job` is the occupancy of all groups,
  // or null unless the job asks for distinct hosts.
  Placer(Round* round, const Job& job, const Group& group, Occupancy* of_job);

  // Whether an allocation may stay on `host` with this version of the job. If
  // it is one too many there, it no longer counts for the others.
  bool MayStay(const HostIndex& host);

  // Takes room for one allocation; nullopt when there is none.
  std::optional<Choice> Place(const Wish& wish);
  // The reasons, once Place has found no room; the count is left to the caller.
  Unplaced Reasons() const;

 private:
  // A host that meets the constraints, with the group's allocations on it.
  using Candidate = std::pair<int, HostRank>;

  const GroupIndex& IndexOfGroup() const;
  // Spreading goes by the live allocations: the others are about to go.
  Occupancy& OfGroup();
  // The map by which hosts have to be distinct; null when they need not.
  Occupancy* Distinct();
  std::optional<Choice> TryNamesakesHost(const HostIndex& host,
                                         const Wish& wish);
  std::optional<Choice> TryBest(const HostIndex* avoided);
  bool LookAtNextHost();
  // The result is what the host lacks, or empty with the `ports` filled in.
  std::string Fit(const Room& room, std::vector<uint32_t>* ports);
  std::optional<uint32_t> FreePort(const Room& room,
                                   const std::vector<uint32_t>& taken);
  void Take(const Choice& choice);

  Round& round_;
  const Job& job_;
  const Group& group_;
  const Resources resources_;
  Occupancy* const of_job_;
  std::optional<Occupancy> of_group_, distinct_;
  std::optional<Round::Walk> walk_;
  std::set<Candidate> candidates_;
  uint32_t evaluated_ = 0;
  std::map<std::string, uint32_t> datacenters_, constraints_, exhausted_;
};

// Whether one of these constraints asks for distinct hosts.
bool WantsDistinctHosts(
    const google::protobuf::RepeatedPtrField<Constraint>& constraints);

// Adds the allocations of `group` that have not finished to `occupancy`.
void Occupy(const GroupIndex& group, Occupancy* occupancy);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PLACER_H_
