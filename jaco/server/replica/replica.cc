#include "jaco/server/replica/replica.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/fsm/validate.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/describe.h"
#include "jaco/server/replica/removal_notice.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kRaftSubsystem = "raft";

size_t BytesOf(const raft::Persist& write) {
  size_t bytes = 0;
  for (const raft::EntryPtr& entry : write.entries) bytes += entry->data.size();
  return bytes;
}

bool IsKeyCommandEntry(const raft::EntryPtr& entry) {
  return entry->kind == raft::EntryKind::kCommand &&
         fsm::KeysPayload(entry->data).has_value();
}

std::string IdOnly(raft::NodeId id) {
  return absl::StrCat("server ", id.value());
}

// Where the sender is answered; empty when the message does not say.
absl::string_view AddressIn(const raft::Message& message) {
  if (const auto* vote = std::get_if<raft::RequestVoteRequest>(&message)) {
    return vote->address;
  }
  if (const auto* append = std::get_if<raft::AppendEntriesRequest>(&message)) {
    return append->address;
  }
  return {};
}

}  // namespace

Replica::Replica(const env::Environment& environment, Parts parts)
    : env_(environment),
      limits_(parts.limits),
      bad_frames_(environment.logger, LogLevel::kWarning, kRaftSubsystem),
      raft_(parts.options, std::move(parts.restored), Prng(parts.seed),
            environment.clock->Now()),
      machine_(parts.machine),
      second_(parts.second),
      log_(std::move(parts.log)),
      failed_(std::move(parts.failed)),
      role_changed_(std::move(parts.role_changed)),
      may_go_on_(std::move(parts.may_go_on)),
      snapshots_named_(std::move(parts.snapshots_named)),
      member_quorum_(std::move(parts.member_quorum)),
      applied_(std::move(parts.applied)),
      serve_(std::move(parts.serve)),
      removed_(std::move(parts.removed)),
      name_of_(parts.name_of != nullptr ? std::move(parts.name_of) : IdOnly),
      snapshots_(environment, parts.snapshot_options, parts.snapshots, log_,
                 &raft_, machine_, parts.newest_snapshot, SnapshotHooks()),
      mirror_(environment, parts.store_options, machine_,
              std::move(parts.store), parts.stored,
              std::move(parts.store_place), MirrorHooks()),
      forwarder_(environment, parts.seed, limits_, ForwarderHooks()),
      // Answers to reads of an earlier run may still be under way.
      next_read_(parts.seed),
      addresses_(environment.clock, environment.network) {
  // What lies between would be applied by nobody.
  JACO_CHECK(machine_->applied() == raft_.applied());
}

Replica::~Replica() {
  if (!stopped_) env_.network->Bind(nullptr);
  CancelTimers();
}

void Replica::CancelTimers() {
  log_writer_.Stop();
  for (env::TimerId timer : {timer_, expiry_timer_, retry_timer_, read_timer_,
                             member_quorum_timer_}) {
    env_.loop->Cancel(timer);
  }
}

void Replica::Start() {
  env_.network->Bind(this);
  mirror_.Start();
  Pump();
}

void Replica::Pump() {
  if (pumping_) return;  // the loop below comes round to it
  if (!raft_.failure().ok()) return Fail(raft_.failure());
  pumping_ = true;
  while (!stopped_ && raft_.HasReady()) {
    raft::Ready ready = raft_.TakeReady();
    const bool more = raft_.HasReady();
    SendMessages(ready.messages);
    if (ready.persist.has_value()) {
      writes_.push_back(*std::move(ready.persist));
      SubmitWrites();
    }
    ArmTimer(ready.deadline);
    ApplyCommitted(ready.committed);
    if (stopped_) break;
    AnswerReads(std::move(ready.reads));
    snapshots_.Send(ready.snapshots_to_send);
    if (ready.role_change.has_value()) {
      OnRoleChange(*ready.role_change);
      snapshots_.OnRoleChange();
      if (ready.role_change->leader != raft::kNoNode) {
        forwarder_.OnLeader(ready.role_change->term);
      }
      role_changed_(*ready.role_change);
      UpdateMemberQuorum();
    }
    if (more) {
      // There is much to apply: others get their turn in between.
      SchedulePump();
      break;
    }
  }
  pumping_ = false;
}

// ---- The network.

void Replica::SendMessages(const std::vector<raft::OutgoingMessage>& messages) {
  if (IsCopy()) return;
  const raft::Message* encoded = nullptr;
  env::FramePtr frame;
  for (const raft::OutgoingMessage& outgoing : messages) {
    const env::PeerAddress* address = AddressOf(outgoing.to);
    if (address == nullptr) continue;
    // Followers mostly get the same frame; it is then encoded once.
    if (encoded == nullptr || *encoded != outgoing.message) {
      frame = std::make_shared<const std::string>(
          raft::EncodeMessage(outgoing.message));
      encoded = &outgoing.message;
    }
    env_.network->Send(*address, frame);
  }
}

const env::PeerAddress* Replica::AddressOf(raft::NodeId node) {
  // The term matters while a new leader may still replace the entry.
  const raft::LogIndex index = raft_.configuration_index();
  const raft::EntryId in_force{
      index > raft_.commit() ? raft_.log().TermAt(index).value_or(raft::Term())
                             : raft::Term(),
      index};
  if (addresses_of_ != in_force) {
    addresses_.Follow(raft_.configuration());
    addresses_of_ = in_force;
  }
  return addresses_.Find(node);
}

void Replica::OnFrame(env::PeerId from, absl::string_view frame) {
  const raft::NodeId sender(from);
  if (IsCopy()) return;
  heard_[sender] = env_.clock->Now();
  absl::Status status;
  if (raft::IsSnapshotFrame(frame)) {
    status = snapshots_.OnFrame(sender, frame);
  } else if (IsForwardFrame(frame)) {
    status = forwarder_.OnFrame(sender, frame);
  } else if (IsRemovalNotice(frame)) {
    status = DecodeRemovalNotice(frame);
    if (status.ok()) OnNotice(sender);
  } else {
    status = OnRaftFrame(sender, frame);
  }
  if (status.ok()) return;
  bad_frames_.Write(env_.clock->Now(), absl::StrCat(from),
                    absl::StrCat("invalid frame from ", NameOf(from), ": ",
                                 status.message()));
}

absl::Status Replica::OnRaftFrame(raft::NodeId from, absl::string_view frame) {
  absl::StatusOr<raft::Message> message = raft::DecodeMessage(frame);
  if (!message.ok()) return message.status();
  if (const absl::string_view address = AddressIn(*message); !address.empty()) {
    addresses_.Hear(from, std::string(address));
  }
  raft_.Step(env_.clock->Now(), from, *message);
  Pump();
  return absl::OkStatus();
}

void Replica::OnPeerDown(env::PeerId peer) {
  raft_.OnPeerDown(env_.clock->Now(), raft::NodeId(peer));
  Pump();
  forwarder_.OnPeerDown(raft::NodeId(peer));
}

// ---- The log lane: what is queued goes in one write and one sync.

Replica::Batch Replica::TakeBatch() {
  if (writes_.size() == 1) return std::exchange(writes_, {});
  size_t bytes = 0;
  auto end = writes_.begin();
  while (end != writes_.end()) {
    bytes += BytesOf(*end);
    if (bytes > limits_.write_bytes && end != writes_.begin()) break;
    ++end;
  }
  Batch batch(std::make_move_iterator(writes_.begin()),
              std::make_move_iterator(end));
  writes_.erase(writes_.begin(), end);
  return batch;
}

void Replica::SubmitWrites() {
  if (writing_ || writes_.empty()) return;
  writing_ = true;
  auto batch = std::make_shared<Batch>(TakeBatch());
  log_writer_.Write(
      batch, [this, batch](absl::Status status) { OnWritten(*batch, status); });
}

void Replica::OnWritten(Batch& batch, const absl::Status& status) {
  if (stopped_) return;
  if (absl::IsResourceExhausted(status)) return OnDiskFull(batch, status);
  if (!status.ok()) {
    Fail(status);
    return;
  }
  writing_ = false;
  if (std::exchange(disk_full_, false)) {
    transfer_.Reset(TransferReason::kDiskFull);
    env_.logger->Write(LogLevel::kInfo, kRaftSubsystem,
                       "there is disk space for the Raft log again");
  }
  const bool repairing = raft_.repairing();
  raft_.OnPersisted(env_.clock->Now(), batch.back().id);
  snapshots_.OnDurable();
  if (repairing && !raft_.repairing()) {
    env_.logger->Write(LogLevel::kInfo, kRaftSubsystem,
                       "the Raft log is repaired; this server votes again");
  }
  SubmitWrites();
  mirror_.OnDurable();
  Pump();
}

// Nothing of it was written: the same writes go first when there is room.
void Replica::OnDiskFull(Batch& batch, const absl::Status& status) {
  if (!std::exchange(disk_full_, true)) {
    env_.logger->Write(LogLevel::kError, kRaftSubsystem,
                       absl::StrCat(status.message(),
                                    "; writes wait until there is disk space"));
  }
  raft_.OnWriteRefused(env_.clock->Now(), env_.clock->Now() + kDiskFullRetry);
  writes_.insert(writes_.begin(), std::make_move_iterator(batch.begin()),
                 std::make_move_iterator(batch.end()));
  // `writing_` stays: nothing else goes out before the next try.
  retry_timer_ = env_.loop->After(kDiskFullRetry, [this] {
    retry_timer_ = 0;
    writing_ = false;
    SubmitWrites();
  });
  snapshots_.MakeRoom();
  // This server cannot write a vote. If the others cannot elect a leader
  // without that vote, it remains the leader and serves reads.
  if (raft_.CanDoWithoutUs()) TransferLeadership(TransferReason::kDiskFull);
  // They wait for room, or for what the next leader makes of them.
  EndProposals(std::exchange(proposals_, {}));
}

// ---- The state machine and its mirror.

StateStoreWriter::Hooks Replica::MirrorHooks() {
  return {.durable = [this] { return raft_.durable(); },
          .fail = [this](const absl::Status& status) { Fail(status); },
          .freed_space = [this] { snapshots_.MakeRoom(); }};
}

void Replica::ApplyCommitted(const std::vector<raft::EntryPtr>& entries) {
  if (entries.empty()) return;
  for (const raft::EntryPtr& entry : entries) {
    // What was applied last may have changed what the next one means.
    if (!ApplyEntry(*entry) || !MayGoOn()) return;
    snapshots_.OnApplied(*entry);
  }
  raft_.OnApplied(env_.clock->Now(), entries.back()->id.index);
  mirror_.OnApplied();
  applied_();
  if (!std::ranges::all_of(entries, IsKeyCommandEntry)) UpdateMemberQuorum();
  FinishReads();
  // What they wait for goes to members only.
  if (absl::Status status = CheckMembership(); !status.ok()) EndReads(status);
}

absl::Status Replica::CheckMembership() const {
  const auto excludes_us = [this](const raft::Configuration& committed) {
    return !committed.voters.empty() && !committed.Contains(raft_.id());
  };
  // What is not committed yet may not come, but may also make it a member.
  const bool outside = !raft_.configuration().Contains(raft_.id()) &&
                       excludes_us(raft_.ConfigurationAt(raft_.commit()));
  if (!outside && !dismissed_) return absl::OkStatus();
  return MakeError(ErrorCode::kNotAMember,
                   "this server is not a member of the cluster");
}

bool Replica::ApplyEntry(const raft::Entry& entry) {
  fsm::ApplyResult result;
  if (entry.kind == raft::EntryKind::kCommand) {
    absl::StatusOr<fsm::ApplyResult> applied =
        machine_->Apply(entry.id.index, entry.data);
    if (!applied.ok()) {
      // To go on without knowing what it does would be to diverge.
      Fail(applied.status());
      return false;
    }
    result = *std::move(applied);
  } else {
    machine_->AdvanceTo(entry.id.index);
  }
  const auto it = proposals_.find(entry.id.index);
  if (it == proposals_.end()) return true;
  Waiting waiting = std::move(it->second);
  proposals_.erase(it);
  if (waiting.term == entry.id.term && result.passed_on) {
    second_->Await(entry.id.index, std::move(waiting.done));
  } else if (waiting.term == entry.id.term) {
    waiting.done(Applied{entry.id.index, std::move(result)});
  } else {
    waiting.done(MakeError(ErrorCode::kNoLeader,
                           "the write was lost in a leader change"));
  }
  return true;
}

// Nothing of a batch that is not understood to its end gets to the store.
bool Replica::MayGoOn() {
  const absl::Status status = may_go_on_();
  if (!status.ok()) Fail(status);
  return status.ok();
}

// ---- Requests of other servers.

Forwarder::Hooks Replica::ForwarderHooks() {
  return {
      .send =
          [this](raft::NodeId to, env::FramePtr frame) {
            const env::PeerAddress* address = AddressOf(to);
            if (address != nullptr) env_.network->Send(*address, frame);
          },
      .leadership =
          [this] {
            return raft_.role() == raft::Role::kLeader ? raft_.term()
                                                       : kNoLeadership;
          },
      .propose =
          [this](std::string command, ProposeDone done) {
            ProposeHere(std::move(command), std::move(done));
          },
      .serve =
          [this](std::string call, ProposeDone done) {
            serve_(std::move(call), std::move(done));
          },
      .is_member =
          [this](raft::NodeId node) {
            return raft_.configuration().Contains(node);
          },
      .learn = [this](raft::NodeId from,
                      const ForwardAddress& said) { LearnAddress(from, said); },
      .writes =
          [this](raft::NodeId from) { raft_.Hurry(env_.clock->Now(), from); }};
}

// The leader may have moved, too: then neither of the two knows the other's.
void Replica::LearnAddress(raft::NodeId from, const ForwardAddress& said) {
  const raft::Configuration& members = raft_.configuration();
  if (!members.Contains(from) || !members.Contains(said.node) ||
      !fsm::ValidateAddress(said.address).ok()) {
    return;
  }
  if (said.node == raft_.id()) {
    return addresses_.NoteReached(said.node, said.address);
  }
  const auto frame = std::make_shared<const std::string>(EncodeForward(said));
  const auto tell = [this, frame](raft::NodeId node) {
    const env::PeerAddress* to = AddressOf(node);
    if (to != nullptr) env_.network->Send(*to, frame);
  };
  if (said.node != from) return addresses_.Hear(said.node, said.address);
  // It wants to know whether it is right.
  addresses_.Hear(from, said.address, [tell, from] { tell(from); });
  // Without a leader, each of them may be the one that has to know.
  const raft::NodeId leader = raft_.leader();
  for (const raft::NodeId node : members.Members()) {
    const bool concerned = leader == raft::kNoNode || node == leader;
    if (concerned && node != raft_.id() && node != from) tell(node);
  }
}

void Replica::HearAddress(raft::NodeId node, const std::string& address) {
  if (node != raft_.id()) LearnAddress(node, {node, address});
}

bool Replica::HasReached(raft::NodeId node, const std::string& address) {
  // That it reaches itself says nothing.
  return node == raft_.id() ? addresses_.WasReached(node, address)
                            : addresses_.HasReached(node, address);
}

void Replica::SayAddress(const std::string& address) {
  SendToOthers(std::make_shared<const std::string>(
      EncodeForward(ForwardAddress{raft_.id(), address})));
}

// ---- Time.

// A deadline mostly moves away (every heartbeat does that), so the timer stays
// where it is and looks again when it fires.
void Replica::ArmTimer(Instant deadline) {
  deadline_ = deadline;
  if (deadline >= timer_at_) return;
  env_.loop->Cancel(timer_);
  timer_at_ = deadline;
  timer_ =
      env_.loop->After(deadline - env_.clock->Now(), [this] { OnTimer(); });
}

void Replica::OnTimer() {
  timer_at_ = Instant::Never();
  timer_ = 0;
  const Instant now = env_.clock->Now();
  if (now >= deadline_) raft_.OnDeadline(now);
  Pump();
  ArmTimer(deadline_);  // for the early look, which Pump does not arm again
}

void Replica::Fail(const absl::Status& status) {
  if (stopped_) return;
  stopped_ = true;
  snapshots_.Stop();
  mirror_.Stop();
  forwarder_.Stop();
  env_.network->Bind(nullptr);
  CancelTimers();
  env_.loop->Post([failed = std::move(failed_), status]() mutable {
    failed(std::move(status));
  });
}

}  // namespace jaco::server
