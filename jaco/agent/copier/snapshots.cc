#include "jaco/agent/copier/snapshots.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/restore_event.h"
#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent::copier {
namespace {

constexpr char kLabelTag[] = "label=";
constexpr char kAttributesTag[] = "attributes=";
constexpr char kHolesTag[] = "holes=";
// Less is not worth another pass over the restored files.
constexpr uint64_t kHoleBytesMin = 1 << 20;
constexpr size_t kSnapshotIdBytes = 64;
constexpr size_t kHostNameBytesMax = 128;
constexpr size_t kListingBytesMax = jobs::kVolumeReportBytesMax / 2;
// A younger draft may belong to a backup that is still running.
constexpr Duration kDraftTime = Seconds(7 * 24 * 3600);

boost::json::value ParseOrNull(absl::string_view json) {
  boost::json::error_code ignored;
  return boost::json::parse({json.data(), json.size()}, ignored);
}

const boost::json::value* MemberOf(const boost::json::value& object,
                                   const char* key) {
  return object.is_object() ? object.get_object().if_contains(key) : nullptr;
}

std::string TextOf(const boost::json::value* value) {
  if (value == nullptr) return "";
  if (value->is_int64()) return absl::StrCat(value->get_int64());
  return value->is_string() ? value->get_string().c_str() : "";
}

std::vector<std::string> TextsOf(const boost::json::value* array) {
  std::vector<std::string> texts;
  if (array == nullptr || !array->is_array()) return texts;
  for (const auto& value : array->get_array()) texts.push_back(TextOf(&value));
  return texts;
}

bool ParseLabelTag(absl::string_view tag, Backup& backup) {
  if (!absl::ConsumePrefix(&tag, kLabelTag)) return false;
  const std::pair<std::string, std::string> parts = absl::StrSplit(tag, ':');
  jobs::Volume& label = *backup.snapshot.mutable_volume();
  std::string bytes;
  uint64_t size = 0;
  if (!absl::SimpleAtoi(parts.first, &size) ||
      !absl::WebSafeBase64Unescape(parts.second, &bytes) ||
      bytes.size() > jobs::kLabelBytesMax || !label.ParseFromString(bytes)) {
    return false;
  }
  backup.snapshot.set_bytes(size);
  // The servers refuse the fields of later versions.
  label.DiscardUnknownFields();
  backup.series = absl::StrCat(jobs::FullNameOf(label), "/", label.origin_id());
  return IsUuid(label.directory()) && !label.name().empty() &&
         !label.name_space().empty();
}

std::optional<AttributeDigest> AttributesIn(
    const std::vector<std::string>& tags, const std::string& directory) {
  const std::string prefix = absl::StrCat(kAttributesTag, directory, ":");
  for (absl::string_view tag : tags) {
    if (!absl::ConsumePrefix(&tag, prefix)) continue;
    const std::pair<std::string, std::string> parts = absl::StrSplit(tag, ':');
    AttributeDigest digest;
    if (absl::SimpleAtoi(parts.first, &digest.count) &&
        absl::SimpleAtoi(parts.second, &digest.hash))
      return digest;
  }
  return std::nullopt;
}

uint64_t HoleBytesIn(const std::vector<std::string>& tags,
                     const jobs::VolumeSnapshot& snapshot) {
  const std::string prefix =
      absl::StrCat(kHolesTag, snapshot.volume().directory(), ":");
  for (absl::string_view tag : tags) {
    uint64_t bytes = 0;
    if (absl::ConsumePrefix(&tag, prefix) && absl::SimpleAtoi(tag, &bytes) &&
        bytes <= snapshot.bytes())
      return bytes;
  }
  return 0;
}

void AddBackupsOf(const boost::json::value& snapshot, Backups& all) {
  const std::string id = TextOf(MemberOf(snapshot, "id"));
  absl::Time time;
  if (id.size() != kSnapshotIdBytes ||
      !absl::c_all_of(id, absl::ascii_isxdigit) ||
      !absl::ParseTime(absl::RFC3339_full, TextOf(MemberOf(snapshot, "time")),
                       &time, nullptr)) {
    return;
  }
  Backup common = {
      .draft_id = TextOf(MemberOf(snapshot, "original")),
      .paths = absl::StrJoin(TextsOf(MemberOf(snapshot, "paths")), ":")};
  common.snapshot.set_id(id);
  common.snapshot.set_unix_ms(absl::ToUnixMillis(time));
  const std::string host = TextOf(MemberOf(snapshot, "hostname"));
  if (host.size() <= kHostNameBytesMax) common.snapshot.set_host_name(host);
  const std::vector<std::string> tags = TextsOf(MemberOf(snapshot, "tags"));
  if (absl::c_linear_search(tags, kDraftTag)) return all.push_back(common);
  for (const std::string& tag : tags) {
    Backup backup = common;
    backup.series = tag;
    if (absl::StartsWith(tag, kClusterIdTag)
            ? absl::c_linear_search(tags, kClusterTag)
            : ParseLabelTag(tag, backup) &&
                  absl::c_linear_search(tags, kVolumeTag)) {
      backup.attributes =
          AttributesIn(tags, backup.snapshot.volume().directory());
      backup.hole_bytes = HoleBytesIn(tags, backup.snapshot);
      all.push_back(std::move(backup));
    }
  }
}

bool IsAskedFor(const Backup& backup, const jobs::VolumeStep& step) {
  if (backup.series.empty()) return false;
  if (step.kind() == jobs::COPY_KIND_OPEN ||
      step.kind() == jobs::COPY_KIND_PRUNE)
    return true;
  const jobs::Volume& label = backup.snapshot.volume();
  return label.name_space() == step.name_space() &&
         (step.items().empty() ||
          absl::c_any_of(step.items(), [&](const auto& item) {
            return item.volume().name() == label.name();
          }));
}

// Pairs of a rank and an index into the backups. Rank 0 is for those that a
// listing needs most, rank 1 for the newest of each series, and so on.
using Ranking = std::set<std::pair<size_t, size_t>>;

Ranking RankListed(const Backups& all, const jobs::VolumeStep& step) {
  std::map<std::string, size_t> counts;
  std::set<std::string> owners;
  Ranking ranked;
  for (size_t i = 0; i < all.size(); ++i) {
    if (!IsAskedFor(all[i], step)) continue;
    const size_t rank = counts[all[i].series]++;
    const bool is_named = absl::c_any_of(step.items(), [&](const auto& item) {
      return !item.snapshot().empty() &&
             absl::StartsWith(all[i].snapshot.id(), item.snapshot());
    });
    // The servers must learn whose data a repository has.
    const bool is_first_of_owner =
        all[i].snapshot.has_volume()
            ? owners.insert(all[i].snapshot.volume().name_space()).second
            : rank == 0;
    const bool is_vital = is_named || is_first_of_owner;
    ranked.emplace(is_vital ? 0 : rank + 1, i);
  }
  return ranked;
}

struct Selection {
  std::vector<size_t> chosen;  // Indexes into the backups, in ascending order.
  bool omits_series = false;
};

// Takes as many backups as fit. Leaves a place for a last entry if `has_more`,
// or if some series does not fit.
Selection SelectListed(const Ranking& ranked, const Backups& all,
                       bool has_more = false) {
  Selection selection;
  std::vector<size_t>& chosen = selection.chosen;
  size_t bytes = 0;
  for (const auto& [rank, i] : ranked) {
    bytes += all[i].snapshot.ByteSizeLong();
    if (chosen.size() == size_t{jobs::kSnapshotsMax} ||
        bytes > kListingBytesMax) {
      selection.omits_series = rank <= 1;
      break;
    }
    chosen.push_back(i);
  }
  if ((has_more || selection.omits_series) &&
      chosen.size() == size_t{jobs::kSnapshotsMax})
    chosen.pop_back();
  absl::c_sort(chosen);
  return selection;
}

// Selects the backups of the step's items. A restore takes all the volumes that
// were backed up at one time, so the selection has all or none of them.
Selection SelectWholeBackups(const Backups& all, const jobs::VolumeStep& step) {
  const auto time_of = [&](size_t i) { return all[i].snapshot.unix_ms(); };
  std::map<int64_t, size_t> best_ranks;
  for (const auto& [rank, i] : RankListed(all, step))
    best_ranks.emplace(time_of(i), rank);
  jobs::VolumeStep scope = step;
  if (step.lists_connected()) scope.clear_items();
  Ranking ranked;
  for (size_t i = 0; i < all.size(); ++i) {
    const auto best = best_ranks.find(time_of(i));
    if (best != best_ranks.end() && IsAskedFor(all[i], scope))
      ranked.emplace(best->second, i);
  }
  Selection selection = SelectListed(ranked, all);
  std::set<int64_t> incomplete;
  for (const auto& [rank, i] : ranked) {
    if (!absl::c_binary_search(selection.chosen, i))
      incomplete.insert(time_of(i));
  }
  std::erase_if(selection.chosen,
                [&](size_t i) { return incomplete.contains(time_of(i)); });
  return selection;
}

// Adds the volumes whose names follow `start`, for as long as the newest
// backups of all their series fit. The first name always gets a place.
void AddPage(const Backups& all, const std::string& name_space,
             const std::string& start, jobs::VolumeResult& result) {
  std::map<std::string, Ranking> by_name;
  std::map<std::string, size_t> counts;
  // These show the servers where the other volumes of each node have gone.
  std::map<std::string, size_t> earlier_by_host;
  std::map<std::string, Ranking> earlier_by_id;
  for (size_t i = 0; i < all.size(); ++i) {
    const jobs::Volume& label = all[i].snapshot.volume();
    if (label.name_space() != name_space) continue;
    if (label.name() > start) {
      by_name[label.name()].emplace(++counts[all[i].series], i);
    } else if (!label.per_node()) {
      earlier_by_host.emplace(label.host_id(), i);
      earlier_by_id[all[i].snapshot.id()].emplace(1, i);
    }
  }
  Ranking page;
  size_t count = 0, bytes = 0;
  auto next = by_name.begin();
  for (; next != by_name.end(); ++next) {
    Ranking& ranked = next->second;
    for (const auto& [rank, i] : Ranking(ranked)) {
      if (const auto earlier =
              earlier_by_host.extract(all[i].snapshot.volume().host_id()))
        ranked.emplace(1, earlier.mapped());
      if (rank > 1) continue;
      if (auto connected = earlier_by_id.extract(all[i].snapshot.id()))
        ranked.merge(connected.mapped());
    }
    for (const auto& [rank, i] : ranked) {
      if (rank > 1) break;
      ++count;
      bytes += all[i].snapshot.ByteSizeLong();
    }
    if (!page.empty() &&
        (count >= size_t{jobs::kSnapshotsMax} || bytes > kListingBytesMax))
      break;
    page.merge(ranked);
  }
  const bool has_more = next != by_name.end();
  const Selection selection = SelectListed(page, all, has_more);
  for (const size_t i : selection.chosen)
    *result.add_snapshots() = all[i].snapshot;
  if (!has_more) return;
  result.add_snapshots();
  result.set_next_page_start(std::prev(next)->first);
}

// Keeps the newest backup of each series in its last `count` periods that have
// one, as restic does. `format` names a period; without it, each backup is one.
void KeepPeriods(const Backups& all, uint32_t count, absl::string_view format,
                 std::set<std::string>& kept) {
  std::map<std::string, std::set<std::string>> periods;
  for (const Backup& backup : all) {
    std::set<std::string>& seen = periods[backup.series];
    if (backup.series.empty() || seen.size() >= count) continue;
    const std::string& id = backup.snapshot.id();
    const absl::Time time = absl::FromUnixMillis(backup.snapshot.unix_ms());
    if (seen.insert(format.empty()
                        ? id
                        : absl::FormatTime(format, time, absl::UTCTimeZone()))
            .second)
      kept.insert(id);
  }
}

}  // namespace

std::string TagsOf(jobs::Volume label, uint64_t bytes,
                   const AttributeDigest& attributes, uint64_t hole_bytes) {
  const jobs::VolumeEvent* restore = jobs::LastRestoreOf(label);
  google::protobuf::RepeatedPtrField<jobs::VolumeEvent> kept;
  if (restore != nullptr) *kept.Add() = *restore;
  label.mutable_history()->Swap(&kept);
  // The first tag is for people, and must not be able to add other tags.
  std::string name = jobs::FullNameOf(label);
  std::erase(name, ',');
  std::string tags =
      absl::StrCat("volume=", name, ",directory=", name, ":", label.directory(),
                   ",", kLabelTag, bytes, ":",
                   absl::WebSafeBase64Escape(label.SerializeAsString()));
  if (attributes.count > 0)
    absl::StrAppend(&tags, ",", kAttributesTag, label.directory(), ":",
                    attributes.count, ":", attributes.hash);
  if (hole_bytes >= kHoleBytesMin)
    absl::StrAppend(&tags, ",", kHolesTag, label.directory(), ":", hole_bytes);
  return tags;
}

absl::StatusOr<Backups> ParseBackups(absl::string_view json) {
  const boost::json::value list = ParseOrNull(json == "null" ? "[]" : json);
  if (!list.is_array())
    return absl::DataLossError("restic printed an invalid list of snapshots");
  Backups all;
  for (const auto& snapshot : list.get_array()) AddBackupsOf(snapshot, all);
  absl::c_stable_sort(all, [](const Backup& a, const Backup& b) {
    return a.snapshot.unix_ms() > b.snapshot.unix_ms();
  });
  return all;
}

std::string JsonField(absl::string_view json, const char* key) {
  return TextOf(MemberOf(ParseOrNull(json), key));
}

std::string MessageOfLine(absl::string_view line) {
  const auto json = ParseOrNull(line);
  std::string text = TextOf(MemberOf(json, "message"));
  if (const auto* const error = MemberOf(json, "error")) {
    text = TextOf(MemberOf(*error, "message"));
    // restic 0.14 leaves most errors empty. "Err" is the errno of the others.
    const std::string item = TextOf(MemberOf(json, "item"));
    if (text.empty() && !item.empty() && MemberOf(*error, "Err") == nullptr)
      text = absl::StrCat("cannot read ", item, ", or its earlier backup");
  }
  return text.empty() ? std::string(line) : text;
}

void AddListed(const Backups& all, const jobs::VolumeStep& step,
               jobs::VolumeResult& result) {
  if (step.has_page_start())
    return AddPage(all, step.name_space(), step.page_start(), result);
  const Selection selection = step.items().empty()
                                  ? SelectListed(RankListed(all, step), all)
                                  : SelectWholeBackups(all, step);
  for (const size_t i : selection.chosen)
    *result.add_snapshots() = all[i].snapshot;
  if (selection.omits_series) result.add_snapshots();
}

absl::StatusOr<Backup> ChooseBackup(const Backups& all,
                                    const jobs::VolumeStep& step,
                                    const jobs::VolumeStep::Item& item) {
  const jobs::Volume& wanted = item.volume();
  Backups found;
  for (const Backup& backup : all) {
    const jobs::Volume& label = backup.snapshot.volume();
    if (backup.snapshot.has_volume() &&
        label.name_space() == step.name_space() &&
        label.name() == wanted.name() &&
        absl::StartsWith(backup.snapshot.id(), item.snapshot())) {
      found.push_back(backup);
    }
  }
  if (found.empty()) {
    return absl::NotFoundError(absl::StrCat(
        "repository ", step.repository().name(), " has no backup ",
        item.snapshot(), item.snapshot().empty() ? "" : " ", "of volume ",
        wanted.name(), " in namespace ", step.name_space()));
  }
  if (!item.snapshot().empty() && found.size() > 1)
    return absl::InvalidArgumentError("the IDs of several backups begin with " +
                                      item.snapshot());
  // The volumes of the same name on other nodes hold different data.
  for (const Backup& backup : found) {
    if (wanted.per_node() &&
        backup.snapshot.volume().origin_id() == wanted.origin_id())
      return backup;
  }
  return found[0];
}

std::string ReadDataOption(const Backups& all, const jobs::VolumeStep& step) {
  // Each scheduled check reads the next part of the data, unless there is
  // little.
  constexpr uint64_t kFullCheckBytesMax = uint64_t{10} << 30;
  std::set<std::string> seen;
  uint64_t bytes = 0;
  for (const Backup& backup : all) {
    if (seen.insert(backup.series).second) bytes += backup.snapshot.bytes();
  }
  // Only a read of all data can end the report of damage.
  if (bytes <= kFullCheckBytesMax || !step.scheduled() ||
      jobs::IsDamaged(step.repository()))
    return kReadAllData;
  const jobs::CopyStatus& checks =
      jobs::StatusOf(step.repository().statuses(), jobs::COPY_KIND_PRUNE);
  return absl::StrCat("--read-data-subset=", checks.parts_read() + 1, "/",
                      jobs::kCheckParts);
}

std::vector<std::string> ExpiredSnapshots(Backups all,
                                          const jobs::BackupRepository& policy,
                                          int64_t now_ms) {
  // A backup from a wrong clock would otherwise displace every later one.
  std::erase_if(all, [now_ms](const Backup& one) {
    return one.snapshot.unix_ms() > now_ms;
  });
  std::set<std::string> kept;
  KeepPeriods(all, policy.keep_last(), "", kept);
  KeepPeriods(all, policy.keep_daily(), "%Y-%m-%d", kept);
  KeepPeriods(all, policy.keep_weekly(), "%G-%V", kept);
  KeepPeriods(all, policy.keep_monthly(), "%Y-%m", kept);
  std::set<std::string> expired, finished_paths;
  for (const Backup& backup : all) {
    const std::string& id = backup.snapshot.id();
    if (!backup.series.empty()) {
      finished_paths.insert(backup.paths);
      if (!kept.empty() && !kept.contains(id)) expired.insert(id);
    } else if (finished_paths.contains(backup.paths) ||
               backup.snapshot.unix_ms() < now_ms - kDraftTime.milliseconds()) {
      expired.insert(id);
    }
  }
  return {expired.begin(), expired.end()};
}

jobs::BackupChanges ChangesOf(const Backups& all,
                              const jobs::BackupRepository& repository,
                              const std::vector<std::string>& expired) {
  std::vector<std::string> ids;
  for (const Backup& backup : all) {
    if (!backup.series.empty()) ids.push_back(backup.snapshot.id());
  }
  return jobs::CompareBackups(repository, ids,
                              {expired.begin(), expired.end()});
}

}  // namespace jaco::agent::copier
