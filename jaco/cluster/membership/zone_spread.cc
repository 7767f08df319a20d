#include "jaco/cluster/membership/zone_spread.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace jaco::server {
namespace {

// The most evenly spread set of voters of one size.
class SpreadSet {
 public:
  using Health = PolicyMember::Health;

  // Members that are less healthy than `worst_up` count as failed, and are
  // chosen last.
  SpreadSet(const std::vector<PolicyMember>& pool, raft::NodeId leader,
            size_t size, Health worst_up)
      : leader_(leader), worst_up_(worst_up) {
    std::vector<const PolicyMember*> rest;
    rest.reserve(pool.size());
    for (const PolicyMember& member : pool) rest.push_back(&member);
    while (chosen_.size() < size) {
      const auto best = std::ranges::min_element(
          rest, {}, [this](const PolicyMember* one) { return Cost(*one); });
      chosen_.push_back(*best);
      rest.erase(best);
    }
  }

  bool SurvivesAnyZone() const {
    return std::ranges::all_of(chosen_, [this](const PolicyMember* lost) {
      return IsQuorum([&](const PolicyMember* one) {
        return IsUp(*one) && !ShareZone(*one, *lost);
      });
    });
  }

  std::optional<std::vector<raft::NodeId>> IdsIfLive() const {
    const auto is_live = [](const PolicyMember* one) {
      return one->health <= Health::kLagging;
    };
    if (!IsQuorum(is_live)) return std::nullopt;
    std::vector<raft::NodeId> ids;
    ids.reserve(chosen_.size());
    for (const PolicyMember* one : chosen_) ids.push_back(one->id);
    std::ranges::sort(ids);
    return ids;
  }

 private:
  using Rank = std::tuple<bool, bool, std::ptrdiff_t, bool, Health,
                          const std::string&, raft::NodeId>;

  static bool ShareZone(const PolicyMember& a, const PolicyMember& b) {
    return a.id == b.id || (!a.zone.empty() && a.zone == b.zone);
  }

  bool IsUp(const PolicyMember& member) const {
    return member.id == leader_ || member.health <= worst_up_;
  }

  template <typename Predicate>
  bool IsQuorum(Predicate counts) const {
    return std::ranges::count_if(chosen_, counts) * 2 > std::ssize(chosen_);
  }

  // Present voters win ties, which makes the result stable. Every zone gets a
  // voter before any gets two, so the leader never stands in the way.
  Rank Cost(const PolicyMember& member) const {
    const auto neighbors = std::ranges::count_if(
        chosen_,
        [&](const PolicyMember* one) { return ShareZone(*one, member); });
    return {member.id != leader_,
            !IsUp(member),
            neighbors,
            !member.voter,
            std::max(member.health, Health::kLive),
            member.name,
            member.id};
  }

  const raft::NodeId leader_;
  const Health worst_up_;
  std::vector<const PolicyMember*> chosen_;
};

}  // namespace

std::optional<std::vector<raft::NodeId>> SpreadVoters(
    std::vector<PolicyMember> members, raft::NodeId leader, size_t present) {
  using Health = PolicyMember::Health;
  std::erase_if(members, [](const PolicyMember& member) {
    return !member.voter && member.health != Health::kEligible;
  });
  // A voter keeps its place through a short outage. A smaller set has less to
  // spare, so it relies only on voters that work now.
  const auto of_size = [&](size_t size) {
    return SpreadSet(members, leader, size,
                     size < present ? Health::kLive : Health::kSilent);
  };
  const size_t most = VotersFor(members.size());
  for (size_t size = most; size >= 3; size -= 2) {
    const SpreadSet set = of_size(size);
    if (set.SurvivesAnyZone()) return set.IdsIfLive();
  }
  return of_size(most).IdsIfLive();
}

}  // namespace jaco::server
