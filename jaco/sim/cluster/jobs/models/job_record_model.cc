// Predicts the row of a job: its schedule, its scaling events and what it
// copies from the current version.

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/object_models.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"

namespace jaco::sim {
namespace {

void PredictNewVersionOfRecord(const JobEntry& entry,
                               const jobs::JobVersion& version,
                               jobs::JobRecord& record) {
  const jobs::Job& job = version.job();
  const bool active = !version.stop() && !job.has_parameterized();
  record.set_id(job.id());
  record.set_create_index(version.job_create_index());
  record.set_parent_id(job.parent_id());
  record.set_idempotency_token(job.idempotency_token());
  record.set_on_every_host(active && !job.has_periodic() &&
                           job.type() >= jobs::JOB_TYPE_SYSTEM);
  record.set_launches(active && job.has_periodic() &&
                      !job.periodic().disabled());
  record.set_rebalances(
      active && absl::c_any_of(job.groups(), [](const jobs::Group& group) {
        return group.rebalance();
      }));
  if (job.has_periodic()) record.set_launched_unix_ms(entry.unix_ms);
}

void PredictScalingEvent(const JobEntry& entry, jobs::JobRecord& record) {
  constexpr int kEvents = 20;
  const jobs::JobScale& request = entry.command.job_scale();
  if (record.scalings_size() == kEvents)
    record.mutable_scalings()->DeleteSubrange(0, 1);
  jobs::Scaling& event = *record.add_scalings();
  event.set_group(request.group());
  event.set_count(request.count());
  event.set_message(request.message());
  event.set_previous_count(
      jobs::FindGroup(entry.before.FindCurrent(record.id())->job(),
                      request.group())
          ->count());
  event.set_index(entry.index);
  event.set_unix_ms(entry.unix_ms);
}

void PredictTags(const JobEntry& entry, jobs::JobRecord& record) {
  const jobs::JobTag& request = entry.command.job_tag();
  jobs::VersionTag added;
  added.set_name(request.name());
  added.set_description(request.description());
  added.set_unix_ms(entry.unix_ms);
  for (const uint64_t index : record.versions()) {
    if (!request.has_number() ||
        entry.before.FindVersion(index)->number() == request.number())
      added.set_version_index(index);
  }
  record.clear_tags();
  for (const jobs::VersionTag& tag :
       entry.before.FindJob(record.id())->tags()) {
    if (request.remove() ? tag.name() != request.name()
                         : tag.version_index() != added.version_index())
      *record.add_tags() = tag;
  }
  if (!request.remove()) *record.add_tags() = added;
}

// Returns the ID of the child that the launch creates, or an empty string.
std::string PredictLaunch(const JobEntry& entry, jobs::JobRecord& record) {
  const jobs::Launch& launch = entry.command.launch();
  const jobs::JobVersion& parent = *entry.before.FindCurrent(record.id());
  if (launch.version_index() != parent.index()) return "";
  const std::string child =
      absl::StrCat(record.id(), "/periodic-", launch.unix_ms() / 1000);
  const bool skipped =
      absl::c_any_of(entry.before.jobs(), [&](const auto& row) {
        return row.first == child ||
               (parent.job().periodic().prohibit_overlap() &&
                row.second.parent_id() == record.id() &&
                PredictJobStatus(entry.before, row.first) !=
                    jobs::JobStatus::kDead);
      });
  record.set_launched_unix_ms(launch.unix_ms());
  record.set_skipped_unix_ms(skipped ? launch.unix_ms() : 0);
  return skipped ? "" : child;
}

}  // namespace

std::string CheckJobRecordChanges(const JobEntry& entry) {
  const jobs::JobRecord* child =
      entry.outcome.unchanged() ? nullptr
                                : entry.after.FindJob(entry.outcome.child_id());
  for (const auto& [id, after] : entry.after.jobs()) {
    const bool scales = entry.command.job_scale().job_id() == id;
    const bool launches = entry.command.launch().job_id() == id;
    const bool tags = entry.command.job_tag().job_id() == id;
    // A job shows the stability of its versions and the number of its children.
    const bool touched = tags || entry.command.job_stable().job_id() == id ||
                         (child != nullptr && child->parent_id() == id);
    if (after.modify_index() != entry.index && !scales && !launches && !touched)
      continue;
    const jobs::JobRecord* before = entry.before.FindJob(id);
    jobs::JobRecord record = before == nullptr ? jobs::JobRecord() : *before;
    record.set_modify_index(touched ? entry.index : after.modify_index());
    // CheckCommand checks the versions.
    *record.mutable_versions() = after.versions();
    const jobs::JobVersion& current = *entry.after.FindCurrent(id);
    if (current.index() == entry.index)
      PredictNewVersionOfRecord(entry, current, record);
    if (tags) PredictTags(entry, record);
    if (scales) PredictScalingEvent(entry, record);
    if (launches && PredictLaunch(entry, record) != entry.outcome.child_id())
      return absl::StrCat(id,
                          entry.outcome.child_id().empty()
                              ? " skips a launch"
                              : " must not launch ",
                          entry.outcome.child_id());
    const std::string error = FieldDifferences(record, after);
    if (!error.empty()) return absl::StrCat("job ", id, ": ", error);
  }
  return "";
}

}  // namespace jaco::sim
