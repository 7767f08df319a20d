// The regions of a federation and their servers, as Nomad's API lists them.

#ifndef JACO_JACO_OPS_MONITOR_REGION_MEMBERS_H_
#define JACO_JACO_OPS_MONITOR_REGION_MEMBERS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/regions/region_monitor.h"

namespace jaco::net {

using RegionViews = std::vector<regions::RegionView>;

// Returns the sorted names of this region and of those that respond. Returns
// "global" if there are no views.
std::vector<std::string> LiveRegions(const RegionViews& views);

// Returns the servers of the other regions.
std::vector<RegionMember> ForeignMembers(const RegionViews& views);

// Returns the region, which may be this one, that has a server whose
// NAME.REGION is `member`. Returns null if there is none.
const regions::RegionView* RegionOfMember(const RegionViews& views,
                                          absl::string_view member);

}  // namespace jaco::net

#endif  // JACO_JACO_OPS_MONITOR_REGION_MEMBERS_H_
