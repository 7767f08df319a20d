#include "jaco/agent/copies/volume_keeper.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/env/volume_copier.h"
#include "jaco/agent/runner/task_spec.h"
#include "jaco/agent/runner/task_state_tracker.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent {
namespace {

constexpr Duration kVolumeScanInterval = Seconds(4);
constexpr Duration kVolumeReportInterval = Seconds(2);
constexpr Duration kVolumeReportTimeout = Seconds(6);

// Returns true if the copy's directory has never existed, and should.
bool IsUncreated(const jobs::Volume& row) {
  return !row.has_labelled_event() && !row.deleting() &&
         (jobs::IsCurrent(row) || row.state() == jobs::VOLUME_STATE_INCOMING);
}

bool NeedsLabel(const jobs::Volume& row, const jobs::Volume& label) {
  return row.state() != jobs::VOLUME_STATE_FOUND &&
         (jobs::LastEventOf(row) != jobs::LastEventOf(label) ||
          (label.name().empty() && !row.name().empty()));
}

// Returns true if the servers wait to hear that no task uses this found copy.
bool AwaitsDisuse(const jobs::Volume& row) {
  return row.state() == jobs::VOLUME_STATE_FOUND && !jobs::IsLabelled(row);
}

}  // namespace

VolumeKeeper::VolumeKeeper(const RunnerContext& context,
                           AllocTable& allocations, ServerSelector& servers)
    : outside_(context.outside),
      allocations_(allocations),
      servers_(servers),
      steps_(context, allocations, [this] { StepSoon(); }) {
  Scan();
}

VolumeKeeper::~VolumeKeeper() { outside_.loop->Cancel(timer_); }

// ---- Polls.

void VolumeKeeper::Describe(jobs::Poll* poll) const {
  jobs::VolumePoll& volumes = *poll->mutable_volumes();
  volumes.set_mark(orders_.mark());
  volumes.set_wants_orders(AwaitsPermission());
  volumes.set_has_scanned(has_scanned_);
  volumes.set_unix_ms(absl::ToUnixMillis(outside_.clock->WallNow()));
  for (const auto& [directory, label] : labels_) {
    // Its key would outlast its row for a moment, and interrupt a new move.
    const bool is_discarded = label.state() == jobs::VOLUME_STATE_INCOMING &&
                              copies_.contains(directory) &&
                              copies_.at(directory)->row().deleting();
    if (label.state() != jobs::VOLUME_STATE_DELETED && !is_discarded)
      volumes.add_labels(jobs::LabelKey(label));
  }
  // These labels may be written while the poll waits.
  for (const auto& [directory, copy] : copies_) {
    if (jobs::IsCurrent(copy->row()) && !jobs::IsLabelled(copy->row()))
      volumes.add_labels(jobs::LabelKey(copy->row()));
  }
}

// A permission must be renewed while the directory cannot be created, because
// another node may report data of that name meanwhile.
bool VolumeKeeper::AwaitsPermission() const {
  return absl::c_any_of(copies_, [&](const auto& one) {
    const jobs::Volume& row = one.second->row();
    return !labels_.contains(one.first) &&
           (!one.second->refusal().empty() ||
            (jobs::IsCurrent(row) && IsUncreated(row) && row.missing()));
  });
}

void VolumeKeeper::Take(jobs::Work& work) {
  if (work.has_volumes()) {
    orders_ = std::move(*work.mutable_volumes());
    copies_.clear();
    for (const auto& copy : orders_.copies())
      copies_[jobs::DirectoryOf(copy.row())] = &copy;
  }
  StepSoon();
}

void VolumeKeeper::Abandon() {
  copies_.clear();
  orders_.Clear();
  StepSoon();
}

void VolumeKeeper::OnAllocationChanged() {
  if (awaits_tasks_) StepSoon();
}

// ---- What may be done with a directory.

const jobs::Volume* VolumeKeeper::FindLabel(
    const std::string& directory) const {
  const auto found = labels_.find(directory);
  return found == labels_.end() ? nullptr : &found->second;
}

bool VolumeKeeper::IsReadable(const std::string& directory) const {
  const auto copy = copies_.find(directory);
  const jobs::Volume* label = FindLabel(directory);
  return copy != copies_.end() && label != nullptr &&
         !copy->second->row().deleting() &&
         jobs::LabelFits(copy->second->row(), *label);
}

absl::Status VolumeKeeper::CheckUsable(const std::string& directory) const {
  if (!has_scanned_ || directory == changing_)
    return absl::UnavailableError("");
  const jobs::Volume* label = FindLabel(directory);
  if (orders_.mark() == 0 && (label == nullptr || jobs::IsCurrent(*label)))
    return absl::OkStatus();
  const auto copy = copies_.find(directory);
  if (copy == copies_.end() || !jobs::IsCurrent(copy->second->row()) ||
      (label != nullptr && !IsReadable(directory))) {
    return absl::UnavailableError(
        "has changed in a way that the servers have yet to learn");
  }
  const jobs::Volume& row = copy->second->row();
  const auto error = errors_.find(directory);
  // The servers must know of the directory before it holds data. A volume from
  // before level 10 stays usable if a full disk has no space for its label.
  if (label != nullptr && jobs::IsCurrent(*label) && row.has_labelled_event() &&
      !row.missing() && jobs::LastEventOf(row) == jobs::LastEventOf(*label)) {
    return absl::OkStatus();
  }
  if (error != errors_.end() && (label == nullptr || !row.history().empty()))
    return absl::FailedPreconditionError(error->second);
  if (label != nullptr) return absl::UnavailableError("");
  if (IsUncreated(row)) return absl::UnavailableError(copy->second->refusal());
  return absl::FailedPreconditionError(
      outside_.storage->VolumePath(directory) +
      " is missing; mount its disk, or create it to start empty");
}

bool VolumeKeeper::IsReadyFor(const jobs::VolumeStep& step) const {
  if (step.kind() == jobs::COPY_KIND_LIST) return true;
  return absl::c_all_of(step.items(), [&](const jobs::VolumeStep::Item& item) {
    const std::string& directory = item.volume().directory();
    return IsReadable(directory) && directory != changing_ &&
           jobs::IsLabelled(copies_.at(directory)->row()) &&
           (item.base_directory().empty() ||
            FindLabel(item.base_directory()) == nullptr ||
            IsReadable(item.base_directory()));
  });
}

bool VolumeKeeper::IsImporting(const std::string& directory) const {
  return absl::c_any_of(orders_.steps(), [&](const jobs::VolumeStep& step) {
    return step.kind() == jobs::COPY_KIND_IMPORT && IsReadyFor(step) &&
           absl::c_any_of(step.items(), [&](const auto& item) {
             return item.volume().directory() == directory;
           });
  });
}

// ---- Changes to the disk, one at a time.

void VolumeKeeper::StepSoon() {
  outside_.loop->Cancel(timer_);
  timer_ = outside_.loop->After(Duration(), [this] { Step(); });
}

void VolumeKeeper::Step() {
  if (!has_scanned_) return;
  StartWork();
  awaits_tasks_ = false;
  // Erasing can take long, so it comes last.
  for (const bool erases : {false, true}) {
    for (const auto& copy : orders_.copies()) {
      if (!is_busy_ && copy.row().deleting() == erases) Reconcile(copy);
    }
  }
  if (!is_busy_ && outside_.clock->Now() >= next_scan_) Scan();
  Report();
  if (!steps_.IsEmpty())
    timer_ = outside_.loop->After(kVolumeReportInterval, [this] { Step(); });
  allocations_.OnView();
}

void VolumeKeeper::Scan() {
  is_busy_ = true;
  outside_.labels->Scan([this](const VolumeScan& scan) {
    labels_.clear();
    errors_.clear();
    for (const auto& [directory, why] : scan.unusable)
      errors_[directory] = EventText(why);
    for (const jobs::Volume& label : scan.labels)
      labels_[label.directory()] = label;
    half_erased_ = scan.half_erased;
    has_scanned_ = true;
    is_busy_ = false;
    next_scan_ = outside_.clock->Now() + kVolumeScanInterval;
    StepSoon();
  });
}

void VolumeKeeper::Reconcile(const jobs::VolumeOrders::Copy& copy) {
  const jobs::Volume& row = copy.row();
  const std::string& directory = jobs::DirectoryOf(row);
  const jobs::Volume* label = FindLabel(directory);
  awaits_tasks_ |= AwaitsDisuse(row);
  if (errors_.contains(directory) || steps_.Uses(directory)) return;
  if (label == nullptr) {
    if (IsUncreated(row) && copy.refusal().empty()) Label(row);
    if (IsHalfErased(row)) Erase(directory);
    return;
  }
  if (!jobs::LabelFits(row, *label) ||
      !(row.deleting() || NeedsLabel(row, *label)))
    return;
  if (!jobs::IsCurrent(row) && allocations_.UsesVolume(directory)) {
    awaits_tasks_ = true;
  } else if (!row.deleting()) {
    Label(row);
  } else if (!jobs::IsCurrent(row)) {
    Erase(directory);
  }
}

// The servers keep the row of such a copy until all of its files are gone.
bool VolumeKeeper::IsHalfErased(const jobs::Volume& row) const {
  return row.deleting() && !jobs::IsCurrent(row) &&
         half_erased_.contains(jobs::DirectoryOf(row));
}

void VolumeKeeper::Erase(const std::string& directory) {
  is_busy_ = true;
  changing_ = directory;
  outside_.storage->DeleteVolume(directory,
                                 [this, directory](const absl::Status& status) {
                                   if (status.ok()) {
                                     labels_.erase(directory);
                                     half_erased_.erase(directory);
                                   }
                                   OnChanged(directory, status);
                                 });
}

void VolumeKeeper::Label(const jobs::Volume& row) {
  is_busy_ = true;
  changing_ = jobs::DirectoryOf(row);
  jobs::VolumeBinding binding;
  binding.set_id(changing_);
  *binding.mutable_owner() = row.owner();
  const auto write = [this,
                      label = jobs::LabelOf(row)](const absl::Status& made) {
    if (!made.ok()) return OnChanged(label.directory(), made);
    outside_.labels->Write(label, [this, label](const absl::Status& written) {
      if (written.ok()) labels_[label.directory()] = label;
      OnChanged(label.directory(), written);
    });
  };
  if (labels_.contains(binding.id())) return write(absl::OkStatus());
  outside_.storage->MakeVolume(VolumeSpecOf(binding), write);
}

void VolumeKeeper::OnChanged(const std::string& directory,
                             const absl::Status& status) {
  is_busy_ = false;
  changing_.clear();
  if (!status.ok()) {
    errors_[directory] = EventText(status.message());
    outside_.logger->Write(LogLevel::kWarning, "agent", status.message());
  }
  StepSoon();
}

// ---- Operations.

void VolumeKeeper::StartWork() {
  std::vector<const jobs::VolumeStep*> steps;
  for (const jobs::VolumeStep& step : orders_.steps()) {
    if (step.kind() != jobs::COPY_KIND_IMPORT && IsReadyFor(step))
      steps.push_back(&step);
  }
  steps_.SetSteps(steps);
  std::vector<jobs::VolumeGrant> grants;
  for (const jobs::VolumeGrant& grant : orders_.grants()) {
    if (absl::c_all_of(grant.directories(),
                       [&](const std::string& one) { return IsReadable(one); }))
      grants.push_back(grant);
  }
  outside_.copier->Serve(std::move(grants));
}

// ---- Reports.

jobs::VolumeReport VolumeKeeper::Differences() const {
  jobs::VolumeReport report;
  const auto add = [&](const std::string& directory, uint64_t row_index) {
    if (report.directories_size() == jobs::kReportDirectoriesMax) return;
    jobs::VolumeReport::Directory& found = *report.add_directories();
    found.set_name(directory);
    found.set_row_index(row_index);
    if (const jobs::Volume* label = FindLabel(directory))
      *found.mutable_label() = *label;
  };
  for (const auto& [directory, copy] : copies_) {
    const jobs::Volume& row = copy->row();
    const bool has_failed = errors_.contains(directory);
    bool differs = false;
    if (const jobs::Volume* label = FindLabel(directory)) {
      differs = !jobs::LabelFits(row, *label) || row.missing() ||
                (AwaitsDisuse(row) && !allocations_.UsesVolume(directory)) ||
                (!jobs::IsLabelled(row) &&
                 jobs::LastEventOf(row) == jobs::LastEventOf(*label) &&
                 (has_failed || !NeedsLabel(row, *label)));
    } else if (!is_busy_ && !IsHalfErased(row) &&
               (!IsUncreated(row) || has_failed || !copy->refusal().empty())) {
      differs = !row.missing() || (row.deleting() && !jobs::IsCurrent(row));
    }
    if (differs) add(directory, row.modify_index());
  }
  for (const auto& [directory, label] : labels_) {
    if (!copies_.contains(directory)) add(directory, 0);
  }
  for (const jobs::VolumeStep& step : orders_.steps()) {
    for (const auto& item : step.items()) {
      const auto error = errors_.find(item.volume().directory());
      if (error == errors_.end() || IsReadyFor(step)) continue;
      jobs::VolumeResult& result = *report.add_results();
      result.set_operation_id(step.operation_id());
      result.set_is_final(step.is_final());
      result.set_finished(true);
      result.set_error(error->second);
      break;
    }
  }
  return report;
}

void VolumeKeeper::Report() {
  if (is_reporting_ || orders_.mark() == 0) return;
  const bool is_due = outside_.clock->Now() >= next_report_;
  jobs::AgentCall call;
  jobs::VolumeReport& report = *call.mutable_volume_report() = Differences();
  steps_.AddTo(report, is_due);
  std::string bytes = report.SerializeAsString();
  if (bytes.empty() || (!is_due && bytes == last_report_)) return;
  last_report_ = std::move(bytes);
  next_report_ = outside_.clock->Now() + kVolumeReportInterval;
  is_reporting_ = true;
  servers_.Call(std::move(call), kVolumeReportTimeout,
                [this](const absl::StatusOr<jobs::Work>& /*response*/) {
                  is_reporting_ = false;
                  StepSoon();
                });
}

}  // namespace jaco::agent
