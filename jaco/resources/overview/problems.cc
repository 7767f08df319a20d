#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "jaco/resources/overview/overview.h"

namespace jaco::server {
namespace {

using Severity = Problem::Severity;
using Problems = std::vector<Problem>;

constexpr double kNearlyFull = 0.8;
constexpr absl::Duration kClockErrorMax = absl::Seconds(2);
constexpr absl::Duration kBehindMax = absl::Seconds(10);

std::string Roughly(absl::Duration time) {
  return absl::FormatDuration(absl::Trunc(time, absl::Seconds(1)));
}

// A long list names its first few.
std::string Some(const std::vector<std::string>& names) {
  constexpr size_t kNamed = 5;
  if (names.size() <= kNamed) return absl::StrJoin(names, ", ");
  return absl::StrCat(
      absl::StrJoin(names.begin(), names.begin() + kNamed, ", "), " and ",
      names.size() - kNamed, " more");
}

// The word as a shell has to get it.
std::string Word(const std::string& text) {
  const bool is_plain = text.find_first_not_of(
                            "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWX"
                            "YZ0123456789._-/@:") == text.npos;
  return is_plain ? text : "NAME";
}

void AddLifecycle(const StatusResponse& status, Problems& problems) {
  const std::string& name = status.node_name;
  if (status.lifecycle == Lifecycle::kRemoved) {
    problems.push_back({Severity::kBroken, "removed",
                        name + " was removed from its cluster",
                        "let it join again: `jaco node issue-join-token` on a "
                        "member, `jaco node join` here"});
  } else if (!status.bootstrap.empty() || !status.joining.empty()) {
    problems.push_back({Severity::kBroken, "forming",
                        absl::StrCat(name, " is not in its cluster yet: ",
                                     status.bootstrap, status.joining),
                        ""});
  } else if (status.lifecycle == Lifecycle::kUninitialized) {
    problems.push_back({Severity::kBroken, "uninitialized",
                        name + " belongs to no cluster",
                        "`jaco cluster init`, or `jaco node join`"});
  } else if (status.lifecycle != Lifecycle::kMember) {
    problems.push_back(
        {Severity::kBroken, "not_serving",
         absl::StrCat(name, " is ", LifecycleName(status.lifecycle)),
         "`jaco monitor` shows what it does"});
  } else if (status.leader.empty()) {
    problems.push_back(
        {Severity::kBroken, "no_leader",
         status.leaderless.empty() ? "there is no leader" : status.leaderless,
         "start the voters that are down; if they are gone for good, see the "
         "runbook: "
         "\"Recover from a lost quorum\""});
  }
  for (const std::string& conflict : status.conflicts) {
    problems.push_back(
        {Severity::kBroken, "conflict", conflict, "stop the copy"});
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

void AddVitals(const std::string& name, const Vitals& vitals, absl::Time now,
               Problems& problems) {
  for (auto problem :
       {DiskProblem(name, vitals.disk_bytes, vitals.disk_free_bytes),
        CertificateProblem(name, vitals.certificate_end, now)}) {
    if (problem) problems.push_back(*std::move(problem));
  }
  if (absl::AbsDuration(vitals.clock_ahead) - vitals.round_trip / 2 >
      kClockErrorMax) {
    problems.push_back(
        {Severity::kWarning, "clock",
         absl::StrCat(
             "the clock of ", name, " is ",
             Roughly(absl::AbsDuration(vitals.clock_ahead)),
             vitals.clock_ahead > absl::ZeroDuration() ? " ahead of"
                                                       : " behind",
             " this server's: tokens and certificates end at different times"),
         "`timedatectl set-ntp true` on both hosts"});
  }
  if (!vitals.repair.empty()) {
    problems.push_back(
        {Severity::kWarning, "repair",
         absl::StrCat(name, " repairs its log, and does not vote meanwhile: ",
                      vitals.repair),
         "look at its disk: `journalctl -k`"});
  }
}

void AddMember(const MemberView& member, absl::Time now, Problems& problems) {
  const std::string& name = member.node.hostname;
  const auto& health = member.health;
  if (member.vitals) AddVitals(name, *member.vitals, now, problems);
  if (health ? !health->alive : member.node.down_for.has_value()) {
    const absl::Duration silence = member.node.down_for.value_or(
        health ? health->last_contact : absl::ZeroDuration());
    problems.push_back(
        {Severity::kBroken, "member_down",
         absl::StrCat(name, " at ", member.node.address,
                      " has not answered for ", Roughly(silence)),
         absl::StrCat("`jaco doctor` on ", name,
                      "; if it is gone for good, `jaco node remove ", name,
                      "`")});
  } else if (health && !health->healthy && health->conflict.empty() &&
             now - health->stable_since > kBehindMax) {
    problems.push_back(
        {Severity::kWarning, "member_behind",
         absl::StrCat(name, " has not kept up for ",
                      Roughly(now - health->stable_since), ", and lacks ",
                      member.lag.value_or(0), " entries"),
         absl::StrCat("`jaco doctor` on ", name, " measures its disk")});
  }
}

void AddMembers(const ClusterView& view, Problems& problems) {
  size_t voters = 0;
  size_t alive = 0;
  std::set<uint32_t> levels;
  for (const MemberView& member : view.members) {
    AddMember(member, view.time, problems);
    voters += member.voter ? 1 : 0;
    alive += member.voter && member.health && member.health->alive ? 1 : 0;
    levels.insert(member.node.feature_level);
  }
  if (voters == 1) {
    problems.push_back({Severity::kNote, "one_voter",
                        "there is one voter: the cluster stops when it does",
                        "three servers survive the loss of one: `jaco node "
                        "issue-join-token`"});
  } else if (alive == voters / 2 + 1) {
    problems.push_back(
        {Severity::kWarning, "no_reserve",
         absl::StrCat(alive, " of ", voters,
                      " voters run: the cluster stops if one more fails"),
         "bring the others back before any restart"});
  }
  if (levels.size() > 1) {
    problems.push_back({Severity::kNote, "versions",
                        "the servers run different versions, and new features "
                        "wait for the oldest",
                        "`jaco node list` shows which to upgrade"});
  }
}

void AddStores(const ClusterView& view, Problems& problems) {
  constexpr char kMakeRoom[] = "`jaco kv compact`, or raise keys_quota_bytes";
  if (view.keys_corrupt) {
    problems.push_back(
        {Severity::kBroken, "keys_corrupt",
         "an alarm says that the keys of a member are damaged",
         "`jaco alarm list`; replace that member, then `jaco alarm disarm`"});
  }
  if (view.keys_full) {
    problems.push_back({Severity::kBroken, "keys_full",
                        "the key store takes no writes: it is at its quota, or "
                        "a disk was full",
                        absl::StrCat(kMakeRoom, "; then `jaco alarm disarm`")});
  } else if (view.keys_quota_bytes != 0 &&
             static_cast<double>(view.keys_bytes) >
                 kNearlyFull * static_cast<double>(view.keys_quota_bytes)) {
    problems.push_back(
        {Severity::kWarning, "keys_nearly_full",
         absl::StrCat("the key store has ", RoughBytes(view.keys_bytes),
                      ", and takes no writes beyond ",
                      RoughBytes(view.keys_quota_bytes)),
         kMakeRoom});
  }
  if (view.variables_filled > kNearlyFull) {
    problems.push_back({Severity::kWarning, "variables_nearly_full",
                        absl::StrFormat("variables fill %.0f %% of their limit",
                                        view.variables_filled * 100),
                        "`jaco var list`, `jaco var purge PATH`"});
  }
}

void AddNamed(const ClusterView& view, Problems& problems) {
  const auto add = [&problems](const std::vector<std::string>& names,
                               const char* code, const char* what,
                               const char* command, const char* rest = "") {
    if (names.empty()) return;
    problems.push_back(
        {Severity::kWarning, code, what + Some(names),
         absl::StrCat("`jaco ", command, " ", Word(names.front()), rest, "`")});
  };
  add(view.jobs_blocked, "job_blocked",
      "jobs lack a host for some of their tasks: ", "job status");
  add(view.jobs_failing, "job_failing",
      "jobs have tasks that failed and wait for another try: ", "job status");
  add(view.jobs_not_deployed, "deployment_failed",
      "jobs have a version whose deployment has failed: ", "job status");
  add(view.hosts_down, "host_down", "agents are down: ", "node status");
  add(view.tokens_ending, "token_ending",
      "tokens end within a week: ", "token rotate", " --grace 24h");
}

}  // namespace

absl::string_view SeverityName(Severity severity) {
  if (severity == Severity::kBroken) return "broken";
  return severity == Severity::kWarning ? "warning" : "note";
}

std::string RoughBytes(uint64_t bytes) {
  auto size = static_cast<double>(bytes) / 1024;
  for (const char* unit : {"KiB", "MiB", "GiB"}) {
    if (size < 1024) return absl::StrFormat("%.1f %s", size, unit);
    size /= 1024;
  }
  return absl::StrFormat("%.1f TiB", size);
}

// A log segment takes 16 MiB at once.
std::optional<Problem> DiskProblem(const std::string& name, uint64_t bytes,
                                   uint64_t free_bytes) {
  constexpr uint64_t kFull = uint64_t{16} << 20;
  constexpr uint64_t kPlenty = uint64_t{20} << 30;
  if (bytes == 0 || free_bytes >= std::clamp(bytes / 10, kFull, kPlenty))
    return std::nullopt;
  return Problem{
      free_bytes < kFull ? Severity::kBroken : Severity::kWarning, "disk",
      absl::StrCat("the disk of ", name, " has ", RoughBytes(free_bytes),
                   " left of ", RoughBytes(bytes)),
      absl::StrCat("free some room on ", name,
                   "; never delete files of jacod's")};
}

std::optional<Problem> CertificateProblem(const std::string& name,
                                          absl::Time end, absl::Time now) {
  if (end - now > absl::Hours(30 * 24)) return std::nullopt;
  return Problem{
      end <= now ? Severity::kBroken : Severity::kWarning, "certificate",
      absl::StrCat("the certificate of ", name,
                   end <= now ? " ended on " : " ends on ",
                   absl::FormatTime("%Y-%m-%d", end, absl::UTCTimeZone())),
      "a running server renews it by itself; `jaco monitor` there says what "
      "keeps it from that"};
}

std::vector<Problem> ProblemsOf(const ClusterView& view) {
  Problems problems;
  AddLifecycle(view.status, problems);
  if (view.status.lifecycle == Lifecycle::kMember) {
    AddMembers(view, problems);
    AddStores(view, problems);
    AddNamed(view, problems);
  }
  std::ranges::stable_sort(problems, {}, &Problem::severity);
  return problems;
}

}  // namespace jaco::server
