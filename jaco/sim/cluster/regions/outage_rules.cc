#include "jaco/sim/cluster/regions/outage_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

void OutageRules::Disturb(NodeNumber node, Instant until) {
  calm_from_[node] = std::max(calm_from_[node], until + kRecoveryTime);
}

void OutageRules::SetContact(NodeNumber from, NodeNumber to, Contact contact,
                             Instant now) {
  if (std::exchange(contacts_[from][to], contact) == contact) return;
  silent_since_[from][to] = now;
  if (contact == Contact::kWorks) silent_since_[from][to].reset();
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
