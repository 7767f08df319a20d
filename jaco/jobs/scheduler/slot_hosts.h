// Looks up the nodes that have a slot's volumes. This spares a group with
// volumes per slot from searching all nodes once for each slot.

#ifndef JACO_JOBS_SCHEDULER_SLOT_HOSTS_H_
#define JACO_JOBS_SCHEDULER_SLOT_HOSTS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "jaco/jobs/scheduler/round.h"

namespace jaco::jobs {

class SlotHosts {
 public:
  using Ids = std::set<std::string>;

  // All arguments must outlive this object. The job must not be one that runs
  // on every node.
  SlotHosts(const Round& round, const Job& job, const Group& group)
      : round_(round), job_(job), group_(group) {}

  // Returns a superset of the nodes that the slot's volumes allow, or nullopt
  // if they do not tie it to any. All such untied slots allow the same nodes.
  std::optional<Ids> Of(uint32_t slot);

 private:
  std::optional<Ids> OfNamedVolume(const std::string& name);
  Ids WithRow(const std::string& name) const;
  const Ids& WithStaticVolume(const std::string& name);

  const Round& round_;
  const Job& job_;
  const Group& group_;
  // Keyed by the name of a static volume, and computed on first use.
  std::optional<std::map<std::string, Ids>> static_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_SLOT_HOSTS_H_
