#include "jaco/jobs/model/multiregion.h"

#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {

const Multiregion::Region* FindRegion(const Job& job, absl::string_view name) {
  for (const Multiregion::Region& region : job.multiregion().regions()) {
    if (region.name() == name) return &region;
  }
  return nullptr;
}

Job CopyForRegion(const Job& job, const Multiregion::Region& region) {
  Job copy = job;
  copy.set_region(region.name());
  copy.set_is_in_region(true);
  if (!region.datacenters().empty())
    *copy.mutable_datacenters() = region.datacenters();
  if (!region.node_pool().empty()) copy.set_node_pool(region.node_pool());
  if (copy.node_pool() == kDefaultPool) copy.clear_node_pool();
  for (const Pair& pair : region.meta())
    SetValue(pair.key(), pair.value(), copy.mutable_meta());
  for (Group& group : *copy.mutable_groups()) {
    if (group.count() == 0) group.set_count(region.count());
  }
  return copy;
}

}  // namespace jaco::jobs
