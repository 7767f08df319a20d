#include "jaco/sim/cluster/world/checkers/active_configuration.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/describe.h"

namespace jaco::sim {
namespace {

void ReportMembers(const NodeView& view, absl::string_view what,
                   Findings& findings) {
  findings.Report("members_in_force",
                  absl::StrCat("node ", view.node, ": ", what));
}

bool IsConfiguration(const raft::Log& log, raft::LogIndex index) {
  return log.At(index)->kind == raft::EntryKind::kConfiguration;
}

}  // namespace

void ActiveConfiguration::OnCommitted(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kConfiguration) return;
  committed_.emplace_back(entry.id.index,
                          raft::DecodeConfiguration(entry.data).value());
}

const raft::Configuration* ActiveConfiguration::CommittedAt(
    raft::LogIndex index) const {
  const auto after =
      std::find_if(committed_.rbegin(), committed_.rend(),
                   [index](const auto& at) { return at.first <= index; });
  return after == committed_.rend() ? nullptr : &after->second;
}

void ActiveConfiguration::Check(const NodeView& view, Findings& findings) {
  const raft::LogIndex at = view.at.configuration_index;
  Seen& seen = seen_[view.node];
  if (view.fresh) {
    seen = {};
    led_[view.node] = {};
  }
  const Seen now{view.log->start().index,
                 view.at.last,
                 {view.log->TermAt(at).value_or(raft::Term()), at}};
  if (now.start != seen.start) CheckStart(view, findings);
  if (now.last != seen.last || now.configuration != seen.configuration) {
    CheckLatest(view, seen, findings);
  }
  if (view.at.role == raft::Role::kLeader) CheckSessions(view, findings);
  seen = now;
}

void ActiveConfiguration::CheckStart(const NodeView& view,
                                     Findings& findings) const {
  const raft::LogIndex start = view.log->start().index;
  const raft::Configuration* committed = CommittedAt(start);
  if (committed == nullptr || *committed == *view.at.first_configuration) {
    return;
  }
  ReportMembers(
      view,
      absl::StrCat("its log starts after index ", start.value(), " with (",
                   raft::Describe(*view.at.first_configuration),
                   "), but at that index (", raft::Describe(*committed),
                   ") was committed"),
      findings);
}

void ActiveConfiguration::CheckLatest(const NodeView& view, const Seen& seen,
                                      Findings& findings) const {
  const raft::Log& log = *view.log;
  const raft::LogIndex at = view.at.configuration_index;
  if (at > view.at.last.index ||
      (at > log.start().index && !IsConfiguration(log, at))) {
    return ReportMembers(
        view,
        absl::StrCat("the active configuration is from entry ", at.value(),
                     ", which is not a configuration entry"),
        findings);
  }
  // Skip entries that were already checked, if they are still in the log.
  raft::LogIndex from = std::max(at, log.start().index);
  if (log.Contains(seen.last)) from = std::max(from, seen.last.index);
  for (raft::LogIndex i = from.Next(); i <= view.at.last.index; ++i) {
    if (!IsConfiguration(log, i)) continue;
    return ReportMembers(
        view,
        absl::StrCat("the active configuration is from entry ", at.value(),
                     ", though entry ", i.value(), " has a newer one"),
        findings);
  }
  // Skip decoding a configuration entry that was already checked.
  if (at <= log.start().index || seen.configuration == log.At(at)->id) return;
  const auto said = raft::DecodeConfiguration(log.At(at)->data);
  if (said.ok() && *said == *view.configuration) return;
  ReportMembers(view,
                absl::StrCat("the active configuration is (",
                             raft::Describe(*view.configuration),
                             "), not that of entry ", at.value()),
                findings);
}

// Checks that the leader starts a new session for each server that joins or
// rejoins, discarding what it knew about that server.
void ActiveConfiguration::CheckSessions(const NodeView& view,
                                        Findings& findings) {
  Led& led = led_[view.node];
  const raft::LogIndex now = view.at.configuration_index;
  if (led.term == view.at.hard_state.term && led.since == now) return;
  if (led.term == view.at.hard_state.term) {
    for (const raft::Progress& peer : *view.at.peers) {
      if (peer.departing || led.members.Contains(peer.id)) continue;
      if (peer.session > led.since) continue;
      ReportMembers(
          view,
          absl::StrCat("server ", peer.id.value(), " is a member since ",
                       now.value(), ", but its leader counts from ",
                       peer.session.value(), " on"),
          findings);
    }
  }
  led = {view.at.hard_state.term, now, *view.configuration};
}

}  // namespace jaco::sim
