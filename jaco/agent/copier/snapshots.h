// How backups are stored as restic snapshots, and which of them are kept.
//
// A snapshot has one top directory for each volume, named as on its node. It is
// a draft until it is known to be complete and consistent, and then gets the
// tags that describe its contents.

#ifndef JACO_AGENT_COPIER_SNAPSHOTS_H_
#define JACO_AGENT_COPIER_SNAPSHOTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/attribute_digest.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {

inline constexpr char kDraftTag[] = "jaco-draft";
inline constexpr char kVolumeTag[] = "jaco-volume";
inline constexpr char kClusterTag[] = "jaco-cluster";
inline constexpr char kClusterIdTag[] = "cluster=";

// One volume in a snapshot, or a snapshot without volumes.
struct Backup {
  jobs::VolumeSnapshot snapshot;
  // Retention applies to each series: a volume's origin, or a cluster. A draft
  // has none.
  std::string series;
  std::string draft_id;  // The ID that the snapshot had as a draft.
  std::string paths;
  std::optional<AttributeDigest> attributes = {};  // Absent if there were none.
  uint64_t hole_bytes = 0;  // The part of its size that took no disk space.
};
using Backups = std::vector<Backup>;

// Returns the tags that describe a volume, separated by commas.
std::string TagsOf(jobs::Volume label, uint64_t bytes,
                   const AttributeDigest& attributes = {},
                   uint64_t hole_bytes = 0);

// Parses the output of `restic snapshots --json`. Returns the newest first, and
// leaves out the snapshots that jaco has not made.
absl::StatusOr<Backups> ParseBackups(absl::string_view json);

// Returns a string or an integer in a JSON object as text, or an empty string.
std::string JsonField(absl::string_view json, const char* key);
// Returns the text of an error that restic 0.17 or later has printed as JSON,
// and any other line unchanged.
std::string MessageOfLine(absl::string_view line);

// Adds the backups that a LIST or an OPEN asks for to `result`. If some volume
// gets no place at all, the last entry is empty.
//
// Pages are in the order of the volumes' names. A later page also has one
// earlier volume of each of its nodes, and those that share its newest backups.
void AddListed(const Backups& all, const jobs::VolumeStep& step,
               jobs::VolumeResult& result);

// Returns the backup that an item of a RESTORE asks for.
absl::StatusOr<Backup> ChooseBackup(const Backups& all,
                                    const jobs::VolumeStep& step,
                                    const jobs::VolumeStep::Item& item);

// Returns the option that tells `restic check` which data `step` must read.
inline constexpr char kReadAllData[] = "--read-data";
std::string ReadDataOption(const Backups& all, const jobs::VolumeStep& step);

// Returns the IDs of the snapshots that no series keeps, and of unused drafts.
std::vector<std::string> ExpiredSnapshots(Backups all,
                                          const jobs::BackupRepository& policy,
                                          int64_t now_ms);

// Calls jobs::CompareBackups for the snapshots that are not drafts.
jobs::BackupChanges ChangesOf(const Backups& all,
                              const jobs::BackupRepository& repository,
                              const std::vector<std::string>& expired);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_SNAPSHOTS_H_
