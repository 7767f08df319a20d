// Keeps the named volumes of a job where all their users can run. If one group
// mounts A, a second B and a third both, then A and B must be created on one
// node, long before the third group may be placed.

#ifndef JACO_JOBS_SCHEDULER_SHARED_VOLUMES_H_
#define JACO_JOBS_SCHEDULER_SHARED_VOLUMES_H_

#include <set>
#include <string>
#include <vector>

#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

// An instance is valid until the round plans another volume.
class SharedVolumes {
 public:
  // All arguments must outlive this object.
  SharedVolumes(const Round& round, const Job& job, const Group& group);

  // Returns why the group must not create its volumes on the node, or an empty
  // string.
  std::string Unmet(const Host& host) const;
  // Allows more nodes after a placement has failed. Returns false if there are
  // no more to allow.
  bool Relax();

 private:
  // How well a node suits the connected groups, from worst to best.
  enum class Suitability { kNone, kMeetsConstraints, kHasCapacity };

  // Prefers the node where a replica has files for the volumes, or else that of
  // the job's other volumes, which a later group may mount together with these.
  void ChooseHome(const Group& group);
  // Returns the volumes of all groups that are connected to `names`.
  std::set<std::string> Connect(std::set<std::string> names);
  // Returns the IDs of the nodes that have or will have the volume.
  std::set<std::string> HostsWith(const std::string& name) const;
  Suitability SuitabilityOf(const HostIndex& host) const;

  const Round& round_;
  const Job& job_;
  // If true, the group rather waits than keeps another group from ever running.
  // Otherwise it runs wherever it can, as in Nomad.
  const bool is_strict_;
  std::vector<const Group*> groups_;  // The connected groups.
  std::string anchor_;  // A volume of theirs that has a node, if there is one.
  std::string home_;    // The ID of the node to try first, if any.
  Suitability best_ = Suitability::kNone;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_SHARED_VOLUMES_H_
