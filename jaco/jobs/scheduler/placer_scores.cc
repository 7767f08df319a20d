// Records why the placer chose a node. Nothing here affects the choice.

#include <algorithm>
#include <tuple>
#include <vector>

#include "jaco/jobs/scheduler/placer.h"

namespace jaco::jobs {
namespace {

// Every allocation stores its scores, so only few other nodes are included.
constexpr size_t kRunnersUpMax = 2;

}  // namespace

std::vector<const HostIndex*> Placer::RunnersUp(const HostIndex& chosen) const {
  std::vector<std::tuple<int64_t, Crowding, Candidate>> ranked;
  for (const auto& [profile, among] : candidates_) {
    if (!preferences_.Forbids(profile).empty()) continue;
    const int64_t score = preferences_.Score(profile);
    size_t seen = 0;
    for (const Candidate& one : among) {
      if (one.second.index == &chosen) continue;
      ranked.emplace_back(-score, CrowdingOf(profile.zone, one.first), one);
      if (++seen == kRunnersUpMax) break;
    }
  }
  const auto end =
      ranked.begin() + std::min<int64_t>(std::ssize(ranked), kRunnersUpMax);
  std::partial_sort(ranked.begin(), end, ranked.end());
  std::vector<const HostIndex*> hosts;
  for (auto it = ranked.begin(); it != end; ++it)
    hosts.push_back(std::get<Candidate>(*it).second.index);
  return hosts;
}

void Placer::RecordScores(Choice& choice) {
  PlacementScores& scores = choice.scores;
  scores.set_hosts(
      static_cast<uint32_t>(round_.tables().index().by_load.size()));
  scores.set_evaluated(std::max(evaluated_, 1U));
  scores.set_binpack(packs_);
  const auto add = [&](const HostIndex& host) {
    const Preferences::Profile profile = preferences_.ProfileOf(*host.host);
    PlacementScores::Node& node = *scores.add_nodes();
    if (&host != choice.host) node.set_host_id(host.host->id());
    node.set_affinity(profile.affinity);
    node.set_spread(preferences_.Score(profile) - profile.affinity);
    node.set_siblings(
        static_cast<uint32_t>(std::max(CountOn(OfGroup(), host), 0)));
    node.set_load(static_cast<uint32_t>(round_.RankOf(host).load));
  };
  add(*choice.host);
  for (const HostIndex* other : RunnersUp(*choice.host)) add(*other);
}

}  // namespace jaco::jobs
