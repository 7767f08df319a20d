// An operator who pursues one theme and chooses each command from the state of
// the job. Independent random commands interrupt each other, and rarely reach
// states such as the failure of a rollback.

#ifndef JACO_SIM_CLUSTER_JOBS_HTTP_JOB_CAMPAIGN_H_
#define JACO_SIM_CLUSTER_JOBS_HTTP_JOB_CAMPAIGN_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/files/job_features.h"

namespace jaco::sim {

class JobCampaign {
 public:
  // `tables` must outlive the campaign. `favorites` is as for DrawFileJob.
  JobCampaign(const jobs::JobTables& tables, JobTheme theme, bool with_keys,
              uint64_t favorites)
      : tables_(tables),
        theme_(theme),
        with_keys_(with_keys),
        favorites_(favorites) {}

  JobTheme theme() const { return theme_; }

  // Returns the ID of one of the campaign's jobs.
  std::string DrawId(Prng& prng) const;
  // Returns the next command, or nullopt to let the job make progress.
  std::optional<jobs::Command> Next(Prng& prng);
  // Returns the registration of a job that has just been stopped or purged, so
  // that the job meets the rows of its previous life.
  std::optional<jobs::Command> TakeResubmission();

 private:
  std::optional<jobs::Command> Steer(const jobs::Deployment& deployment,
                                     Prng& prng) const;
  std::optional<jobs::Command> Disturb(const std::string& id, Prng& prng) const;
  jobs::Command Update(jobs::Job job, Prng& prng) const;

  const jobs::JobTables& tables_;
  const JobTheme theme_;
  const bool with_keys_;
  const uint64_t favorites_;
  std::optional<jobs::Job> stopped_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_HTTP_JOB_CAMPAIGN_H_
