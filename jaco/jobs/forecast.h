// The outcome of a dry run.

#ifndef JACO_JOBS_FORECAST_H_
#define JACO_JOBS_FORECAST_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "jaco/jobs/rows.pb.h"

namespace jaco::jobs {

// The numbers of allocations of one group, by what would become of them once a
// rolling update is through.
struct GroupForecast {
  uint32_t ignore = 0;
  uint32_t place = 0;
  uint32_t migrate = 0;
  uint32_t stop = 0;
  uint32_t in_place = 0;
  uint32_t destructive = 0;
  uint32_t canary = 0;  // that come first
  uint32_t preemptions = 0;
};

struct Forecast {
  std::map<std::string, GroupForecast> groups;  // also those that would go
  std::vector<Unplaced> unplaced;
  std::vector<std::string> victims;  // ids of allocations
};

// Whether allocations of `group` have to be replaced when their job changes
// from `before` to `after`; both have the group. Other changes are made in
// place.
bool NeedsReplacing(const Job& before, const Job& after,
                    const std::string& group);
// This is also true when some may have to leave their hosts.
bool MayNeedReplacing(const Job& before, const Job& after,
                      const std::string& group);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_FORECAST_H_
