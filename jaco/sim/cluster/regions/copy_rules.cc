#include "jaco/sim/cluster/regions/copy_rules.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace jaco::sim {

void CopyRules::OnState(State state, Instant now) {
  Cluster& cluster = clusters_[state.cluster];
  const State& before = cluster.state;
  if (!state.follows && state.region == kAuthorityName) {
    for (const auto& [object, contents] : state.objects)
      written_.try_emplace(contents, written_.size());
  }
  // A cluster that was never federated forgets a revocation in a restore.
  for (const std::string& token : state.revoked) {
    if (before.key.empty() || before.revoked.contains(token)) continue;
    if (state.restore_index != before.restore_index) continue;
    cluster.revoked_at.try_emplace(token, now);
    revoked_.insert(token);
  }
  if (state.is_backup && !before.is_backup) {
    for (const auto& [object, contents] : state.objects)
      cluster.backed_up.insert(object);
  }
  if (state.key != before.key) {
    cluster.key_since = now;
    cluster_by_key_.try_emplace(state.key, state.cluster);
  }
  if (state.follows && !before.key.empty() &&
      state.restore_index == before.restore_index) {
    CheckLosses(cluster, state);
  }
  cluster.state = std::move(state);
  CheckTokens(cluster);
}

bool CopyRules::IsNewer(const std::string& after,
                        const std::string& before) const {
  const auto earlier = written_.find(before);
  const auto later = written_.find(after);
  return earlier != written_.end() &&
         (later == written_.end() || later->second > earlier->second);
}

void CopyRules::CheckLosses(const Cluster& cluster, const State& next) {
  for (const auto& [object, contents] : cluster.state.objects) {
    if (cluster.consents.contains(object)) continue;
    const auto now = next.objects.find(object);
    const bool is_gone = now == next.objects.end();
    // Deleting the authority's object does not cover one of the same name.
    const bool is_copy =
        written_.contains(contents) || absl::StartsWith(object, "token/");
    if (is_gone ? is_copy && deleted_.contains(object)
                : now->second == contents || IsNewer(now->second, contents)) {
      continue;
    }
    report_(
        "copy_lost",
        absl::StrCat("region ", next.region,
                     is_gone ? " has deleted " : " has overwritten ", object,
                     ", which neither a client nor the operator asked for"));
  }
}

void CopyRules::CheckTokens(const Cluster& cluster) {
  const State& state = cluster.state;
  const auto source = cluster_by_key_.find(state.authority_key);
  for (const std::string& token : state.accepted) {
    const auto report = [&](absl::string_view why) {
      report_("token_revived", absl::StrCat("region ", state.region,
                                            " accepts ", token, ", ", why));
    };
    if (cluster.revoked_at.contains(token)) report("which it had revoked");
    if (!state.follows && !cluster.keeps_tokens &&
        cluster.backed_up.contains(token))
      report("which was revoked after its backup");
    if (state.authority_key.empty() || source == cluster_by_key_.end())
      continue;
    const auto& at_source = clusters_[source->second].revoked_at;
    const auto revoked = at_source.find(token);
    if (revoked != at_source.end() && revoked->second < cluster.key_since)
      report("which its authority had revoked before the region joined");
  }
}

void CopyRules::OnAccepted(int cluster, const std::string& token,
                           Instant sent) {
  const Cluster& known = clusters_[cluster];
  const auto revoked = known.revoked_at.find(token);
  if (revoked == known.revoked_at.end() || revoked->second >= sent) return;
  report_("token_revived",
          absl::StrCat("region ", known.state.region, " serves a request with ",
                       token, ", which it had revoked"));
}

}  // namespace jaco::sim
