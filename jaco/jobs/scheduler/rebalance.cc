// The placer's search for allocations that would be better off elsewhere.

#include <algorithm>
#include <tuple>

#include "jaco/jobs/limits.h"
#include "jaco/jobs/scheduler/placer.h"

namespace jaco::jobs {
namespace {

// The search ends when so many hosts were tried in vain, the worst first.
constexpr size_t kSourcesMax = 32;
// A move for load alone leaves its target this much, in millionths, below where
// its source was.
constexpr int64_t kLoadMargin = 100'000;

}  // namespace

std::vector<std::pair<GroupIndex::Entry, Placer::Choice>> Placer::Rebalance(
    const std::vector<GroupIndex::Entry>& live, uint32_t count) {
  for (const GroupIndex::Entry& entry : live) {
    for (const Reschedule& event : entry.allocation->reschedules()) {
      shunned_.insert(event.previous_host_id());
    }
  }
  while (!preferences_.empty() && LookAtNextHost()) {
  }
  // The keys are the score, the group's allocations, the load, and the place.
  std::set<std::tuple<int64_t, int, int64_t, size_t>> worst_first;
  for (size_t i = 0; i < live.size(); ++i) {
    const HostIndex& host = *live[i].host;
    worst_first.emplace(preferences_.Score(preferences_.ProfileOf(*host.host)),
                        -CountOn(OfGroup(), host), -round_.RankOf(host).load,
                        i);
  }
  std::vector<std::pair<GroupIndex::Entry, Choice>> moves;
  std::set<uint64_t> settled;  // hosts, by their create_index
  for (const auto& key : worst_first) {
    if (moves.size() == count || settled.size() == kSourcesMax) break;
    const GroupIndex::Entry& entry = live[std::get<size_t>(key)];
    // A name that can remember no further host on which it has failed stays.
    if (settled.contains(entry.host->host->create_index()) ||
        entry.allocation->reschedules_size() >= kReschedulesKept) {
      continue;
    }
    if (std::optional<Choice> choice = TryMove(entry)) {
      moves.emplace_back(entry, *std::move(choice));
    } else {
      settled.insert(entry.host->host->create_index());
    }
  }
  return moves;
}

// Scores decide first, then the spread of the group, then load. No later one
// undoes what an earlier one has gained.
std::optional<Placer::Choice> Placer::TryMove(const GroupIndex::Entry& entry) {
  const HostIndex& source = *entry.host;
  const bool left = Leave(*entry.allocation);
  const int64_t score =
      preferences_.Score(preferences_.ProfileOf(*source.host));
  std::optional<Pick> pick = FindBest(&source);
  bool better = pick.has_value() && pick->score > score;
  if (pick.has_value() && pick->score == score && !packs_) {
    const HostIndex& target = *pick->choice.host;
    const int surplus = CountOn(OfGroup(), source) - CountOn(OfGroup(), target);
    better = surplus > 1 || (surplus == 1 && Relieves(source, target));
  }
  if (!better) {
    if (left) Return(*entry.allocation);
    return std::nullopt;
  }
  --OfGroup()[&source];
  round_.Dismiss(*entry.allocation);
  return Take(*std::move(pick));
}

// The load of a host says little while something is leaving it.
bool Placer::Relieves(const HostIndex& source, const HostIndex& target) const {
  for (const auto& [serial, allocation] : source.unfinished) {
    if (round_.IsLeaving(*allocation)) return false;
  }
  Usage relieved = source.used;
  relieved.Add(resources_, -1);
  Usage burdened = target.used;
  burdened.Add(resources_);
  if (const Promised* promised = round_.PromisedOf(target))
    burdened.Add(promised->usage);
  const int64_t load = RankOf(source, source.used).load;
  return RankOf(source, relieved).load < load &&
         RankOf(target, burdened).load + kLoadMargin <= load;
}

}  // namespace jaco::jobs
