#include "jaco/jobs/state/generated_volumes.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/replicas.h"

namespace jaco::jobs {
namespace {

constexpr size_t kChecksumDigits = 8;

// The suffixes are -files, -global, -SLOT and -GROUP-SLOT.
bool IsGeneratedSuffix(absl::string_view text) {
  if (text.empty() || text == "-files" || text == "-global") return true;
  if (!absl::ConsumeSuffix(&text, kSlotInName)) {
    if (!absl::ascii_isdigit(text.back())) return false;
    text = text.substr(0, text.find_last_not_of("0123456789") + 1);
  }
  return !text.empty() && text.front() == '-' && text.back() == '-';
}

std::set<absl::string_view> ExistingStems(const JobTables& tables,
                                          absl::string_view name_space) {
  std::set<absl::string_view> stems;
  for (const auto& [id, copy] : tables.volumes()) {
    if (copy.name_space() != name_space || copy.deleting() ||
        copy.state() == VOLUME_STATE_DELETED)
      continue;
    if (const auto name = ParseGeneratedName(copy.name()))
      stems.insert(name->stem);
  }
  return stems;
}

const Mount* DroppedMount(const Task& task, const Job& next,
                          const std::set<absl::string_view>& stems) {
  for (const Group& group : next.groups()) {
    const Task* successor = FindTask(group, task.name());
    if (successor == nullptr) continue;
    for (const Mount& mount : task.container().mounts()) {
      if (mount.kind() != Mount::KIND_VOLUME || mount.read_only()) continue;
      const auto name = ParseGeneratedName(mount.source());
      const auto is_same = [&mount](const Mount& other) {
        return other.source() == mount.source() &&
               other.target() == mount.target();
      };
      if (name && stems.contains(name->stem) &&
          std::ranges::none_of(successor->container().mounts(), is_same))
        return &mount;
    }
  }
  return nullptr;
}

}  // namespace

std::optional<GeneratedName> ParseGeneratedName(absl::string_view name) {
  const absl::string_view fixed = absl::StripSuffix(name, kSlotInName);
  if (fixed.find_first_of("$[") != fixed.npos) return std::nullopt;
  std::optional<GeneratedName> last;
  size_t job_bytes = 0;  // Is 0 outside a label.
  for (size_t i = 0; i + kChecksumDigits < fixed.size(); ++i) {
    if (absl::ascii_isalnum(name[i])) continue;
    if (name[i] != '-') {
      job_bytes = name[i] == '_' ? i : 0;
      continue;
    }
    const absl::string_view checksum = name.substr(i + 1, kChecksumDigits);
    const size_t end = i + 1 + kChecksumDigits;
    if (job_bytes > 0 &&
        checksum.find_first_not_of("0123456789abcdef") == checksum.npos &&
        IsGeneratedSuffix(name.substr(end)))
      last = GeneratedName{name.substr(0, job_bytes), checksum,
                           name.substr(0, end)};
  }
  return last;
}

std::string WhyOlderFormHidesData(const JobTables& tables, const Job& next) {
  const JobVersion* current = tables.FindCurrent(next.id());
  if (current == nullptr || !HasDurableGroup(current->job()) ||
      HasDurableGroup(next))
    return "";
  const auto stems = ExistingStems(tables, NamespaceOf(next.id()));
  for (const Group& group : current->job().groups()) {
    for (const Task& task : group.tasks()) {
      if (const Mount* mount = DroppedMount(task, next, stems))
        return absl::StrCat("service \"", task.name(),
                            "\" would start without its data in ",
                            mount->target());
    }
  }
  return "";
}

}  // namespace jaco::jobs
