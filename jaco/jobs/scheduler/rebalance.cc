// The part of `Placer` that finds allocations to move to better nodes.

#include <algorithm>
#include <tuple>

#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/zone.h"
#include "jaco/jobs/scheduler/placer.h"

namespace jaco::jobs {
namespace {

// Source nodes are tried worst first. The search stops after this many have
// yielded no move.
constexpr size_t kSourcesMax = 32;
// A move that only balances load must leave the target's load at least this far
// below the source's previous load, in millionths.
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
  // The live allocations, worst placed first: by lowest node score, then most
  // allocations of the group on the node and in its zone, then highest load.
  // The last element is the index in `live`.
  std::set<std::tuple<int64_t, int, int, int64_t, size_t>> worst_first;
  for (size_t i = 0; i < live.size(); ++i) {
    const HostIndex& host = *live[i].host;
    const auto [shares_zone, on_node, in_zone] =
        CrowdingOf(ZoneOf(host.host), CountOn(OfGroup(), host));
    worst_first.emplace(preferences_.Score(preferences_.ProfileOf(*host.host)),
                        -on_node, -in_zone, -round_.RankOf(host).load, i);
  }
  std::vector<std::pair<GroupIndex::Entry, Choice>> moves;
  // The create_index of each node that yielded no move.
  std::set<uint64_t> settled;
  for (const auto& key : worst_first) {
    if (moves.size() == count || settled.size() == kSourcesMax) break;
    const GroupIndex::Entry& entry = live[std::get<size_t>(key)];
    // Do not move an allocation whose reschedule history is full, because it
    // could not record another node on which it failed.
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

// Moves the allocation if there is a better node. Nodes are compared by score,
// then by the spread of the group, then by load. A move never trades an earlier
// criterion for a later one.
std::optional<Placer::Choice> Placer::TryMove(const GroupIndex::Entry& entry) {
  const HostIndex& source = *entry.host;
  const bool left = Leave(*entry.allocation);
  const int64_t score =
      preferences_.Score(preferences_.ProfileOf(*source.host));
  std::optional<Pick> pick = FindBest(&source);
  bool better = pick.has_value() && pick->score > score;
  if (pick.has_value() && pick->score == score && !packs_) {
    const HostIndex& target = *pick->choice.host;
    const Crowding here =
        CrowdingOf(ZoneOf(source.host), CountOn(OfGroup(), source) - 1);
    const Crowding there =
        CrowdingOf(ZoneOf(target.host), CountOn(OfGroup(), target));
    better = there < here || (there == here && Relieves(source, target));
  }
  if (!better) {
    if (left) Return(*entry.allocation);
    return std::nullopt;
  }
  --OfGroup()[&source];
  round_.Dismiss(*entry.allocation);
  return Take(*std::move(pick));
}

// Returns true if moving one allocation clearly improves the balance of load.
// Returns false while an allocation is leaving `source`, because its load is
// about to change.
bool Placer::Relieves(const HostIndex& source, const HostIndex& target) const {
  for (const auto& [serial, allocation] : source.unfinished) {
    if (round_.IsLeaving(*allocation)) return false;
  }
  Usage relieved = source.used;
  relieved.Add(ResourcesOn(source.host->facts(), resources_), -1);
  Usage burdened = target.used;
  burdened.Add(ResourcesOn(target.host->facts(), resources_));
  if (const Reservation* promised = round_.ReservationOf(target))
    burdened.Add(promised->usage);
  const int64_t load = RankOf(source, source.used).load;
  return RankOf(source, relieved).load < load &&
         RankOf(target, burdened).load + kLoadMargin <= load;
}

}  // namespace jaco::jobs
