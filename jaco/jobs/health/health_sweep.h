// Assesses all jobs in steps, so that a large cluster does not block the event
// loop.

#ifndef JACO_JOBS_HEALTH_HEALTH_SWEEP_H_
#define JACO_JOBS_HEALTH_HEALTH_SWEEP_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/jobs/health/job_health.h"

namespace jaco::jobs {

// Estimates the work of AssessJob, in allocations.
size_t AssessmentCost(const JobTables& tables, const std::string& job_key);
// The work after which other events get their turn.
inline constexpr size_t kHealthStepCost = 10'000;

struct HealthSummary {
  // Applies to each pair of code and severity, so that a common problem cannot
  // hide another, and to the services with and without all their instances.
  static constexpr size_t kOfOneKindMax = 2'000;

  struct ServiceCount {
    std::string job_key;
    std::string name;
    HealthCount count;
  };

  std::array<size_t, static_cast<size_t>(Health::kStopped) + 1> by_health = {};
  std::vector<Problem> problems;
  std::vector<ServiceCount> services;
  size_t omitted_problems = 0;
  size_t omitted_services = 0;
};

// One pass over the jobs. The tables may change between its steps.
class HealthSweep {
 public:
  // Returns the summary once all jobs have been assessed, which ends the sweep.
  std::optional<HealthSummary> Step(const JobTables& tables,
                                    JobHealthCache& cache,
                                    const env::Clock& clock);
  int64_t steps() const { return steps_; }

 private:
  void Add(const std::string& job_key, JobHealth health);

  HealthSummary summary_;
  std::string next_key_;
  int64_t steps_ = 0;
  std::map<std::pair<std::string, Problem::Severity>, size_t> problems_seen_;
  size_t whole_services_seen_ = 0;
  size_t short_services_seen_ = 0;
};

// Provides the summary to any number of readers. If one step covers all jobs,
// each read sweeps. Otherwise sweeps repeat in the background until nobody has
// read for ten minutes, and reads get the latest result.
class HealthMonitor {
 public:
  using Tables = absl::AnyInvocable<const JobTables&()>;

  // Calls `swept` whenever a sweep ends in the background. The pointers must
  // outlive this object.
  HealthMonitor(env::EventLoop* loop, const env::Clock* clock, Tables tables,
                env::Task swept);
  HealthMonitor(const HealthMonitor&) = delete;
  HealthMonitor& operator=(const HealthMonitor&) = delete;
  ~HealthMonitor() { loop_->Cancel(timer_); }

  // Returns null during the first sweep in the background. The result is valid
  // until the next call or event.
  const HealthSummary* Read();
  JobHealthCache& cache() { return cache_; }

 private:
  // Returns true if the sweep has ended.
  bool Step();
  void OnTimer();

  env::EventLoop* const loop_;
  const env::Clock* const clock_;
  Tables tables_;
  env::Task swept_;
  JobHealthCache cache_;
  HealthSweep sweep_;
  std::optional<HealthSummary> latest_;
  Instant last_read_;
  env::TimerId timer_ = 0;  // Set while sweeps run in the background.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_HEALTH_HEALTH_SWEEP_H_
