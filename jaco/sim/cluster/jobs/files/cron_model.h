// Generates cron expressions together with their meaning, so that launch times
// can be predicted without parsing them.

#ifndef JACO_SIM_CLUSTER_JOBS_FILES_CRON_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_CRON_MODEL_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "absl/time/civil_time.h"
#include "jaco/base/prng.h"

namespace jaco::sim {

class CronModel {
 public:
  explicit CronModel(Prng& prng);

  const std::string& expression() const { return expression_; }
  // Returns the first launch after `after` in Unix seconds, or nullopt if there
  // is none within two years. `offset` returns the UTC offset at a time, and
  // may change only at full hours.
  std::optional<int64_t> Next(
      int64_t after, const std::function<int64_t(int64_t)>& offset) const;

 private:
  using DayFilter = std::function<bool(absl::CivilDay)>;

  std::string DrawDays(Prng& prng);
  std::string DrawWeekdays(Prng& prng);
  bool MatchesDay(absl::CivilDay day) const;

  std::string expression_;
  // An empty set or filter allows every value.
  std::set<int> minutes_, hours_, months_;
  DayFilter days_, weekdays_;
  int second_ = 0;
  int year_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_CRON_MODEL_H_
