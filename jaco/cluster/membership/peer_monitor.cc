#include "jaco/cluster/membership/peer_monitor.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kClusterSubsystem = "cluster";

int64_t WholeSeconds(Duration duration) {
  return duration.milliseconds() / 1000;
}

// Returns how long this server waits between requests to the leader. A response
// lists all members, so non-voters slow down until the leader sends them at
// most kAnswersMax responses per second.
Duration PauseBetweenQuestions(const raft::Raft& raft) {
  constexpr int64_t kAnswersMax = 16;
  const raft::Configuration& members = raft.configuration();
  if (members.IsVoter(raft.id())) return Duration();
  return Seconds(std::ssize(members.learners) / kAnswersMax);
}

// Returns "n1", "n1 and n2" or "n1, n2 and n3".
std::string Enumerate(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  if (names.size() < 2) return absl::StrJoin(names, "");
  const std::string last = std::move(names.back());
  names.pop_back();
  return absl::StrCat(absl::StrJoin(names, ", "), " and ", last);
}

}  // namespace

void PeerMonitor::Start() {
  started_ = node_->env().clock->Now();
  Review();
}

bool PeerMonitor::IsMember() const {
  return node_->lifecycle() == Lifecycle::kMember && !node_->IsNewcomer();
}

// Returns true if the other members refuse this server as a clone.
bool PeerMonitor::IsCopy() const {
  return !node_->replica()->refusal().empty();
}

bool PeerMonitor::Leads() const {
  return node_->raft()->role() == raft::Role::kLeader;
}

void PeerMonitor::Review() {
  node_->env().loop->After(kEvery, [this] { Review(); });
  if (!IsMember()) return;
  node_->replica()->SayHere();
  node_->replica()->ReportLeader();
  if (!Leads() && node_->raft()->leader() != raft::kNoNode) AskLeader();
  ReportLeaderless();
  ReportConflicts();
}

// ---- Which members respond.

void PeerMonitor::AskLeader() {
  const Duration age = node_->env().clock->Now() - seen_at_;
  if (!seen_.empty() && age < PauseBetweenQuestions(*node_->raft())) return;
  if (std::exchange(asking_, true)) return;
  LeaderCall call;
  call.mutable_health();
  node_->AskLeader(call.SerializeAsString(),
                   [this](const auto& answer, raft::LogIndex) {
                     asking_ = false;
                     if (answer.ok()) Learn(*answer);
                   });
}

void PeerMonitor::Learn(const std::string& reply) {
  HealthReply health;
  if (!health.ParseFromString(reply)) return;
  const Instant now = node_->env().clock->Now();
  seen_.clear();
  seen_at_ = now;
  for (const HealthReply::Server& server : health.servers()) {
    seen_[raft::NodeId(server.id())] = {
        server.alive(), now - Nanoseconds(server.last_contact_ns())};
  }
}

// A member that has not been heard from since this server started may just be
// slow, so it counts as down only after a while.
std::optional<Duration> PeerMonitor::SilenceHere(raft::NodeId member,
                                                 Instant now) const {
  if (!node_->replica()->KeepsInTouchWith(member)) return std::nullopt;
  const auto heard = node_->replica()->HeardFrom(member);
  const Duration silence = now - heard.value_or(started_);
  if (silence < kPatience) return std::nullopt;
  return silence;
}

// A new leader counts a member's downtime only from the election. So if the
// leader reports the member as down, count from the leader's last contact or
// this server's, whichever is earlier.
std::optional<Duration> PeerMonitor::DownFor(raft::NodeId member) const {
  if (!IsMember() || IsCopy() || member == node_->raft()->id()) {
    return std::nullopt;
  }
  const Instant now = node_->env().clock->Now();
  const std::optional<Duration> here = SilenceHere(member, now);
  std::optional<Contact> contact;
  if (Leads()) {
    for (const MemberHealth& peer : autopilot_->Judge()) {
      if (peer.id != member) continue;
      contact = {peer.health <= PolicyMember::Health::kLagging,
                 now - peer.last_contact};
    }
  } else if (node_->raft()->leader() != raft::kNoNode &&
             now - seen_at_ <
                 kPatience + PauseBetweenQuestions(*node_->raft())) {
    const auto seen = seen_.find(member);
    if (seen != seen_.end()) contact = seen->second;
  }
  if (!contact.has_value()) return here;
  if (contact->alive) return std::nullopt;
  if (!node_->replica()->KeepsInTouchWith(member)) return now - contact->last;
  const auto heard = node_->replica()->HeardFrom(member);
  return now - std::min(contact->last, heard.value_or(contact->last));
}

// ---- Whether there is a leader.

std::string PeerMonitor::Silent() const {
  const raft::Raft& raft = *node_->raft();
  std::vector<std::string> silent;
  std::vector<std::string> replaced;
  for (const raft::NodeId member : raft.configuration().Members()) {
    if (!raft.configuration().IsVoter(member) || !DownFor(member)) continue;
    const bool stranger = node_->replica()->HasUntrustedPeer(member);
    (stranger ? replaced : silent).push_back(node_->NameOf(member));
  }
  std::string said;
  if (!silent.empty()) {
    absl::StrAppend(&said, "; ", Enumerate(silent),
                    silent.size() == 1 ? " does" : " do", " not respond");
  }
  if (!replaced.empty()) {
    absl::StrAppend(
        &said, "; the address of ", Enumerate(replaced),
        replaced.size() == 1 ? " belongs to a server" : " belongs to servers",
        " of another cluster");
  }
  return said;
}

std::string PeerMonitor::Leaderless() const {
  const auto since = node_->LeaderlessSince();
  if (!IsMember() || IsCopy() || !since.has_value()) return "";
  const Duration length = node_->env().clock->Now() - *since;
  if (length < Seconds(1)) return "";
  return absl::StrCat("no leader for ", WholeSeconds(length), " s", Silent());
}

void PeerMonitor::ReportLeaderless() {
  const Instant now = node_->env().clock->Now();
  Logger& logger = *node_->env().logger;
  const auto since = node_->LeaderlessSince();
  if (leaderless_.has_value() && !since.has_value()) {
    logger.Write(
        LogLevel::kWarning, kClusterSubsystem,
        absl::StrCat(node_->LeaderName(), " is the leader after ",
                     WholeSeconds(now - *leaderless_), " s without a leader"));
    leaderless_.reset();
  }
  if (!since.has_value() || now - *since < kLeaderless || IsCopy()) return;
  if (!leaderless_.has_value()) {
    repeat_ = kRepeatFirst;
  } else if (now < repeat_at_) {
    return;
  } else {
    repeat_ = std::min(repeat_ * 2, kRepeatMax);
  }
  leaderless_ = since;
  repeat_at_ = now + repeat_;
  logger.Write(LogLevel::kError, kClusterSubsystem, Leaderless());
}

// ---- Clones.

std::string PeerMonitor::Describe(const CloneConflict& twins) const {
  return absl::StrCat(
      "two servers run as ", node_->NameOf(raft::NodeId(twins.id)),
      ": the one at ", twins.address, " is accepted, the one at ",
      twins.refused,
      " is refused; stop the one whose data directory is a clone");
}

std::string PeerMonitor::ConflictOf(raft::NodeId member) const {
  if (!IsMember()) return "";
  for (const CloneConflict& twins : node_->replica()->Conflicts()) {
    if (twins.id == member.value()) return Describe(twins);
  }
  return "";
}

std::vector<std::string> PeerMonitor::Conflicts() const {
  std::vector<std::string> conflicts;
  if (!IsMember()) return conflicts;
  for (const CloneConflict& twins : node_->replica()->Conflicts()) {
    conflicts.push_back(Describe(twins));
  }
  const std::string& refusal = node_->replica()->refusal();
  if (!refusal.empty()) {
    conflicts.push_back(absl::StrCat(
        refusal,
        "; this server takes no part in the cluster until it is restarted"));
  }
  return conflicts;
}

void PeerMonitor::ReportConflicts() {
  std::vector<std::string> conflicts = Conflicts();
  Logger& logger = *node_->env().logger;
  for (const std::string& conflict : conflicts) {
    const bool known = std::find(conflicts_.begin(), conflicts_.end(),
                                 conflict) != conflicts_.end();
    if (known) continue;
    logger.Write(LogLevel::kError, kClusterSubsystem,
                 absl::StrCat("conflict: ", conflict));
  }
  if (conflicts.empty() && !conflicts_.empty()) {
    logger.Write(LogLevel::kWarning, kClusterSubsystem,
                 "no duplicate server is running any more");
  }
  conflicts_ = std::move(conflicts);
}

}  // namespace jaco::server
