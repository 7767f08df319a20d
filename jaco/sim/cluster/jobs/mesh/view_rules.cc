#include "jaco/sim/cluster/jobs/mesh/view_rules.h"

#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

void ViewRules::OnEntry(const jobs::JobTables& tables, Instant now) {
  for (const auto& [id, host] : tables.hosts()) nodes_.try_emplace(id);
  for (auto& [id, node] : nodes_) {
    const jobs::Host* host = tables.FindHost(id);
    ViewLines next = host == nullptr ? ViewLines() : PredictView(tables, *host);
    if (next == node.current) continue;
    node.right_until[std::exchange(node.current, std::move(next))] = now;
  }
}

void ViewRules::OnAnswered(const std::string& host_id, const ViewLines& view,
                           Instant sent, Instant now) {
  Node& node = nodes_[host_id];
  node.polls[now] = sent;
  const auto unapplied = node.polls.upper_bound(now - kApplyTime);
  if (unapplied == node.polls.begin() || view == node.current) return;
  const auto past = node.right_until.find(view);
  const bool was_right = past != node.right_until.end();
  if (was_right && past->second >= std::prev(unapplied)->second) return;
  findings_.Report("mesh_view",
                   absl::StrCat(Mismatch(host_id, view),
                                was_right ? "; the view is out of date"
                                          : "; the view was never right"));
}

std::string ViewRules::Mismatch(const std::string& host_id,
                                const ViewLines& view) {
  const ViewLines& wanted = nodes_[host_id].current;
  if (view == wanted) return "";
  std::string text = absl::StrCat("the view of node ", host_id, " differs");
  for (const std::string& line : view) {
    if (!wanted.contains(line)) absl::StrAppend(&text, ", has \"", line, "\"");
  }
  for (const std::string& line : wanted) {
    if (!view.contains(line)) absl::StrAppend(&text, ", lacks \"", line, "\"");
  }
  return text;
}

}  // namespace jaco::sim
