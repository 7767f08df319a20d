// Applies what agents find on their disks, and the results of their steps.

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/state/copies/copy_change.h"
#include "jaco/jobs/state/teams.h"
#include "jaco/jobs/state/volumes.h"

namespace jaco::jobs {
namespace {

// Keeps one agent from filling the table of volumes.
constexpr size_t kFoundPerHostMax = 5'000;

bool IsValidLabel(const Volume& label) {
  return CheckVolumeSettings(label).ok() &&
         IsPoolOrNamespaceName(label.name_space()) && IsUuid(label.origin_id());
}

// Only an operator puts data into use that the servers did not know.
VolumeState StateOfUnknown(const Volume& label, const std::string& host_id) {
  if (label.state() == VOLUME_STATE_INCOMING ||
      label.state() == VOLUME_STATE_DELETED)
    return label.state();
  return IsCurrent(label) || label.host_id() != host_id ? VOLUME_STATE_FOUND
                                                        : label.state();
}

// Returns true if tasks may have written to the copy.
bool WasInUse(const Volume& label) {
  return IsCurrent(label) || label.state() == VOLUME_STATE_RETIRED ||
         (label.state() == VOLUME_STATE_DELETED && label.data_unix_ms() == 0);
}

// A label can block the name of a volume, or suspend it. A team's node may do
// that only to its own volumes, and to those that the servers have put on it.
bool ClaimsForeignVolume(const JobTables& tables, const std::string& host_id,
                         const VolumeReport::Directory& found) {
  const Volume& label = found.label();
  if (label.name().empty() || !IsForeignTo(tables, label.name_space(), host_id))
    return false;
  const Copies& copies = tables.copies().On(host_id);
  const auto known = copies.find(found.name());
  return known == copies.end() ||
         FullNameOf(*known->second) != FullNameOf(label);
}

// The data stays available to an operator, as an unnamed volume.
VolumeReport::Directory WithoutName(const VolumeReport::Directory& found) {
  VolumeReport::Directory unnamed = found;
  unnamed.clear_label();
  *unnamed.mutable_label()->mutable_history() = found.label().history();
  return unnamed;
}

}  // namespace

int64_t ChangeTimeOf(const Volume& copy) {
  for (int i = copy.history_size() - 1; i >= 0; --i) {
    if (copy.history(i).message() != kDeletedEvent)
      return copy.history(i).unix_ms();
  }
  return 0;
}

void CopyChange::Take(const std::string& host_id,
                      const VolumeReport::Directory& found) {
  const Volume& label = found.label();
  if (!IsUuid(found.name()) || label.ByteSizeLong() > kLabelBytesMax ||
      !VolumeState_IsValid(label.state()))
    return;
  if (ClaimsForeignVolume(tables_, host_id, found))
    return Take(host_id, WithoutName(found));
  const Copies& copies = tables_.copies().On(host_id);
  const auto known = copies.find(found.name());
  if (known == copies.end()) {
    if (found.row_index() == 0 && found.has_label() &&
        copies.size() < kFoundPerHostMax &&
        tables_.volumes().size() < kVolumeRowsMax)
      AddFound(host_id, found);
    return;
  }
  // The agent compares again when it receives the newer row.
  if (known->second->modify_index() != found.row_index()) return;
  Volume row = *known->second;
  // The directory may have been created empty, and a refresh would then erase
  // the only data.
  if (row.missing() && row.has_labelled_event() && IsCurrent(row) &&
      found.has_label()) {
    KeepEarlierCopies(row);
  }
  row.set_missing(!found.has_label());
  if (found.has_label()) {
    if (!LabelFits(row, label)) return YieldToLabel(std::move(row), label);
    row.set_labelled_event(LastEventOf(label));
    // This answers AskWhenUnused, whose event never reaches the label.
    if (row.state() == VOLUME_STATE_FOUND)
      *row.mutable_history() = label.history();
  } else if (row.deleting() && !IsCurrent(row)) {
    return tables_.Remove(*known->second);
  }
  change_.Save(std::move(row));
}

void CopyChange::AddFound(const std::string& host_id,
                          const VolumeReport::Directory& found) {
  const Volume& label = found.label();
  const Volume* same = tables_.FindVolume(found.name());
  const bool may_be_same =
      same != nullptr && !IsForeignTo(tables_, same->name_space(), host_id);
  Volume copy;
  copy.set_name_space(std::string(kDefaultNamespace));
  if (IsValidLabel(label)) {
    copy = LabelOf(label);
  } else if (may_be_same) {
    copy = LabelOf(*same);  // Agents below level 10 wrote no labels.
  }
  copy.set_id(same == nullptr ? found.name() : change_.NewId());
  copy.set_directory(found.name());
  copy.set_host_id(host_id);
  copy.set_create_index(change_.index());
  // A directory without a label may also be one that was about to be filled.
  if (copy.state() != VOLUME_STATE_INCOMING)
    copy.set_state(StateOfUnknown(label, host_id));
  // The operator must be able to choose it instead of the older copy.
  if (copy.state() == VOLUME_STATE_DELETED && OlderThan(label) != nullptr)
    copy.set_state(VOLUME_STATE_FOUND);
  *copy.mutable_history() = label.history();
  copy.set_labelled_event(LastEventOf(label));
  if (copy.state() == VOLUME_STATE_DELETED && label.host_id() == host_id)
    copy.set_expire_unix_ms(change_.now() + kDeletedVolumeTime.milliseconds());
  change_.Save(copy);
  if (copy.state() == VOLUME_STATE_FOUND &&
      !WhyVolumeIsPaused(tables_, copy.name_space(), copy.name()).empty())
    AskWhenUnused(copy);
  SuspendOlderThan(label);
}

// A copy that was replaced while its node was down still has a fitting label
// after a restore. Only the label of its successor shows that it is out of
// date.
const Volume* CopyChange::OlderThan(const Volume& label) const {
  if (!WasInUse(label)) return nullptr;
  const auto current = CopiesOf(tables_, label, VOLUME_STATE_CURRENT);
  if (current.empty() || DirectoryOf(*current[0]) == label.directory() ||
      ChangeTimeOf(*current[0]) >= ChangeTimeOf(label))
    return nullptr;
  return current[0];
}

void CopyChange::SuspendOlderThan(const Volume& label) {
  const Volume* current = OlderThan(label);
  if (current == nullptr) return;
  Volume older = *current;
  older.set_state(VOLUME_STATE_FOUND);
  change_.Save(older);
  StopUsersOf(older);
  FailOperationOn(label);
  RemoveIfOrphaned(older.id());
}

// Whatever the servers have decided about the copy rested on wrong knowledge.
void CopyChange::YieldToLabel(Volume row, const Volume& label) {
  if (row.state() != label.state()) {
    // A deleted copy would let the restored jobs start with an empty volume.
    row.set_state(label.state() == VOLUME_STATE_DELETED
                      ? VOLUME_STATE_FOUND
                      : StateOfUnknown(label, row.host_id()));
  }
  // Even in the same state, the copy may have been used since its time was set.
  const bool expires =
      row.state() == VOLUME_STATE_DELETED && row.expire_unix_ms() != 0;
  row.set_expire_unix_ms(
      expires ? change_.now() + kDeletedVolumeTime.milliseconds() : 0);
  row.clear_deleting();
  row.set_data_unix_ms(label.data_unix_ms());
  *row.mutable_history() = label.history();
  row.set_labelled_event(LastEventOf(label));
  change_.Save(row);
  if (!IsCurrent(row)) StopUsersOf(row);
  SuspendOlderThan(label);
  // An adoption that the servers have forgotten may have changed the origin.
  Volume before = label;
  before.set_origin_id(OriginOf(row));
  SuspendOlderThan(before);
  FailOperationOn(row);
}

void CopyChange::FailOperationOn(const Volume& copy) {
  if (const auto* busy =
          tables_.copies().OperationOn(copy.name_space(), copy.name())) {
    Fail(*busy, absl::StrCat("volume ", copy.name(), " has changed on node ",
                             HostNameOf(tables_, copy.host_id()),
                             " in a way that the servers did not know"));
  }
}

void CopyChange::Take(const std::string& host_id, const VolumeResult& result) {
  const VolumeOperation* known = tables_.FindOperation(result.operation_id());
  if (known == nullptr || known->host_id() != host_id ||
      result.error().size() > kEventBytesMax ||
      result.warning().size() > kEventBytesMax ||
      result.next_page_start().size() > kEventBytesMax ||
      result.snapshots_size() > kSnapshotsMax ||
      result.changes().added_size() > kBackupIdsMax ||
      known->phase() != (result.is_final() ? VolumeOperation::PHASE_FINISHING
                                           : VolumeOperation::PHASE_COPYING)) {
    return;
  }
  VolumeOperation operation = *known;
  *operation.mutable_result() = result;
  if (!result.finished()) return Save(std::move(operation));
  const std::string error =
      result.error().empty() ? ObstacleTo(operation) : result.error();
  error.empty() ? OnCopied(std::move(operation))
                : Fail(std::move(operation), error);
}

}  // namespace jaco::jobs
