#include "jaco/sim/cluster/jobs/launch_rules.h"

#include "absl/strings/str_cat.h"
#include "jaco/sim/cluster/jobs/job_rows.h"

namespace jaco::sim {

int64_t PeriodMsOf(const jobs::Job& job) {
  return int64_t{1000} * (job.periodic().crons(0)[2] - '0');
}

std::string CheckProposedLaunch(const jobs::JobTables& tables,
                                const jobs::Launch& launch, int64_t unix_ms) {
  const jobs::JobRecord* record = tables.FindJob(launch.job_id());
  if (record == nullptr || !record->launches())
    return launch.job_id() + " has no schedule";
  const int64_t period = PeriodMsOf(tables.FindCurrent(record->id())->job());
  const int64_t due = (record->launched_unix_ms() / period + 1) * period;
  // One launch makes up for all that were missed.
  const int64_t expected = unix_ms < due + period ? due : unix_ms / 1000 * 1000;
  if (due <= unix_ms && launch.unix_ms() == expected) return "";
  return absl::StrCat(record->id(), " is launched at ", unix_ms,
                      " for the time ", launch.unix_ms(), ", but is due at ",
                      expected);
}

void LaunchRules::OnEntry(const jobs::JobTables& tables,
                          absl::Span<const JobRowChange> changes) {
  for (const JobRowChange& change : changes) {
    const auto before = change.Before<jobs::JobRecord>();
    const auto* after = change.After<jobs::JobRecord>();
    if (!before && after && !after->parent_id().empty())
      OnChild(tables, *after);
    if (before && after &&
        *before->versions().rbegin() == *after->versions().rbegin() &&
        before->launched_unix_ms() != after->launched_unix_ms()) {
      OnTime(tables, *before, *after);
    }
  }
}

// Checks that a launch is either for the next scheduled time or a single launch
// that covers all missed times.
void LaunchRules::OnTime(const jobs::JobTables& tables,
                         const jobs::JobRecord& before,
                         const jobs::JobRecord& after) {
  const auto fail = [&](absl::string_view what) {
    findings_.Report(
        "job_launch",
        absl::StrCat(after.id(), " at ", after.launched_unix_ms(), " ", what));
  };
  const jobs::Job& job = tables.FindCurrent(after.id())->job();
  const int64_t period = PeriodMsOf(job);
  const int64_t next = (before.launched_unix_ms() / period + 1) * period;
  const int64_t time = after.launched_unix_ms();
  if (time != next && time < next + period)
    fail("is not a scheduled launch time");
  const std::string id = absl::StrCat(after.id(), "/periodic-", time / 1000);
  const jobs::JobRecord* child = tables.FindJob(id);
  const bool launched =
      child != nullptr && child->create_index() == after.modify_index();
  bool overlaps = false;
  for (const auto& [other_id, other] : tables.jobs()) {
    overlaps |= other.parent_id() == after.id() && other_id != id &&
                tables.StatusOf(other_id) != jobs::JobStatus::kDead;
  }
  overlaps &= job.periodic().prohibit_overlap();
  if (launched && overlaps) fail("overlaps an earlier launch");
  if (child == nullptr && !overlaps) fail("is skipped without a reason");
  if (launched &&
      tables.FindCurrent(id)->submit_unix_ms() < time - kClocksDifferMs) {
    fail("is launched before its time");
  }
}

void LaunchRules::OnChild(const jobs::JobTables& tables,
                          const jobs::JobRecord& child) {
  if (tables.IndexOfJob(child.id()).open.empty() &&
      !tables.FindCurrent(child.id())->job().has_periodic()) {
    findings_.Report("job_launch",
                     absl::StrCat(child.id(), " has no evaluation"));
  }
  for (const auto& [id, other] : tables.jobs()) {
    if (id == child.id() || other.parent_id() != child.parent_id() ||
        child.idempotency_token().empty() ||
        other.idempotency_token() != child.idempotency_token()) {
      continue;
    }
    findings_.Report("job_launch", absl::StrCat(child.id(), " repeats ", id));
  }
}

}  // namespace jaco::sim
