#include "jaco/sim/cluster/kv/history/watch_history.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {

void WatchHistory::Report(int64_t revision, const std::string& what,
                          Findings& findings,
                          std::vector<Evidence> evidence) const {
  // Add the deliveries that span `revision`, or lie next to it.
  for (size_t i = 0; i < deliveries_.size(); ++i) {
    const auto& [at, first, last] = deliveries_[i];
    const bool is_early = last < revision && i + 1 < deliveries_.size() &&
                          deliveries_[i + 1].last < revision;
    const bool is_late =
        first > revision && i > 0 && deliveries_[i - 1].first > revision;
    if (is_early || is_late) continue;
    evidence.push_back(
        {name_, at, at,
         first == last
             ? absl::StrCat("receives revision ", first)
             : absl::StrCat("receives revisions ", first, " to ", last)});
  }
  findings.Report("watch",
                  absl::StrCat(name_, ", revision ", revision, ": ", what),
                  std::move(evidence));
}

void WatchHistory::OnStart(int64_t revision) {
  if (revision == next_) return;
  next_ = revision;
  compared_ = revision - 1;
  events_.clear();
}

void WatchHistory::OnResponse(const etcdserverpb::WatchResponse& response,
                              Findings& findings, Instant now) {
  if (response.events().empty()) return;
  deliveries_.push_back({now, response.events(0).kv().mod_revision(),
                         response.events().rbegin()->kv().mod_revision()});
  const int64_t first = next_;
  for (const mvccpb::Event& event : response.events()) {
    const int64_t revision = event.kv().mod_revision();
    // The events of one revision must not be split across responses.
    if (revision < first || revision < next_ - 1) {
      Report(revision,
             absl::StrCat("came after ", next_ - 1, ": ",
                          event.ShortDebugString()),
             findings);
    }
    next_ = std::max(next_, revision + 1);
    if (!events_[revision].emplace(event.kv().key(), event).second) {
      Report(revision, absl::StrCat("twice: ", event.ShortDebugString()),
             findings);
    }
  }
}

bool WatchHistory::Concerns(const std::string& key) const {
  if (range_end_.empty()) return key == key_;
  const bool endless = range_end_ == absl::string_view("\0", 1);
  return key >= key_ && (endless || key < range_end_);
}

KeyChanges WatchHistory::Expected(const KeyHistory& history,
                                  int64_t revision) const {
  KeyChanges expected;
  for (const auto& [key, event] : history.ChangesOf(revision)) {
    if (!Concerns(key)) continue;
    const auto place = expected.emplace(key, event).first;
    if (!prev_kv_) place->second.clear_prev_kv();
  }
  return expected;
}

// The client must have all relevant revisions up to the last one that it saw.
bool WatchHistory::HasAll(const KeyHistory& history, Findings& findings) {
  while (compared_ < history.told()) {
    const int64_t revision = compared_ + 1;
    const KeyChanges expected = Expected(history, revision);
    if (!expected.empty() && revision >= next_) return false;
    const auto seen = events_.extract(revision);
    const KeyChanges none;
    const KeyChanges& changes = seen.empty() ? none : seen.mapped();
    if (!SameChanges(changes, expected)) {
      Report(revision,
             absl::StrCat("received",
                          changes.empty() ? " nothing" : TextOf(changes),
                          ", expected",
                          expected.empty() ? " nothing" : TextOf(expected)),
             findings, history.WriteOf(revision));
    }
    compared_ = revision;
  }
  return true;
}

}  // namespace jaco::sim
