#include "jaco/sim/cluster/regions/outage_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

void OutageRules::Disturb(NodeNumber node, Instant until) {
  calm_from_[node] = std::max(calm_from_[node], until + kRecoveryTime);
}

void OutageRules::SetContact(NodeNumber from, NodeNumber to, Contact contact,
                             Instant now) {
  const Contact before = std::exchange(contacts_[from][to], contact);
  if (before == contact) return;
  // When a cut ends, TCP delivers what even a frozen server has sent earlier.
  // If only its output is lost, `from` still gets heartbeats.
  const bool has_improved = (before.is_frozen && !contact.is_frozen) ||
                            (before.loses_input && !contact.loses_input);
  if (has_improved || !before.hears_nothing()) silent_since_[from][to] = now;
  if (contact == Contact()) silent_since_[from][to].reset();
}

void OutageRules::CheckPending(absl::string_view text, NodeNumber entry,
                               const std::vector<NodeNumber>& servers,
                               Instant sent, Instant now) {
  Instant since = sent;
  for (const NodeNumber server : servers)
    since = std::max(since, silent_since_[entry][server].value_or(now));
  if (servers.empty() || now - since <= kFailureTime) return;
  report_("region_timeout",
          absl::StrCat(text,
                       " still waits for a region that has been silent "
                       "for ",
                       (now - since).milliseconds(), " ms"));
}

void OutageRules::OnLocalFailure(absl::string_view text,
                                 const std::vector<NodeNumber>& servers,
                                 Instant sent) {
  const auto was_calm = [&](NodeNumber node) {
    return calm_from_[node] <= sent;
  };
  if (!std::ranges::all_of(servers, was_calm)) return;
  report_("region_isolation",
          absl::StrCat("a region without faults fails ", text));
}

}  // namespace jaco::sim
