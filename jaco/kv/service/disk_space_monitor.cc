#include "jaco/kv/service/disk_space_monitor.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/raft/quorum.h"
#include "jaco/raft/raft.h"
#include "jaco/server/leader_call.pb.h"

namespace jaco::server {

DiskSpaceMonitor::DiskSpaceMonitor(Node* node)
    : node_(node), timer_(node->env().loop) {
  node_->WatchState([this] { OnStateChange(); });
  node_->leader_calls().Handle(
      LeaderCall::kLowDisk, [this](const LeaderCall& call, ProposeDone done) {
        OnReport(raft::NodeId(call.low_disk()));
        done(Applied{});
      });
}

bool DiskSpaceMonitor::IsEnabled() const {
  return node_->lifecycle() == Lifecycle::kMember &&
         node_->state().Has(fsm::Feature::kSpaceQuorum);
}

bool DiskSpaceMonitor::IsLeader() const {
  return IsEnabled() && node_->raft()->role() == raft::Role::kLeader;
}

bool DiskSpaceMonitor::HasAlarm(std::optional<raft::NodeId> server) const {
  return std::ranges::any_of(
      node_->state().Get<fsm::AlarmState>().alarms(),
      [server](const auto& row) {
        return row.second.low_disk() &&
               (!server.has_value() || server->value() == row.second.node_id());
      });
}

void DiskSpaceMonitor::OnStateChange() {
  const raft::Term term = node_->raft()->term();
  if (std::exchange(term_, term) != term) {
    term_since_ = node_->env().clock->Now();
    Report();
  }
  ArmTimer();
}

void DiskSpaceMonitor::ArmTimer() {
  if (timer_.armed() || (!is_low_ && reports_.empty() && !HasAlarm())) return;
  timer_.Start(kTick, [this] { Tick(); });
}

void DiskSpaceMonitor::Tick() {
  if (node_->lifecycle() != Lifecycle::kMember) {
    is_low_ = false;
    reports_.clear();
    return;
  }
  const Instant now = node_->env().clock->Now();
  std::erase_if(reports_, [now](const auto& report) {
    return now - report.second >= kReportTtl;
  });
  // After a restart, only the alarm shows that this server was low on space.
  if (is_low_ || HasAlarm(node_->raft()->id())) Probe();
  Report();
  if (IsLeader()) {
    UpdateAlarms();
    MaybeTransferLeadership();
  }
  ArmTimer();
}

// ---- This server's disk.

void DiskSpaceMonitor::OnLowDisk() {
  if (std::exchange(is_low_, true)) return;
  node_->env().logger->Write(
      LogLevel::kError, "keys",
      absl::StrCat("this server is low on disk space: fewer than ",
                   reserve_bytes_, " bytes are free in ",
                   node_->options().data_dir));
  Report();
  ArmTimer();
}

// Uses the applier's work queue, because both test the disk with the same file.
void DiskSpaceMonitor::Probe() {
  if (std::exchange(probing_, true)) return;
  node_->env().disk->Submit(
      env::Lane::kKeys,
      [dir = kv::StoreDir{node_->options().data_dir}, bytes = reserve_bytes_](
          env::FileSystem& fs) { return dir.CheckSpace(fs, bytes); },
      [this](const absl::Status& status) {
        probing_ = false;
        if (absl::IsResourceExhausted(status)) return OnLowDisk();
        if (status.ok() && std::exchange(is_low_, false)) {
          node_->env().logger->Write(LogLevel::kInfo, "keys",
                                     "this server has enough disk space again");
        }
      });
}

void DiskSpaceMonitor::Report() {
  if (!is_low_ || !IsEnabled()) return;
  LeaderCall call;
  call.set_low_disk(node_->raft()->id().value());
  node_->AskLeader(call.SerializeAsString(),
                   [](const absl::StatusOr<std::string>&, raft::LogIndex) {});
}

// ---- The leader's side.

void DiskSpaceMonitor::OnReport(raft::NodeId server) {
  if (!IsLeader() || !node_->raft()->configuration().Contains(server)) return;
  if (!reports_.insert_or_assign(server, node_->env().clock->Now()).second) {
    return;
  }
  node_->env().logger->Write(
      LogLevel::kWarning, "keys",
      absl::StrCat(
          node_->NameOf(server),
          " is low on disk space; writes continue while a quorum has space"));
  UpdateAlarms();
  ArmTimer();
}

// The space of a server that is down is of no use.
bool DiskSpaceMonitor::HasSpace(raft::NodeId server) const {
  return !reports_.contains(server) && node_->raft()->IsResponsive(server);
}

bool DiskSpaceMonitor::QuorumHasSpace() const {
  const raft::Raft& raft = *node_->raft();
  const auto has_space = [this](raft::NodeId id) { return HasSpace(id); };
  return raft::ReachedByQuorum<bool>(raft.configuration(), has_space) &&
         raft.member_quorum().IsMet(raft.configuration(), has_space);
}

// Changes at most one alarm, and runs again when that has succeeded.
void DiskSpaceMonitor::UpdateAlarms() {
  if (proposing_ || !IsLeader()) return;
  const auto& alarms = node_->state().Get<fsm::AlarmState>().alarms();
  const bool quorum_has_space = QuorumHasSpace();
  for (const auto& [server, time] : reports_) {
    fsm::KeyAlarm alarm;
    alarm.set_node_id(server.value());
    alarm.set_type(etcdserverpb::AlarmType::NOSPACE);
    alarm.set_low_disk(true);
    if (!quorum_has_space &&
        !alarms.contains(fsm::RowTraits<fsm::KeyAlarm>::KeyOf(alarm))) {
      return SetAlarm(alarm, /*raised=*/true);
    }
  }
  // A new leader may not have received all reports yet.
  if (term_ != node_->raft()->term() ||
      node_->env().clock->Now() - term_since_ < kReportTtl) {
    return;
  }
  for (const auto& [key, alarm] : alarms) {
    if (alarm.low_disk() &&
        (quorum_has_space ||
         !reports_.contains(raft::NodeId(alarm.node_id())))) {
      return SetAlarm(alarm, /*raised=*/false);
    }
  }
}

void DiskSpaceMonitor::SetAlarm(const fsm::KeyAlarm& alarm, bool raised) {
  proposing_ = true;
  AlarmService(node_).Set(
      alarm, raised,
      [this, raised, name = node_->NameOf(raft::NodeId(alarm.node_id()))](
          const absl::Status& status) {
        proposing_ = false;
        if (!status.ok()) return;  // The next tick tries again.
        node_->env().logger->Write(
            raised ? LogLevel::kError : LogLevel::kInfo, "keys",
            raised ? absl::StrCat("raised the NOSPACE alarm for ", name,
                                  ": no quorum has disk space")
                   : absl::StrCat("cleared the NOSPACE alarm for ", name));
        node_->env().loop->Post([this] { UpdateAlarms(); });
      });
}

// A leader must apply every write itself, and once its disk is full it cannot
// even vote for a successor.
void DiskSpaceMonitor::MaybeTransferLeadership() {
  const Instant now = node_->env().clock->Now();
  if (!is_low_ || now < next_transfer_ ||
      !reports_.contains(node_->raft()->id()) || !QuorumHasSpace()) {
    return;
  }
  next_transfer_ = now + kTransferEvery;
  node_->replica()->TransferLeadership(
      TransferReason::kLowDisk,
      [this](raft::NodeId id) { return HasSpace(id); });
}

}  // namespace jaco::server
