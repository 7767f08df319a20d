#include "jaco/sim/cluster/api/variables/variable_history.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

void VariableHistory::OnVersion(const std::string& path, uint64_t index,
                                bool exists) {
  versions_[path][index] = exists;
  indexes_.insert(index);
}

void VariableHistory::OnLock(const std::string& before,
                             const std::string& after, Instant now) {
  if (before.empty() || before == after) return;
  locks_[before].ended = now;
  CheckLock(before);
}

uint64_t VariableHistory::Floor(const std::string& path) const {
  const auto it = floors_.find(path);
  return it == floors_.end() ? 0 : it->second;
}

void VariableHistory::OnWritten(const std::string& path, uint64_t index,
                                std::optional<uint64_t> if_index) {
  const std::map<uint64_t, bool>& versions = versions_[path];
  const auto it = versions.find(index);
  if (it == versions.end()) {
    return findings_.Report(
        "variable_history",
        absl::StrCat(path, " was reported as written at index ", index,
                     ", but the log has no such write"));
  }
  const uint64_t before = it == versions.begin() || !std::prev(it)->second
                              ? 0
                              : std::prev(it)->first;
  if (if_index.value_or(before) != before) {
    findings_.Report(
        "variable_history",
        absl::StrCat(path, " was written at ", index,
                     " on the condition that its index was ",
                     if_index.value_or(0), ", but its index was ", before));
  }
  floors_[path] = std::max(floors_[path], index);
}

void VariableHistory::OnRead(const std::string& path, uint64_t floor,
                             uint64_t index) {
  const std::map<uint64_t, bool>& versions = versions_[path];
  const bool was_so =
      index != 0
          ? index >= floor && versions.contains(index) && versions.at(index)
          : floor == 0 ||
                std::any_of(versions.lower_bound(floor), versions.end(),
                            [](const auto& one) { return !one.second; });
  if (!was_so) {
    findings_.Report("variable_history",
                     absl::StrCat(path, " was read as of ", index,
                                  " after it was seen as of ", floor));
  }
  floors_[path] = std::max(floors_[path], index);
}

void VariableHistory::OnValue(uint64_t index, const std::string& value) {
  const std::string& known = values_.try_emplace(index, value).first->second;
  if (known == value) return;
  findings_.Report("variable_history",
                   absl::StrCat("the value of index ", index, " is ", known,
                                " and ", value));
}

void VariableHistory::OnHeld(const std::string& lock_id, Instant until) {
  Lock& lock = locks_[lock_id];
  lock.until = std::max(lock.until, until);
  CheckLock(lock_id);
}

void VariableHistory::CheckLock(const std::string& id) {
  const Lock& lock = locks_[id];
  if (lock.released || lock.ended >= lock.until) return;
  findings_.Report("variable_lock",
                   absl::StrCat("lock ", id, " ended ",
                                (lock.until - lock.ended).milliseconds(),
                                " ms before the time promised to its holder"));
}

void VariableHistory::OnEvents(uint64_t after, uint64_t until,
                               const std::set<uint64_t>& indexes) {
  if (after >= until ||
      std::equal(indexes_.upper_bound(after), indexes_.upper_bound(until),
                 indexes.begin(), indexes.end())) {
    return;
  }
  findings_.Report(
      "event_history",
      absl::StrCat("a server has ", indexes.size(),
                   " changes of variables from ", after + 1, " to ", until,
                   ", which differ from those in the log"));
}

}  // namespace jaco::sim
