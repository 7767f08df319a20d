// The leader's garbage collector for the job tables.

#ifndef JACO_JOBS_SERVICE_COLLECTOR_H_
#define JACO_JOBS_SERVICE_COLLECTOR_H_

#include <cstdint>
#include <map>
#include <string>

#include "jaco/base/time.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/options.h"

namespace jaco::jobs {

// Scans the tables in small batches. Tables whose rows keep other rows alive
// are scanned first.
class Collector {
 public:
  Collector(const server::JobOptions& options, Instant now)
      : options_(options), next_search_(now + options.collect_every) {}

  // Starts a scan that collects garbage regardless of its age.
  void Force();

  // Scans the next batch if a scan is due, and returns the garbage found. Any
  // command with earlier results must have been applied or dropped.
  Garbage Next(const JobTables& tables, Instant now, int64_t wall_ms);
  bool IsBusy() const { return stage_ != Stage::kIdle; }

 private:
  enum class Stage {
    kJobs,
    kAllocations,
    kEvaluations,
    kDeployments,
    kHosts,
    kIdle
  };
  using Ids = google::protobuf::RepeatedPtrField<std::string>;

  template <typename Row>
  void Search(const JobTables& tables, const std::map<std::string, Row>& rows,
              int64_t before_ms, Ids* found);

  const server::JobOptions options_;
  Instant next_search_;
  Stage stage_ = Stage::kIdle;
  std::string cursor_;  // The last key scanned.
  bool forced_ = false;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_COLLECTOR_H_
