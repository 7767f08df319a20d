#include "jaco/jobs/model/volume_copies.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs {

bool HasLevel10Agent(const Host& host) {
  const std::string* text = FindValue(host.facts().attributes(), kAgentLevel);
  uint32_t level = 0;
  return text != nullptr && absl::SimpleAtoi(*text, &level) &&
         level >= kDataSafetyLevel;
}

std::string StateName(VolumeState state) {
  return absl::AsciiStrToLower(
      absl::StripPrefix(VolumeState_Name(state), "VOLUME_STATE_"));
}

std::string KindName(CopyKind kind) {
  return absl::AsciiStrToLower(
      absl::StripPrefix(CopyKind_Name(kind), "COPY_KIND_"));
}

Volume LabelOf(const Volume& row) {
  Volume label;
  label.set_directory(DirectoryOf(row));
  label.set_origin_id(OriginOf(row));
  label.set_name(row.name());
  label.set_name_space(row.name_space());
  label.set_host_id(row.host_id());
  *label.mutable_access_modes() = row.access_modes();
  if (row.has_owner()) *label.mutable_owner() = row.owner();
  label.set_capacity_min_bytes(row.capacity_min_bytes());
  label.set_capacity_max_bytes(row.capacity_max_bytes());
  label.set_implicit(row.implicit());
  label.set_per_node(row.per_node());
  label.set_create_unix_ms(row.create_unix_ms());
  label.set_state(row.state());
  label.set_data_unix_ms(row.data_unix_ms());
  *label.mutable_history() = row.history();
  return label;
}

bool LabelFits(const Volume& row, const Volume& label) {
  const uint64_t event = LastEventOf(label);
  for (int i = row.history_size() - 1; i >= 0; --i) {
    if (row.history(i).id() == event) return true;
    if (row.history(i).id() == row.labelled_event()) break;
  }
  return event == row.labelled_event();
}

uint64_t LabelKey(const Volume& copy) {
  return Murmur3(FullNameOf(copy)).low << 32 |
         Murmur3(DirectoryOf(copy)).low >> 32;
}

const CopyStatus& StatusOf(const CopyStatuses& statuses, CopyKind kind,
                           absl::string_view repository) {
  for (const CopyStatus& status : statuses) {
    if (status.kind() == kind && status.repository() == repository)
      return status;
  }
  return CopyStatus::default_instance();
}

CopyStatus& MutableStatusOf(CopyStatuses& statuses, CopyKind kind,
                            const std::string& repository) {
  for (CopyStatus& status : statuses) {
    if (status.kind() == kind && status.repository() == repository)
      return status;
  }
  CopyStatus& added = *statuses.Add();
  added.set_kind(kind);
  added.set_repository(repository);
  return added;
}

uint32_t ShortBackupId(absl::string_view id) {
  uint32_t value = 0;
  return absl::SimpleHexAtoi(id.substr(0, 8), &value) ? value : 0;
}

BackupChanges CompareBackups(const BackupRepository& repository,
                             const std::vector<std::string>& found,
                             const std::set<std::string>& expired) {
  const std::set<uint32_t> known(repository.backup_ids().begin(),
                                 repository.backup_ids().end());
  BackupChanges changes;
  std::set<uint32_t> present, kept;
  for (const std::string& whole : found) {
    const uint32_t id = ShortBackupId(whole);
    present.insert(id);
    if (!expired.contains(whole) && kept.insert(id).second &&
        !known.contains(id) && kept.size() <= size_t{kBackupIdsMax})
      changes.add_added(id);
  }
  absl::c_reverse(*changes.mutable_added());
  for (const uint32_t id : known) {
    if (kept.contains(id)) continue;
    present.contains(id) ? changes.add_expired(id) : changes.add_lost(id);
  }
  return changes;
}

bool IsScheduledIn(const BackupRepository& repository, const Volume& volume) {
  const auto matches = [&](const std::string& pattern) {
    return MatchesWildcards(pattern, FullNameOf(volume));
  };
  return repository.interval_ns() > 0 &&
         (repository.volumes().empty() ||
          absl::c_any_of(repository.volumes(), matches));
}

}  // namespace jaco::jobs
