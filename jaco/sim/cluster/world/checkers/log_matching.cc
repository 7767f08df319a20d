#include "jaco/sim/cluster/world/checkers/log_matching.h"

#include <cstdint>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

void LogMatching::Check(const NodeView& view, Findings& findings) {
  std::vector<raft::EntryPtr>& mirror = mirrors_[view.node];
  const uint64_t start = view.log->start().index.value();
  const uint64_t last = view.log->last().index.value();
  mirror.resize(last);
  for (uint64_t i = start; i > 0 && mirror[i - 1] != nullptr; --i) {
    mirror[i - 1] = nullptr;
  }
  // A log changes at its end: whatever stands before an entry that is still the
  // same object has not been touched.
  for (uint64_t i = last; i > start; --i) {
    const raft::EntryPtr& entry = view.log->At(raft::LogIndex(i));
    if (mirror[i - 1] == entry) break;
    mirror[i - 1] = entry;
    CheckEntry(view, entry, findings);
  }
}

void LogMatching::CheckEntry(const NodeView& view, const raft::EntryPtr& entry,
                             Findings& findings) {
  const uint64_t index = entry->id.index.value();
  if (known_.size() <= index) known_.resize(index + 1);
  const raft::Term previous = *view.log->TermAt(entry->id.index.Previous());
  for (const Known& known : known_[index]) {
    if (known.entry->id != entry->id) continue;
    if (known.previous != previous || *known.entry != *entry) {
      findings.Report(
          "log_matching",
          absl::StrCat("node ", view.node, ": entry ", entry->id.term.value(),
                       "/", index, " after one of term ", previous.value(),
                       " is not the entry of that id seen before, after term ",
                       known.previous.value()));
    }
    return;
  }
  known_[index].push_back({entry, previous});
}

}  // namespace jaco::sim
