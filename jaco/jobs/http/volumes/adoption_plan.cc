// Chooses the existing copy that is put into use, and says what that loses.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/jobs/health/volume_health.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/http/volumes/copy_planner.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/state/copies/copy_queries.h"

namespace jaco::jobs::http {
namespace {

// Orders copies by how recent their data is.
int64_t RecencyOf(const Volume* copy) {
  return copy->data_unix_ms() == 0 ? INT64_MAX : copy->data_unix_ms();
}

std::pair<int64_t, int64_t> DeletionOrderOf(const Volume* copy) {
  return {RecencyOf(copy),
          copy->history().empty() ? 0 : copy->history().rbegin()->unix_ms()};
}

}  // namespace

bool CopyPlanner::IsLost(const Volume* current) const {
  return current == nullptr || current->missing() ||
         !IsHostReady(tables_, current->host_id());
}

bool CopyPlanner::IsFuture(int64_t unix_ms) const {
  constexpr int64_t kClockSkewMsMax = 3'600'000;
  return unix_ms > now_ms_ + kClockSkewMsMax;
}

std::string CopyPlanner::Dated(int64_t unix_ms) const {
  const absl::Time time = absl::FromUnixNanos(UnixNanos(unix_ms));
  const int64_t seconds = std::max<int64_t>(
      0, absl::ToInt64Seconds(absl::FromUnixMillis(now_ms_) - time));
  const int64_t minutes = seconds / 60, hours = minutes / 60;
  const std::string age =
      hours >= 48   ? absl::StrCat(hours / 24, "d", hours % 24, "h")
      : hours > 0   ? absl::StrCat(hours, "h", minutes % 60, "m")
      : minutes > 0 ? absl::StrCat(minutes, "m", seconds % 60, "s")
                    : absl::StrCat(seconds, "s");
  return absl::StrCat(
      IsFuture(unix_ms) ? "dated in the future" : age + " old", " (",
      absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone()), ")");
}

void CopyPlanner::Note(std::string sentence) {
  std::vector<std::string>& notes = plan_.steps.back().notes;
  if (!absl::c_linear_search(notes, sentence))
    notes.push_back(std::move(sentence));
}

void CopyPlanner::NoteReplaced(const Volume* current) {
  if (current == nullptr || current->missing()) return;
  const std::string node = HostNameOf(tables_, current->host_id());
  Note(absl::StrCat("It replaces copy ", current->id().substr(0, 8),
                    " on node ", node, ", which is not erased."));
  if (IsHostReady(tables_, current->host_id())) return;
  Note(absl::StrCat("Node ", node,
                    " is down, and must really be off: if it is only cut off, "
                    "its tasks keep writing to the old copy."));
}

// Mentions the copies and backups of `volume` with data from after `data_ms`.
void CopyPlanner::NoteNewer(const Volume& volume, int64_t data_ms) {
  for (const auto& [id, copy] : tables_.copies().NamedLike(volume)) {
    const bool is_standby = copy->state() == VOLUME_STATE_STANDBY;
    if ((!is_standby && copy->state() != VOLUME_STATE_FOUND) ||
        copy->deleting() || IsLost(copy) || RecencyOf(copy) <= data_ms)
      continue;
    const std::string node = HostNameOf(tables_, copy->host_id());
    Note(is_standby ? absl::StrCat("The standby on node ", node, " is newer, ",
                                   Dated(copy->data_unix_ms()),
                                   ": `jaco volume promote ", volume.name(),
                                   "` uses it.")
                    : absl::StrCat("The data found on node ", node,
                                   " may be newer: `jaco volume adopt ",
                                   id.substr(0, 8), "` uses it."));
  }
  const Volume* retired = RetiredAfter(tables_, volume, data_ms);
  if (retired != nullptr && IsLost(ReplacedBy(tables_, *retired)))
    Note(absl::StrCat("A retired copy is newer, ",
                      Dated(retired->data_unix_ms()), ": `jaco volume adopt ",
                      retired->id().substr(0, 8), "` uses it."));
  for (const CopyStatus& status : volume.statuses()) {
    if (status.kind() != COPY_KIND_BACKUP ||
        status.repository() == repository_ ||
        status.success_unix_ms() <= data_ms)
      continue;
    Note(absl::StrCat("A backup is newer, ", Dated(status.success_unix_ms()),
                      ": `jaco volume restore ", volume.name(),
                      " --repository ", status.repository(), "` uses it."));
  }
}

// A service cannot run while its volumes are on two nodes.
absl::Status CopyPlanner::LeaveBehind(const Volume& volume,
                                      absl::string_view lacks) {
  if (!IsLost(&volume))
    return Refusal(ErrorCode::kConflict, "must stay with volume \"",
                   volume.name(), "\", which has no ", lacks,
                   "; `jaco volume move ", name_, "` moves both");
  Note(absl::StrCat("Volume \"", volume.name(), "\" has no ", lacks,
                    ". Its service waits until you restore it on the same "
                    "node, or give it up with `jaco volume delete ",
                    volume.name(), " --force`."));
  return absl::OkStatus();
}

absl::StatusOr<const Volume*> CopyPlanner::Newest(Volumes copies) const {
  // A node that was reinstalled twice has reported the same data twice.
  const auto is_lost = [this](const Volume* one) { return IsLost(one); };
  if (!absl::c_all_of(copies, is_lost)) std::erase_if(copies, is_lost);
  const Volume* newest = std::ranges::max(copies, {}, RecencyOf);
  const bool may_be_older =
      newest->state() == VOLUME_STATE_RETIRED && !WasRetiredByMove(*newest);
  for (const Volume* other : copies) {
    if (other != newest &&
        (may_be_older || RecencyOf(other) == RecencyOf(newest)))
      return Ambiguous(copies);
  }
  return newest;
}

// Returns `copy` and the copies of connected volumes that the same operation
// has replaced. A service must not start on data from two instants.
CopyPlanner::Volumes CopyPlanner::RetiredWith(const Volume& copy) const {
  Volumes set = {&copy};
  const Volume* current = ReplacedBy(tables_, copy);
  if (copy.state() != VOLUME_STATE_RETIRED || current == nullptr) return set;
  for (const Volume* one : Together(*current)) {
    for (const Volume* other : CopiesOf(tables_, *one, VOLUME_STATE_RETIRED)) {
      if (one != current && other->host_id() == copy.host_id() &&
          other->data_unix_ms() == copy.data_unix_ms())
        set.push_back(other);
    }
  }
  return set;
}

absl::Status CopyPlanner::AddAdoption(const Volumes& copies) {
  for (const Volume* copy : copies) {
    if (absl::Status status = CheckOwner(*copy); !status.ok()) return status;
  }
  VolumeStart& start = AddStart(COPY_KIND_ADOPT, "", copies);
  if (!request_.new_name.empty())
    start.mutable_items(0)->mutable_volume()->set_name(request_.new_name);
  for (const Volume* copy : copies) {
    if (copy->name().empty()) continue;
    const Volume* current = ReplacedBy(tables_, *copy);
    const std::string label =
        absl::StrCat(StateName(copy->state()), " copy of \"", copy->name(),
                     "\" on node ", HostNameOf(tables_, copy->host_id()));
    Note(copy->data_unix_ms() == 0
             ? absl::StrCat("Selected the ", label, ".")
             : absl::StrCat("The ", label, " is ", Dated(copy->data_unix_ms()),
                            "."));
    if (current != nullptr && DirectoryOf(*current) != DirectoryOf(*copy))
      NoteReplaced(current);
    NoteNewer(current == nullptr ? *copy : *current, RecencyOf(copy));
  }
  return absl::OkStatus();
}

absl::Status CopyPlanner::Promote() {
  const auto named = Current();
  if (copies_.empty() || CopiesIn(VOLUME_STATE_CURRENT).size() > 1)
    return named.status();
  const Volumes standbys =
      named.ok() ? CopiesOf(tables_, **named, VOLUME_STATE_STANDBY)
                 : CopiesIn(VOLUME_STATE_STANDBY);
  if (standbys.empty())
    return Refusal(ErrorCode::kNotFound,
                   "has no standby copy; `jaco volume status ", name_,
                   "` shows its copies and backups");
  const auto first = Newest(standbys);
  if (!first.ok()) return first.status();
  const std::string& host_id = (*first)->host_id();
  const Volume* current = ReplacedBy(tables_, **first);
  Volumes chosen = {*first}, left;
  for (const Volume* one :
       current == nullptr ? Volumes() : Together(*current)) {
    if (one == current) continue;
    const Volumes others = CopiesOf(tables_, *one, VOLUME_STATE_STANDBY);
    const auto other = absl::c_find_if(
        others, [&](const Volume* copy) { return copy->host_id() == host_id; });
    other == others.end() ? left.push_back(one) : chosen.push_back(*other);
  }
  absl::Status status = AddAdoption(chosen);
  if (!status.ok()) return status;
  if (const auto fits = ChooseCopyHost(tables_, chosen, host_id); !fits.ok())
    Note(absl::StrCat(
        "The service may not start there: ", fits.status().message(), "."));
  for (const Volume* one : left)
    status.Update(LeaveBehind(*one, "standby on that node"));
  return status;
}

// By name, only found data replaces a working volume. A repeated request would
// otherwise switch back to the copy that the first one retired.
absl::Status CopyPlanner::Adopt() {
  if (request_.all) return AdoptAll();
  if (copies_.empty()) return Current().status();
  if (name_.empty() && request_.new_name.empty())
    return Refusal(ErrorCode::kValidationFailed,
                   "has no name; give it one with --name");
  if (!name_.empty() && !request_.new_name.empty() &&
      name_ != request_.new_name)
    return Refusal(ErrorCode::kValidationFailed,
                   "already has a name, which cannot change");
  Volumes candidates = copies_;
  std::erase_if(candidates, [this](const Volume* one) {
    if (by_id_ || IsCurrent(*one)) return IsCurrent(*one);
    if (one->state() == VOLUME_STATE_FOUND && one->data_unix_ms() == 0 &&
        !IsLost(one))
      return false;
    return one->state() == VOLUME_STATE_INCOMING ||
           one->state() == VOLUME_STATE_DELETED ||
           !IsLost(ReplacedBy(tables_, *one));
  });
  if (!candidates.empty()) {
    const auto copy = Newest(candidates);
    return copy.ok() ? AddAdoption(RetiredWith(**copy)) : copy.status();
  }
  if (absl::c_all_of(CopiesIn(VOLUME_STATE_CURRENT),
                     [this](const Volume* one) { return IsLost(one); }))
    return Refusal(ErrorCode::kNotFound,
                   "has no copy to adopt; `jaco volume status ", name_,
                   "` shows its copies and backups");
  plan_.notes.push_back(absl::StrCat(
      "Volume \"", name_,
      "\" is already in use. To use another copy, give that copy's ID."));
  return absl::OkStatus();
}

absl::Status CopyPlanner::AdoptAll() {
  // Only a named volume is unique in its namespace.
  std::map<std::pair<std::string, std::string>, Volumes> found;
  for (const auto& [id, copy] : tables_.volumes()) {
    if (copy.state() != VOLUME_STATE_FOUND || !IsInScope(copy) ||
        SkipsForeign(copy))
      continue;
    if (copy.name().empty() || !IsLost(ReplacedBy(tables_, copy))) {
      plan_.notes.push_back(absl::StrCat(
          "Skipped copy ", id.substr(0, 8), " on node ",
          HostNameOf(tables_, copy.host_id()), ", because ",
          copy.name().empty() ? "it has no name"
                              : "volume \"" + copy.name() + "\" is in use",
          "."));
      continue;
    }
    found[{copy.name(),
           copy.implicit() && !copy.per_node() ? "" : OriginOf(copy)}]
        .push_back(&copy);
  }
  for (const auto& [key, copies] : found) {
    const auto copy = Newest(copies);
    const absl::Status status =
        copy.ok() ? AddAdoption({*copy}) : copy.status();
    if (!status.ok()) plan_.errors.push_back(status);
  }
  if (found.empty())
    plan_.notes.push_back(absl::StrCat("Namespace ", request_.name_space,
                                       " has no found data to adopt."));
  return absl::OkStatus();
}

absl::Status CopyPlanner::Undelete() {
  Volumes deleted = CopiesIn(VOLUME_STATE_DELETED);
  std::erase_if(deleted, [this](const Volume* one) {
    return !by_id_ &&
           (!CopiesOf(tables_, *one, VOLUME_STATE_CURRENT).empty() ||
            (one->data_unix_ms() != 0 && ReplacedBy(tables_, *one) != nullptr));
  });
  if (!deleted.empty())
    return AddAdoption({std::ranges::max(deleted, {}, DeletionOrderOf)});
  if (CopiesIn(VOLUME_STATE_CURRENT).empty()) {
    return Refusal(ErrorCode::kNotFound,
                   "has no deleted copy; `jaco volume backups ", name_,
                   "` lists its backups");
  }
  plan_.notes.push_back(absl::StrCat("Volume \"", name_, "\" is not deleted."));
  return absl::OkStatus();
}

}  // namespace jaco::jobs::http
