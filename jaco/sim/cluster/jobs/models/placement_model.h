// Decides which nodes fit an allocation, and which of them is the best.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_PLACEMENT_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_PLACEMENT_MODEL_H_

#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {

// Follows the placements of one batch of plans, in order.
class PlacementModel {
 public:
  // `tables` is the state from which the plans were computed. It must outlive
  // the model.
  explicit PlacementModel(const jobs::JobTables& tables);

  // Returns a node that certainly fits the slot's new allocation, if necessary
  // after preemption, or null.
  const jobs::Host* FindNode(const GroupSlot& slot,
                             const std::string& group) const;
  // Returns what is wrong with the chosen node, ports or victims, or an empty
  // string.
  std::string Check(const GroupSlot& slot, const std::string& group,
                    const jobs::Placement& placement) const;
  void Add(const jobs::Job& job, const jobs::Group& group,
           const jobs::Placement& placement);
  // Returns true if `host` may already exceed a distinct_* limit of the group.
  bool IsCrowded(const jobs::Job& job, const jobs::Group& group,
                 const jobs::Host& host) const;

  // Returns the resources and ports that `host` lacks for the group if the
  // allocations in `gone` leave.
  std::set<std::string> Shortages(const jobs::Group& group,
                                  const jobs::Host& host,
                                  const std::set<std::string>& gone) const;

 private:
  // An unfinished or planned allocation.
  struct Tenant {
    std::string id;
    const jobs::Job* job = nullptr;
    const jobs::Group* group = nullptr;
    const jobs::Host* host = nullptr;
    std::vector<uint32_t> ports = {};
    bool live = true;
    bool planned = false;
    bool replaced = false;
    bool evicted = false;
    bool rebalanced = false;
  };
  struct Request {
    const jobs::Job& job;
    const jobs::Group& group;
    std::set<std::string> predecessors = {};
  };
  // Higher is better: the score, then the tie-breakers.
  using Rank = std::tuple<int64_t, int, int64_t>;

  static Request RequestOf(const GroupSlot& slot, const std::string& group);
  bool HasCapacity(const Request& request, const jobs::Host& host,
                   const std::set<std::string>& gone) const;
  // Counts the allocations that share the limit's property with `host`. With
  // `at_most`, includes those that are about to leave.
  int Count(const Request& request, const DistinctLimit& limit,
            const jobs::Host& host, bool at_most) const;
  bool Fits(const Request& request, const jobs::Host& host,
            const std::set<std::string>& gone) const;
  // Like Fits, where the allocation takes the place of its predecessors.
  bool FitsInstead(const Request& request, const jobs::Host& host) const;
  int64_t LoadOn(const jobs::Host& host, const jobs::Group& added) const;
  std::string CheckMove(const Request& request, const jobs::Host& from,
                        const jobs::Host& to) const;
  std::set<std::string> Evictable(const Request& request, const GroupSlot& slot,
                                  int priority_max) const;
  int64_t SpreadScore(const Request& request, const jobs::Spread& spread,
                      const jobs::Host& host) const;
  int64_t Score(const Request& request, const jobs::Host& host) const;
  Rank RankOn(const Request& request, const jobs::Host& host) const;
  std::string CheckVictims(const Request& request, const GroupSlot& slot,
                           const jobs::Placement& placement) const;
  std::string CheckRank(const Request& request, const GroupSlot& slot,
                        const jobs::Placement& placement) const;

  const jobs::JobTables& tables_;
  std::vector<Tenant> tenants_;
  // Groups with a placement that bypassed the ranking. The scheduler does not
  // update the rank of that node for the rest of the plan.
  std::set<const jobs::Group*> unranked_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_PLACEMENT_MODEL_H_
