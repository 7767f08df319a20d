#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/ops/overview/overview.h"
#include "jaco/ops/overview/zone_problems.h"
#include "jaco/server/permissions.h"

namespace jaco::server {
namespace {

using Severity = Problem::Severity;
using Problems = std::vector<Problem>;

constexpr double kNearlyFull = 0.8;
constexpr absl::Duration kClockErrorMax = absl::Seconds(2);
constexpr absl::Duration kBehindMax = absl::Seconds(10);
// A live import sends a heartbeat every 5 s while it reaches its source.
constexpr absl::Duration kImportIdleMax = absl::Seconds(30);

std::string Roughly(absl::Duration time) {
  return absl::FormatDuration(absl::Trunc(time, absl::Seconds(1)));
}

// Joins `names`, abbreviating a long list to its first few entries.
std::string Some(const std::vector<std::string>& names) {
  constexpr size_t kNamed = 5;
  if (names.size() <= kNamed) return absl::StrJoin(names, ", ");
  return absl::StrCat(
      absl::StrJoin(names.begin(), names.begin() + kNamed, ", "), " and ",
      names.size() - kNamed, " more");
}

void AddLifecycle(const StatusResponse& status, Problems& problems) {
  const std::string& name = status.node_name;
  if (status.lifecycle == Lifecycle::kRemoved) {
    problems.push_back({Severity::kBroken, "removed",
                        name + " was removed from its cluster",
                        "join it again: run `jaco node issue-join-token` on a "
                        "member, then `jaco node join` here"});
  } else if (!status.bootstrap.empty() || !status.joining.empty()) {
    problems.push_back({Severity::kBroken, "forming",
                        absl::StrCat(name, " is not in its cluster yet: ",
                                     status.bootstrap, status.joining),
                        ""});
  } else if (status.lifecycle == Lifecycle::kUninitialized) {
    problems.push_back({Severity::kBroken, "uninitialized",
                        name + " belongs to no cluster",
                        "run `jaco cluster init` or `jaco node join`"});
  } else if (status.lifecycle != Lifecycle::kMember) {
    problems.push_back(
        {Severity::kBroken, "not_serving",
         absl::StrCat(name, " is ", LifecycleName(status.lifecycle)),
         "run `jaco monitor` to see its log"});
  } else if (status.leader.empty()) {
    problems.push_back(
        {Severity::kBroken, "no_leader",
         status.leaderless.empty() ? "there is no leader" : status.leaderless,
         "start the voters that are down; if they are permanently lost, see "
         "the runbook: \"Recover from a lost quorum\""});
  }
  for (const std::string& conflict : status.conflicts) {
    problems.push_back({Severity::kBroken, "conflict", conflict,
                        "stop the server whose data directory is a clone"});
  }
  if (!status.authority_end.empty()) {
    problems.push_back({Severity::kWarning, "authority",
                        "the certificate authority " + status.authority_end,
                        ""});
  }
  if (!status.certificate.empty()) {
    problems.push_back(
        {Severity::kBroken, "certificate",
         absl::StrCat("the certificate of ", name, " ", status.certificate),
         ""});
  }
}

void AddVitals(const std::string& name, const ServerStats& vitals,
               absl::Time now, Problems& problems) {
  for (auto problem :
       {DiskProblem(name, vitals.disk_bytes, vitals.disk_free_bytes),
        CertificateProblem(name, vitals.certificate_end, now)}) {
    if (problem) problems.push_back(*std::move(problem));
  }
  problems.insert(problems.end(), vitals.problems.begin(),
                  vitals.problems.end());
  if (absl::AbsDuration(vitals.clock_ahead) - vitals.round_trip / 2 >
      kClockErrorMax) {
    problems.push_back(
        {Severity::kWarning, "clock",
         absl::StrCat("the clock of ", name, " is ",
                      Roughly(absl::AbsDuration(vitals.clock_ahead)),
                      vitals.clock_ahead > absl::ZeroDuration() ? " ahead of"
                                                                : " behind",
                      " this server's: tokens and certificates expire at "
                      "different times"),
         "run `timedatectl set-ntp true` on both hosts"});
  }
  for (const std::string& finding : vitals.corruption) {
    problems.push_back(
        {Severity::kBroken, "corruption",
         absl::StrCat("on ", name, ", ", finding),
         absl::StrCat("if this does not clear by itself, see the runbook: ",
                      absl::StrContains(finding, "majority")
                          ? "\"Members have different data\""
                          : "\"Corrupt files\"")});
  }
  if (vitals.corruption_repaired > 0) {
    problems.push_back(
        {Severity::kWarning, "corruption_repaired",
         absl::StrCat(name,
                      " found corrupt data or differing replicas earlier, and "
                      "its checks pass again (findings: ",
                      vitals.corruption_repaired, ")"),
         "check its disk and memory for errors: `journalctl -k`"});
  }
  if (!vitals.repair.empty()) {
    problems.push_back(
        {Severity::kWarning, "repair",
         absl::StrCat(
             name,
             " is repairing its log and does not vote until it has finished: ",
             vitals.repair),
         "check its disk for errors: `journalctl -k`"});
  }
}

void AddMember(const MemberView& member, absl::Time now, Problems& problems) {
  const std::string& name = member.node.hostname;
  const auto& health = member.health;
  if (member.vitals) AddVitals(name, *member.vitals, now, problems);
  const std::string wait_or_check = absl::StrCat(
      "wait if its log shows that it is fetching a snapshot; otherwise run "
      "`jaco doctor` on ",
      name);
  if (health && !health->alive && member.vitals) {
    problems.push_back(
        {Severity::kBroken, "member_down",
         absl::StrCat(name,
                      " is running, but has not acknowledged the leader for ",
                      Roughly(health->last_contact)),
         wait_or_check});
  } else if (health ? !health->alive : member.node.down_for.has_value()) {
    const absl::Duration silence = member.node.down_for.value_or(
        health ? health->last_contact : absl::ZeroDuration());
    problems.push_back(
        {Severity::kBroken, "member_down",
         absl::StrCat(name, " at ", member.node.address,
                      " has not responded for ", Roughly(silence)),
         absl::StrCat("run `jaco doctor` on ", name,
                      "; if it is permanently lost, `jaco node remove ", name,
                      "`")});
  } else if (health && !health->healthy && health->conflict.empty() &&
             now - health->stable_since > kBehindMax) {
    problems.push_back(
        {Severity::kWarning, "member_behind",
         absl::StrCat(name, " has been lagging for ",
                      Roughly(now - health->stable_since), " and is missing ",
                      member.lag.value_or(0), " entries"),
         absl::StrCat(wait_or_check, " to measure its disk")});
  }
}

void AddMembers(const ClusterView& view, Problems& problems) {
  size_t voters = 0;
  size_t alive = 0;
  std::set<uint32_t> levels;
  std::set<std::string> versions;
  for (const MemberView& member : view.members) {
    AddMember(member, view.time, problems);
    voters += member.voter ? 1 : 0;
    alive += member.voter && member.health && member.health->alive ? 1 : 0;
    levels.insert(member.node.feature_level);
    // A new member may not have announced its version yet.
    if (!member.node.version.empty()) versions.insert(member.node.version);
  }
  if (voters == 1) {
    problems.push_back(
        {Severity::kNote, "one_voter",
         "there is one voter: the cluster stops if it fails",
         view.members.size() >= 3
             ? "new servers vote once they have been healthy for a while; "
               "`jaco node list` shows them"
             : "three servers survive the loss of one: `jaco node add "
               "USER@HOST`, or `jaco node issue-join-token`"});
  } else if (alive == voters / 2 + 1) {
    problems.push_back(
        {Severity::kWarning, "no_reserve",
         absl::StrCat(
             alive, " of ", voters,
             " voters are running: the cluster stops if one more fails"),
         "bring the others back before any restart"});
  }
  if (levels.size() > 1 || versions.size() > 1) {
    problems.push_back({Severity::kNote, "versions",
                        "the servers run different versions, and new features "
                        "wait for the oldest",
                        "`jaco node list` shows which servers to upgrade"});
  }
}

void AddStores(const ClusterView& view, Problems& problems) {
  constexpr char kFreeSpaceAdvice[] =
      "delete keys and run `jaco kv compact`, or raise keys_quota_bytes";
  if (view.keys_corrupt) {
    problems.push_back(
        {Severity::kBroken, "keys_corrupt",
         "an alarm reports that the key store of a member is corrupt",
         "after `jaco kv freeze` or a migration to another cluster, the data "
         "is intact and the alarm is intended. Otherwise "
         "copy all data directories, and follow \"If there is no majority\" in "
         "the disaster recovery runbook"});
  }
  if (view.keys_following) {
    problems.push_back(
        {Severity::kWarning, "keys_following",
         "the key store follows another cluster and refuses writes; its keys "
         "are current only while `jaco kv import --follow` runs",
         "finish with `jaco kv import --switch`, or run `jaco kv unfollow`"});
  }
  if (view.keys_import_idle > kImportIdleMax) {
    problems.push_back(
        {Severity::kWarning, "keys_import_stalled",
         absl::StrCat("`jaco kv import --follow` has sent nothing for ",
                      Roughly(view.keys_import_idle),
                      ", so the keys may be out of date"),
         "start the command again if it has stopped. If it still runs, it "
         "cannot reach one of the clusters or is downloading a snapshot; see "
         "its output"});
  }
  if (view.keys_full) {
    problems.push_back(
        {Severity::kBroken, "keys_full",
         "the key store refuses writes: it has reached its "
         "quota, or a disk was full",
         absl::StrCat(kFreeSpaceAdvice, "; then `jaco alarm disarm`")});
  } else if (view.keys_quota_bytes != 0 &&
             static_cast<double>(view.keys_used_bytes) >
                 kNearlyFull * static_cast<double>(view.keys_quota_bytes)) {
    problems.push_back({Severity::kWarning, "keys_nearly_full",
                        absl::StrCat("the key store uses ",
                                     FormatByteSize(view.keys_used_bytes),
                                     " and refuses writes beyond ",
                                     FormatByteSize(view.keys_quota_bytes)),
                        kFreeSpaceAdvice});
  }
  if (view.variables_filled > kNearlyFull) {
    problems.push_back({Severity::kWarning, "variables_nearly_full",
                        absl::StrFormat("variables fill %.0f %% of their limit",
                                        view.variables_filled * 100),
                        "`jaco var list`, `jaco var purge PATH`"});
  }
}

void AddTokens(const std::vector<std::string>& ending, Problems& problems) {
  if (ending.empty()) return;
  problems.push_back(
      {Severity::kWarning, "token_ending",
       "tokens expire within a week: " + Some(ending),
       absl::StrCat("`jaco token rotate ", jobs::WordForShell(ending.front()),
                    " --grace 24h`")});
}

bool MayReadProblem(const Caller& caller, const Problem& problem) {
  if (!problem.job.empty())
    return MayForJob(caller, problem.name_space, problem.job, kReadJobs);
  if (!problem.name_space.empty())
    return MayIn(caller, problem.name_space, kReadVolumes);
  // Only operators may read repositories, tokens, and data without a known
  // owner.
  if (problem.code == "backup_repository" || problem.code == "volume_found" ||
      problem.code == "volume_erasing" || problem.code == "team_access")
    return caller.rights == nullptr;
  const bool is_of_node =
      problem.code == "host_down" || problem.code == "drain_stuck" ||
      problem.code == "drained_with_data" || problem.code == "mesh_tunnel" ||
      problem.code == "node_network" || problem.code == "volume_full" ||
      problem.code == "volume_disk";
  return !is_of_node || May(caller, kReadHosts);
}

}  // namespace

std::string FormatByteSize(uint64_t bytes) {
  auto size = static_cast<double>(bytes) / 1024;
  for (const char* unit : {"KiB", "MiB", "GiB"}) {
    if (size < 1024) return absl::StrFormat("%.1f %s", size, unit);
    size /= 1024;
  }
  return absl::StrFormat("%.1f TiB", size);
}

// A disk counts as full below 16 MiB, because a log segment allocates that much
// at once.
std::optional<Problem> DiskProblem(const std::string& name, uint64_t bytes,
                                   uint64_t free_bytes) {
  constexpr uint64_t kFull = uint64_t{16} << 20;
  constexpr uint64_t kPlenty = uint64_t{20} << 30;
  if (bytes == 0 || free_bytes >= std::clamp(bytes / 10, kFull, kPlenty))
    return std::nullopt;
  return Problem{
      free_bytes < kFull ? Severity::kBroken : Severity::kWarning, "disk",
      absl::StrCat("the disk of ", name, " has ", FormatByteSize(free_bytes),
                   " left of ", FormatByteSize(bytes)),
      absl::StrCat("free disk space on ", name,
                   "; never delete jacod's files")};
}

std::optional<Problem> CertificateProblem(const std::string& name,
                                          absl::Time end, absl::Time now) {
  if (end - now > absl::Hours(30 * 24)) return std::nullopt;
  return Problem{
      end <= now ? Severity::kBroken : Severity::kWarning, "certificate",
      absl::StrCat("the certificate of ", name,
                   end <= now ? " expired on " : " expires on ",
                   absl::FormatTime("%Y-%m-%d", end, absl::UTCTimeZone())),
      "a running server renews it automatically; run `jaco monitor` on that "
      "server to see why it has not"};
}

std::vector<Problem> ProblemsOf(const ClusterView& view) {
  Problems problems;
  AddLifecycle(view.status, problems);
  if (view.status.lifecycle == Lifecycle::kMember) {
    AddMembers(view, problems);
    AddZoneProblems(view, problems);
    AddStores(view, problems);
    AddTokens(view.tokens_ending, problems);
    problems.insert(problems.end(), view.workload_problems.begin(),
                    view.workload_problems.end());
    problems.insert(problems.end(), view.region_problems.begin(),
                    view.region_problems.end());
  }
  std::ranges::stable_sort(problems, {}, &Problem::severity);
  return problems;
}

std::vector<Problem> ProblemsFor(const Caller& caller,
                                 const ClusterView& view) {
  Problems listed, hidden, more;
  for (Problem& problem : ProblemsOf(view)) {
    (!MayReadProblem(caller, problem)     ? hidden
     : listed.size() < kListedProblemsMax ? listed
                                          : more)
        .push_back(std::move(problem));
  }
  if (const size_t count = more.size() + view.omitted_problems; count > 0) {
    listed.push_back(
        {more.empty() ? Severity::kWarning : more.front().severity,
         "more_problems",
         absl::StrCat("further problems that are not listed: ", count),
         "`jaco job status --namespace '*'`, `jaco node status`", "/ui/jobs"});
  }
  if (!hidden.empty()) {
    listed.push_back(
        {hidden.front().severity, "hidden_problems",
         absl::StrCat("problems that this token may not read: ", hidden.size()),
         "use a token that may read all jobs, volumes and nodes"});
  }
  std::ranges::stable_sort(listed, {}, &Problem::severity);
  return listed;
}

}  // namespace jaco::server
