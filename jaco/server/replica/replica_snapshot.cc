// Replica's part in snapshots: the state machine jumps.

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/server/replica/replica.h"

namespace jaco::server {

Snapshots::Hooks Replica::SnapshotHooks() {
  return {.send =
              [this](raft::NodeId to, env::FramePtr frame) {
                const env::PeerAddress* address = AddressOf(to);
                if (address != nullptr) {
                  env_.network->Send(*address, std::move(frame));
                }
              },
          .is_ready =
              [this](const storage::Snapshot& snapshot) {
                return second_ == nullptr ? absl::StatusOr<bool>(true)
                                          : second_->CanFollow(snapshot);
              },
          .install =
              [this](const storage::Snapshot& snapshot) {
                return InstallSnapshot(snapshot);
              },
          .release =
              [this](raft::LogIndex wanted) {
                return second_ == nullptr ? wanted : second_->Release(wanted);
              },
          .fail = [this](const absl::Status& status) { Fail(status); },
          .pump = [this] { Pump(); },
          .give_room = [this] { return mirror_.FreeDiskSpace(); },
          .named = [this] { return snapshots_named_ && snapshots_named_(); },
          .name_of = [this](raft::NodeId id) { return name_of_(id); }};
}

void Replica::SendSnapshot(raft::NodeId follower) {
  if (raft_.progress() == nullptr || raft_.applied() == raft::LogIndex()) {
    return;
  }
  for (const raft::Progress& peer : *raft_.progress()) {
    if (peer.id == follower) snapshots_.Send({{peer.id, peer.session}});
  }
  Pump();
}

absl::Status Replica::InstallSnapshot(const storage::Snapshot& snapshot) {
  const raft::LogIndex index = snapshot.last.index;
  if (!raft_.CanInstallSnapshot(snapshot.last)) {
    return index <= raft_.commit()
               ? absl::OkStatus()
               : absl::FailedPreconditionError("the term or role has changed");
  }
  absl::Status status = machine_->RestoreSnapshot(snapshot.state);
  if (!status.ok()) {
    env_.logger->Write(LogLevel::kError, "snapshot", status.message());
    return status;
  }
  if (machine_->applied() != index) {
    status = absl::DataLossError(absl::StrCat(
        "the snapshot of index ", index.value(), " holds the state of index ",
        machine_->applied().value()));
    Fail(status);
    return status;
  }
  if (!MayGoOn()) return absl::CancelledError();
  JACO_CHECK(raft_.InstallSnapshot(env_.clock->Now(), snapshot.last,
                                   snapshot.configuration));
  FailProposalsUpTo(index);
  mirror_.OnApplied();
  applied_();
  FinishReads();
  Pump();
  return absl::OkStatus();
}

// Whether they are contained in the snapshot is not known.
void Replica::FailProposalsUpTo(raft::LogIndex index) {
  while (!proposals_.empty() && proposals_.begin()->first <= index) {
    auto node = proposals_.extract(proposals_.begin());
    node.mapped().done(
        MakeError(ErrorCode::kTimeout,
                  "this server was too far behind to see whether "
                  "the write took effect"));
  }
}

}  // namespace jaco::server
