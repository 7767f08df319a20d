// The leader's search for rows to forget.

#ifndef JACO_SERVER_JOBS_COLLECTOR_H_
#define JACO_SERVER_JOBS_COLLECTOR_H_

#include <cstdint>
#include <map>
#include <string>

#include "jaco/base/time.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/options.h"

namespace jaco::server {

// A search goes through the tables piece by piece, those first whose rows keep
// others.
class Collector {
 public:
  Collector(const JobOptions& options, Instant now)
      : options_(options), next_search_(now + options.collect_every) {}

  // Begins a search for garbage of any age.
  void Force();

  // Looks at the next piece, if a search is due. All earlier garbage is gone
  // from `tables`, or stays.
  jobs::Garbage Next(const jobs::JobTables& tables, Instant now,
                     int64_t wall_ms);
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
  void Search(const jobs::JobTables& tables,
              const std::map<std::string, Row>& rows, int64_t before_ms,
              Ids* found);

  const JobOptions options_;
  Instant next_search_;
  Stage stage_ = Stage::kIdle;
  std::string cursor_;  // the key that was looked at last
  bool forced_ = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_COLLECTOR_H_
