#include "jaco/jobs/health/schedule_health.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/health/job_health.h"
#include "jaco/jobs/health/job_problem.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {
namespace {

bool HasActiveSchedule(const Group& group) {
  if (group.count() > 0 || group.tasks().empty()) return false;
  const Pairs& labels = group.tasks(0).container().labels();
  return FindValue(labels, kScheduleLabel) != nullptr &&
         FindValue(labels, kStoppedLabel) == nullptr;
}

// Another server has accepted the zone, or this one before its system changed.
bool LacksTimeZone(const Job& job, const env::Clock& clock) {
  const std::string& zone = job.periodic().time_zone();
  return !zone.empty() && !clock.ZoneOffset(zone, clock.WallNow()).has_value();
}

std::vector<Problem> ScheduleProblemsOf(const JobTables& tables,
                                        const JobRecord& job,
                                        const env::Clock& clock) {
  const JobVersion& version = *tables.FindCurrent(job.id());
  if (job.launches() && LacksTimeZone(version.job(), clock)) {
    return {ProblemOfJob(
        version.job(), Problem::Severity::kBroken, "time_zone_unknown",
        absl::StrCat("this server cannot launch it, because it does not know "
                     "the time zone ",
                     version.job().periodic().time_zone(),
                     "; install tzdata, on Debian 13 also tzdata-legacy, and "
                     "restart jacod"))};
  }
  std::vector<Problem> problems;
  if (version.stop() || !IsStackJob(version.job())) return problems;
  for (const Group& group : version.job().groups()) {
    if (!HasActiveSchedule(group)) continue;
    const std::string key =
        absl::StrCat(job.id(), kScheduleInfix, group.name());
    const JobRecord* const schedule = tables.FindJob(key);
    if (schedule == nullptr || !schedule->launches()) {
      problems.push_back(ProblemOfJob(
          version.job(), Problem::Severity::kWarning, "schedule_missing",
          absl::StrCat("service ", group.name(),
                       " is not run at its times; `jaco compose up` registers "
                       "its schedule again")));
    } else if (LacksTimeZone(tables.FindCurrent(key)->job(), clock) ||
               !AssessJob(tables, *schedule,
                          absl::ToUnixMillis(clock.WallNow()))
                    .problems.empty()) {
      problems.push_back(ProblemOfJob(
          version.job(), Problem::Severity::kWarning, "schedule_failing",
          absl::StrCat("the runs of service ", group.name(), " fail")));
      problems.back().next =
          ProblemOfJob(tables.FindCurrent(key)->job(), {}, "", "").next;
    } else {
      continue;
    }
    problems.back().subject = group.name();
  }
  return problems;
}

}  // namespace

void AddScheduleProblems(const JobTables& tables, const JobRecord& job,
                         const env::Clock& clock, JobHealth& health) {
  const std::vector<Problem> problems = ScheduleProblemsOf(tables, job, clock);
  if (problems.empty()) return;
  health.problems.insert(health.problems.end(), problems.begin(),
                         problems.end());
  Conclude(health);
}

}  // namespace jaco::jobs
