// Tests ChooseVoters with zones and explicit nonvoters.

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/cluster/membership/voter_policy.h"

namespace jaco::server {
namespace {

using ZoneHealth = PolicyMember::Health;
using ZoneMembers = std::vector<PolicyMember>;

// Sets of members are bit masks, and a member's ID is its position plus one.
uint32_t ChosenSet(const ZoneMembers& members, raft::NodeId leader) {
  uint32_t set = 0;
  for (const raft::NodeId id : ChooseVoters(members, leader))
    set |= 1U << (id.value() - 1);
  return set;
}

template <typename Predicate>
uint32_t SetWhere(const ZoneMembers& members, Predicate holds) {
  uint32_t set = 0;
  for (const PolicyMember& member : members) {
    if (holds(member)) set |= 1U << (member.id.value() - 1);
  }
  return set;
}

uint32_t SetAtLeast(const ZoneMembers& members, ZoneHealth health) {
  return SetWhere(members,
                  [&](const auto& one) { return one.health <= health; });
}

void SetVoters(uint32_t set, ZoneMembers& members) {
  for (size_t i = 0; i < members.size(); ++i)
    members[i].voter = (set >> i & 1) != 0;
}

// Each word is a member's zone, in upper case for a voter. The first member
// leads. A suffix marks it as dead (x), silent (?), not yet eligible (~),
// leaving (!) or an explicit nonvoter (-). Returns the zones in the same way.
std::string Spread(absl::string_view text) {
  ZoneMembers members;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    const char mark = word.size() > 1 ? word[1] : ' ';
    members.push_back({.id = raft::NodeId(members.size() + 1),
                       .name = absl::StrCat("n", members.size()),
                       .voter = absl::ascii_isupper(word[0]),
                       .leaving = mark == '!',
                       .health = mark == 'x'   ? ZoneHealth::kDead
                                 : mark == '?' ? ZoneHealth::kSilent
                                 : mark == '~' ? ZoneHealth::kLive
                                               : ZoneHealth::kEligible,
                       .zone = std::string(1, absl::ascii_tolower(word[0])),
                       .non_voter = mark == '-'});
  }
  SetVoters(ChosenSet(members, raft::NodeId(1)), members);
  std::string result;
  for (const PolicyMember& one : members)
    result += one.voter ? absl::AsciiStrToUpper(one.zone) : one.zone;
  return result;
}

TEST(ZoneSpreadTest, SpreadsVoters) {
  EXPECT_EQ(Spread("A a b c"), "AaBC");
  EXPECT_EQ(Spread("A A B c"), "AaBC");
  EXPECT_EQ(Spread("A A A B B c"), "AAaBBC");
  EXPECT_EQ(Spread("A a a b b b c c c"), "AAABBbCCc");
}

TEST(ZoneSpreadTest, UsesFewerVotersOnlyToSurviveAZone) {
  EXPECT_EQ(Spread("A A A B C"), "AaaBC");
  EXPECT_EQ(Spread("A A A A B"), "AAAAB");
  EXPECT_EQ(Spread("A A A"), "AAA");
}

TEST(ZoneSpreadTest, AShortOutageMovesNothing) {
  EXPECT_EQ(Spread("A a a B? C"), "AaaBC");
  EXPECT_EQ(Spread("A B? b C"), "ABbC");
  EXPECT_EQ(Spread("A A A B? C"), "AAABC");
}

TEST(ZoneSpreadTest, FollowsAZoneThatFailsAndReturns) {
  EXPECT_EQ(Spread("A a a Bx C"), "AAABC");
  EXPECT_EQ(Spread("A a Bx C"), "AAbC");
  EXPECT_EQ(Spread("A A a b~ C"), "AAabC");
  EXPECT_EQ(Spread("A A a b C"), "AaaBC");
  EXPECT_EQ(Spread("A A Bx Bx C c"), "AABbCC");
}

TEST(ZoneSpreadTest, ExplicitNonvotersDoNotVoteOrCount) {
  EXPECT_EQ(Spread("A b c-"), "Abc");
  EXPECT_EQ(Spread("A B C- a"), "ABcA");
  EXPECT_EQ(Spread("A B Cx c-"), "ABCc");
  EXPECT_EQ(Spread("A- B C"), "ABC");
  EXPECT_EQ(Spread("A- B- C-"), "Abc");
}

// Returns true if the voters in `up` are a quorum without any one zone.
bool SurvivesEachZone(const ZoneMembers& members, uint32_t voters,
                      uint32_t up) {
  return std::ranges::all_of(members, [&](const PolicyMember& lost) {
    const uint32_t zone = SetWhere(members, [&](const PolicyMember& one) {
      return one.id == lost.id || (!one.zone.empty() && one.zone == lost.zone);
    });
    return 2 * std::popcount(voters & up & ~zone) > std::popcount(voters);
  });
}

// Returns the size of the largest set that survives each zone, or 0.
int OracleSize(const ZoneMembers& members, uint32_t pool, uint32_t up) {
  int best = 0;
  for (uint32_t set = pool; set != 0; set = (set - 1) & pool) {
    const int size = std::popcount(set);
    if (size % 2 == 1 && size <= 7 && size > best &&
        SurvivesEachZone(members, set, up))
      best = size;
  }
  return best;
}

ZoneMembers DrawZoneMembers(Prng& prng) {
  ZoneMembers members(prng.Between(1, 9));
  const uint64_t zones = prng.Between(1, 5);
  const uint64_t ill = prng.Below(3);
  for (size_t i = 0; i < members.size(); ++i) {
    PolicyMember& one = members[i];
    one.id = raft::NodeId(i + 1);
    one.name = absl::StrCat("n", prng.Below(100));
    one.voter = i == 0 || prng.Chance(2, 3);
    if (i == 0 || !prng.Chance(1, 10))
      one.zone = absl::StrCat(prng.Below(zones));
    if (i == 0) continue;
    one.non_voter = prng.Chance(1, 10);
    one.leaving = prng.Chance(1, 20);
    if (prng.Chance(ill, 5))
      one.health = static_cast<ZoneHealth>(prng.Between(1, 4));
  }
  return members;
}

void ExpectStable(ZoneMembers members, uint32_t chosen) {
  SetVoters(chosen, members);
  for (const PolicyMember& leader : members) {
    if (leader.voter && leader.health <= ZoneHealth::kLive) {
      EXPECT_EQ(ChosenSet(members, leader.id), chosen) << leader.id.value();
    }
  }
  // A new leader cannot promote anybody at first.
  for (PolicyMember& one : members)
    one.health = std::max(one.health, ZoneHealth::kLive);
  std::ranges::reverse(members);
  EXPECT_EQ(ChosenSet(members, raft::NodeId(1)), chosen);
}

// Returns true if some set of voters survives each zone.
bool ExpectBestChoice(const ZoneMembers& members) {
  const uint32_t present =
      SetWhere(members, [](auto& one) { return one.voter; });
  const uint32_t live = SetAtLeast(members, ZoneHealth::kLagging);
  const uint32_t pool = SetWhere(members, [](const PolicyMember& one) {
    return !one.non_voter && !one.leaving &&
           (one.voter || one.health == ZoneHealth::kEligible);
  });
  const uint32_t chosen = ChosenSet(members, raft::NodeId(1));
  const int size = std::popcount(chosen);
  EXPECT_GT(2 * std::popcount(chosen & live), size);
  EXPECT_EQ(chosen & 1, 1U);
  // Without a live quorum of the others, voters that should go have to stay.
  if (chosen == present &&
      2 * std::popcount(pool & live) <= std::popcount(pool))
    return false;
  EXPECT_EQ(chosen & ~pool, 0U);
  EXPECT_TRUE(size % 2 == 1 && size <= 7) << size;
  EXPECT_LE(std::popcount(chosen & ~live), std::popcount(present & ~live));
  ExpectStable(members, chosen);
  const int best =
      OracleSize(members, pool, SetAtLeast(members, ZoneHealth::kLive));
  if (best == 0) return false;
  EXPECT_GE(size, best);
  EXPECT_TRUE(SurvivesEachZone(members, chosen,
                               SetAtLeast(members, ZoneHealth::kSilent)));
  return true;
}

TEST(ZoneSpreadTest, SurvivesAnyZoneWheneverTheMembersAllowIt) {
  int survivable = 0;
  for (uint64_t seed = 1; seed <= 4000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Prng prng(seed);
    const ZoneMembers members = DrawZoneMembers(prng);
    const uint32_t voters =
        SetWhere(members, [](auto& one) { return one.voter; });
    const uint32_t live = SetAtLeast(members, ZoneHealth::kLagging);
    // Otherwise there is no leader to ask.
    if (2 * std::popcount(voters & live) <= std::popcount(voters)) continue;
    if (ExpectBestChoice(members)) ++survivable;
  }
  EXPECT_GT(survivable, 500);
}

}  // namespace
}  // namespace jaco::server
