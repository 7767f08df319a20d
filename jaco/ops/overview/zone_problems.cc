#include "jaco/ops/overview/zone_problems.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jaco::server {
namespace {

// The servers that one quorum is drawn from, as they would be without a zone.
struct ZoneQuorum {
  void Count(const MemberView& member, const std::string& lost_zone) {
    const bool is_repairing = member.vitals && !member.vitals->repair.empty();
    const bool is_up =
        member.health ? member.health->alive : !member.node.down_for;
    ++all;
    if (member.node.zone == lost_zone) return;
    ++outside;
    if (is_up && !is_repairing) ++running;
  }
  int needed() const { return all / 2 + 1; }

  const char* noun;
  int all = 0;
  int outside = 0;
  int running = 0;  // Of those outside the zone.
};

std::string ZoneAdvice(const ZoneQuorum& quorum, bool of_members,
                       size_t voting_zones) {
  if (quorum.outside >= quorum.needed()) {
    return "bring back the servers that are down";
  }
  if (of_members) {
    return "member_quorum is set: keep fewer than half of the members in each "
           "zone";
  }
  return voting_zones < 3
             ? "run servers that may vote in at least three zones"
             : "autopilot spreads the voters once each zone has a healthy "
               "server; see `jaco operator autopilot health`";
}

std::optional<Problem> ZoneLossProblem(const ClusterView& view,
                                       const std::string& zone,
                                       size_t voting_zones) {
  ZoneQuorum voters{.noun = "voters"};
  ZoneQuorum members{.noun = "members"};
  for (const MemberView& member : view.members) {
    if (member.voter) voters.Count(member, zone);
    if (member.voter || (!member.learner && member.node.status != "JOINING")) {
      members.Count(member, zone);
    }
  }
  const bool of_members =
      view.member_quorum && voters.running >= voters.needed();
  const ZoneQuorum& quorum = of_members ? members : voters;
  if (quorum.running >= quorum.needed()) return std::nullopt;
  return Problem{
      Problem::Severity::kWarning, "zone_loss",
      absl::StrCat("the cluster does not survive the loss of zone ", zone, ": ",
                   quorum.running, " of ", quorum.all, " ", quorum.noun,
                   " would be running, and a quorum needs ", quorum.needed()),
      ZoneAdvice(quorum, of_members, voting_zones)};
}

void AddVotingNonvoters(const ClusterView& view,
                        std::vector<Problem>& problems) {
  for (const MemberView& member : view.members) {
    if (!member.voter || !member.node.non_voter) continue;
    problems.push_back(
        {Problem::Severity::kWarning, "nonvoter_votes",
         member.node.hostname + " has non_voting_server set, but still votes",
         "wait for autopilot; if no other server may vote, add one or remove "
         "the setting"});
  }
}

}  // namespace

void AddZoneProblems(const ClusterView& view, std::vector<Problem>& problems) {
  AddVotingNonvoters(view, problems);
  std::set<std::string> zones, voting_zones;
  std::vector<std::string> unzoned, survived;
  for (const MemberView& member : view.members) {
    const NodeStatus& node = member.node;
    const bool may_vote = member.voter || !node.non_voter;
    if (!node.zone.empty()) {
      zones.insert(node.zone);
      if (may_vote) voting_zones.insert(node.zone);
    } else if (may_vote) {
      unzoned.push_back(node.hostname);
    }
  }
  for (const std::string& zone : zones) {
    std::optional<Problem> loss =
        ZoneLossProblem(view, zone, voting_zones.size());
    if (!loss.has_value()) {
      survived.push_back(zone);
      continue;
    }
    // Like a single voter, a single zone promises nothing.
    if (zones.size() == 1) loss->severity = Problem::Severity::kNote;
    problems.push_back(*loss);
  }
  // A server without a zone may be in any of them, so nothing can be promised.
  if (!zones.empty() && !unzoned.empty()) {
    problems.push_back(
        {Problem::Severity::kWarning, "zone_missing",
         "the loss of a zone may stop the cluster, because these servers have "
         "no zone: " +
             absl::StrJoin(unzoned, ", "),
         "set redundancy_zone on them and restart them"});
  } else if (!survived.empty()) {
    problems.push_back({Problem::Severity::kNote, "zones",
                        "the cluster survives the loss of any one of these "
                        "zones: " +
                            absl::StrJoin(survived, ", "),
                        ""});
  }
}

std::optional<Problem> PendingZoneProblem(const std::string& name,
                                          const std::string& zone,
                                          bool non_voter) {
  std::vector<std::string> settings;
  if (!zone.empty()) settings.push_back("zone " + zone);
  if (non_voter) settings.emplace_back("non_voting_server");
  if (settings.empty()) return std::nullopt;
  return Problem{
      Problem::Severity::kWarning, "zone_pending",
      absl::StrCat("autopilot ignores ", absl::StrJoin(settings, " and "),
                   " of ", name, " until all servers support zones"),
      "`jaco node list` shows which servers to upgrade"};
}

}  // namespace jaco::server
