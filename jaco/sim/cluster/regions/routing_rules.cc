#include "jaco/sim/cluster/regions/routing_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

bool RoutingRules::Server::HadRemoved(const std::string& key,
                                      Instant before) const {
  const auto found = removed_at.find(key);
  return found != removed_at.end() && found->second < before;
}

void RoutingRules::OnApplied(Knowledge knowledge, Instant now) {
  Server& server = servers_[knowledge.node];
  Cluster& cluster = clusters_[knowledge.cluster];
  if (server.knows.start != knowledge.start) server.removed_at.clear();
  cluster.own_keys.insert(knowledge.key);
  cluster.ever_trusted.insert(knowledge.members.begin(),
                              knowledge.members.end());
  for (const std::string& key : knowledge.removed) {
    server.removed_at.try_emplace(key, now);
    cluster.removed_by_index.try_emplace(key, knowledge.index);
  }
  for (const auto& [key, index] : cluster.removed_by_index) {
    if (index > knowledge.index || knowledge.removed.contains(key)) continue;
    report_("region_removed",
            absl::StrCat("region ", knowledge.region, " had removed the key ",
                         key, " at index ", index, ", but not at index ",
                         knowledge.index));
  }
  server.knows = std::move(knowledge);
}

uint64_t RoutingRules::OnSent(Intent intent, Instant now) {
  const Knowledge& entry = servers_[intent.entry].knows;
  sent_.push_back(
      {std::move(intent), now, entry.start, entry.cluster, entry.key});
  return sent_.size();
}

// Only the first hop is known exactly. A removal counts from the moment at
// which either server has applied it.
void RoutingRules::OnHandled(uint64_t tag, NodeNumber node) {
  const Sent& sent = sent_[tag - 1];
  const Server& from = servers_[sent.intent.entry];
  const Server& to = servers_[node];
  const bool is_first_hop = to.knows.region == sent.intent.region ||
                            from.knows.region == sent.intent.region;
  if (to.knows.cluster == sent.cluster || !is_first_hop ||
      from.knows.start != sent.start) {
    return;
  }
  const auto report = [&](absl::string_view invariant, absl::string_view why) {
    report_(invariant,
            absl::StrCat("server ", node, " of region ", to.knows.region,
                         " serves ", sent.intent.text, ", although ", why));
  };
  // The region may have got a new key since the request arrived.
  const auto was_trusted = [&](const std::string& key) {
    return clusters_[sent.cluster].ever_trusted.contains(key);
  };
  if (std::ranges::none_of(clusters_[to.knows.cluster].own_keys, was_trusted))
    report("wrong_region", "its cluster has never joined that of the sender");
  if (from.HadRemoved(to.knows.key, sent.at))
    report("region_removed", "the sender had removed its region");
  if (to.HadRemoved(to.knows.key, sent.at))
    report("region_removed", "its region had left");
  if (from.knows.key == sent.key && to.HadRemoved(sent.key, sent.at))
    report("region_removed", "it had removed the sender's region");
}

// Any region on the way may refuse a request.
void RoutingRules::OnResponded(uint64_t tag, NodeNumber node, int status) {
  const Intent& intent = sent_[tag - 1].intent;
  const std::string& region = servers_[node].knows.region;
  if (region == intent.acts_in || region == intent.may_act_in ||
      (status >= 400 && status != 404))
    return;
  report_("wrong_region",
          absl::StrCat("server ", node, " of region ", region, " responds to ",
                       intent.text, " with ", status,
                       ", but the request is for region ", intent.acts_in));
}

void RoutingRules::OnJoined(const std::string& token, int cluster) {
  if (token_users_.try_emplace(token, cluster).first->second != cluster)
    report_("region_token", "two clusters have joined with one token");
}

}  // namespace jaco::sim
