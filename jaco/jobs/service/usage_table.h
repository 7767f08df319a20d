// The leader's copy of the resource usage that agents send with their polls.

#ifndef JACO_JOBS_SERVICE_USAGE_TABLE_H_
#define JACO_JOBS_SERVICE_USAGE_TABLE_H_

#include <map>
#include <string>
#include <vector>

#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/jobs/inspect/full_disk.h"
#include "jaco/jobs/inspect/inspect.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// A report counts for one minute, and only while its node is ready. Whatever it
// says about the allocations and volumes of other nodes is ignored.
class UsageTable {
 public:
  // Stores a serialized NodeUsage, unless it is empty, invalid or too large.
  void Put(const std::string& host_id, const std::string& report, Instant now);

  // See Jobs::KnownFullDisks.
  std::vector<FullDisk> FullDisks(const JobTables& tables, Instant now) const;
  void Collect(const JobTables& tables, Instant now, Metrics* metrics) const;

 private:
  struct Report {
    inspect::NodeUsage usage;
    Instant expires;
  };

  template <typename Visit>
  void ForEachNode(const JobTables& tables, Instant now, Visit visit) const;

  std::map<std::string, Report> reports_;  // By node ID.
  Instant next_sweep_;
};

// Returns the current volume in a directory that an agent has measured, or
// null.
const Volume* MeasuredVolume(const JobTables& tables,
                             const std::string& host_id,
                             const std::string& directory);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_USAGE_TABLE_H_
