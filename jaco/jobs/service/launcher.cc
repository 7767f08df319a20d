#include "jaco/jobs/service/launcher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/cron.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {

int64_t LaunchAfter(const Job& job, int64_t after_unix_ms,
                    const env::Clock& clock) {
  if (!IsLaunched(job)) return 0;
  return NextMatch(job.periodic(), after_unix_ms,
                   [&clock](absl::string_view zone, absl::Time time) {
                     return clock.ZoneOffset(zone, time);
                   });
}

void SkipIfRestored(const JobTables& tables,
                    const std::deque<fsm::AuditEvent>& audit,
                    const env::Clock& clock, Launch& launch) {
  const JobRecord& record = *tables.FindJob(launch.job_id());
  const int64_t due_ms = LaunchAfter(tables.FindCurrent(record.id())->job(),
                                     record.launched_unix_ms(), clock);
  for (auto event = audit.rbegin();
       event != audit.rend() && event->index() > record.modify_index();
       ++event) {
    if (event->time_unix_ms() >= due_ms && IsRestore(*event)) {
      launch.set_skip(true);
      return launch.set_unix_ms(
          std::min(launch.unix_ms(), event->time_unix_ms()));
    }
  }
}

bool Launcher::IsDue(const JobTables& tables, const std::string& id,
                     int64_t wall_ms) {
  const JobRecord* record = tables.FindJob(id);
  if (record == nullptr || !record->launches()) return false;
  Timer& timer = timers_[id];
  const bool changed = timer.modify_index != record->modify_index();
  int64_t after_ms = record->launched_unix_ms();
  // The clock can be set back without a change to the record. The schedule then
  // continues from the earliest time that the clock has shown.
  if (HasImplausibleLaunchTime(*record, wall_ms))
    after_ms = changed ? wall_ms : std::min(timer.after_ms, wall_ms);
  if (changed || timer.after_ms != after_ms) {
    const Job& job = tables.FindCurrent(id)->job();
    timer = {record->modify_index(), after_ms,
             LaunchAfter(job, after_ms, clock_)};
    const std::string& zone = job.periodic().time_zone();
    if (!zone.empty() &&
        !clock_.ZoneOffset(zone, clock_.WallNow()).has_value()) {
      logger_.Write(
          LogLevel::kError, "jobs",
          absl::StrCat(
              JobLabel(id),
              " cannot be launched: this server does not know the time zone ",
              zone, "; install tzdata and restart the server"));
    }
  }
  return timer.due_ms != 0 && timer.due_ms <= wall_ms;
}

std::optional<Launch> Launcher::Next(const JobTables& tables, int64_t wall_ms) {
  if (due_.empty() && clock_.Now() >= next_look_) {
    next_look_ = clock_.Now() + tick_ / 2;
    const auto& launching = tables.index().launching;
    std::erase_if(timers_, [&](const auto& timer) {
      return !launching.contains(timer.first);
    });
    for (const std::string& id : launching) {
      if (IsDue(tables, id, wall_ms)) due_.push_back(id);
    }
  }
  while (!due_.empty() && !IsDue(tables, due_.front(), wall_ms))
    due_.pop_front();
  if (due_.empty()) return std::nullopt;
  Launch launch;
  launch.set_job_id(std::move(due_.front()));
  due_.pop_front();
  const JobVersion& version = *tables.FindCurrent(launch.job_id());
  const int64_t due_ms = timers_[launch.job_id()].due_ms;
  const int64_t next_ms = LaunchAfter(version.job(), due_ms, clock_);
  const bool catches_up = next_ms != 0 && next_ms <= wall_ms;
  launch.set_version_index(version.index());
  launch.set_unix_ms(catches_up ? wall_ms / 1000 * 1000 : due_ms);
  return launch;
}

}  // namespace jaco::jobs
