#include "jaco/jobs/model/service_labels.h"

#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::jobs {
namespace {

// Follows the count in the label of a stopped group.
constexpr char kRerunSuffix[] = ",may_complete";

// A service that starts to share a namespace becomes a task of another group.
const Group* FindGroupOrTask(const Job& job, const std::string& name) {
  if (const Group* group = FindGroup(job, name)) return group;
  for (const Group& group : job.groups()) {
    for (const Task& task : group.tasks()) {
      if (task.name() == name) return &group;
    }
  }
  return nullptr;
}

}  // namespace

std::string LabelOf(const Group& group, absl::string_view name) {
  const std::string* value =
      group.tasks().empty()
          ? nullptr
          : FindValue(group.tasks(0).container().labels(), name);
  return value == nullptr ? "" : *value;
}

void SetLabel(absl::string_view name, absl::string_view value, Group& group) {
  if (LabelOf(group, name) == value || group.tasks().empty() ||
      !IsContainer(group.tasks(0)))
    return;
  Pairs& labels =
      *group.mutable_tasks(0)->mutable_container()->mutable_labels();
  if (!value.empty()) return SetValue(name, value, &labels);
  labels.erase(absl::c_find_if(
      labels, [name](const Pair& one) { return one.key() == name; }));
}

bool IsScheduled(const Group& group) {
  return !LabelOf(group, kScheduleLabel).empty();
}

bool IsStopped(const Group& group) {
  return group.count() == 0 && !LabelOf(group, kStoppedLabel).empty();
}

void MarkStopped(Group& group) {
  if (group.count() == 0 && !IsScheduled(group)) return;
  SetLabel(kStoppedLabel, absl::StrCat(group.count()), group);
  group.set_count(0);
}

void MarkStoppedForRerun(Group& group) {
  MarkStopped(group);
  if (IsStopped(group) && group.may_complete())
    SetLabel(kStoppedLabel, LabelOf(group, kStoppedLabel) + kRerunSuffix,
             group);
  group.clear_may_complete();
  group.clear_rerun_for_dependents();
}

bool IsStoppedForRerun(const Group& group) {
  return IsStopped(group) &&
         LabelOf(group, kStoppedLabel).ends_with(kRerunSuffix);
}

void MarkStarted(Group& group) {
  if (IsStoppedForRerun(group)) group.set_may_complete(true);
  group.set_count(CountBeforeStop(group).value_or(group.count()));
  SetLabel(kStoppedLabel, "", group);
}

std::optional<uint32_t> CountBeforeStop(const Group& group) {
  const std::string label = LabelOf(group, kStoppedLabel);
  uint32_t count = 0;
  if (!IsStopped(group) ||
      !absl::SimpleAtoi(absl::StripSuffix(label, kRerunSuffix), &count))
    return std::nullopt;
  return count;
}

bool CarryOverStops(const Job& current, Job& job) {
  bool has_changed = false;
  for (Group& group : *job.mutable_groups()) {
    const Group* same = FindGroupOrTask(current, group.name());
    const bool was_stopped = IsStopped(group);
    // Only a container has a label in which to keep the count.
    if (same == nullptr || IsStopped(*same) == was_stopped ||
        !IsContainer(group.tasks(0)))
      continue;
    if (!was_stopped) {
      MarkStopped(group);
    } else if (same->count() > 0 || IsScheduled(*same)) {
      MarkStarted(group);
    }
    has_changed |= IsStopped(group) != was_stopped;
  }
  return has_changed;
}

}  // namespace jaco::jobs
