// The part of CallChecker that follows the committed log.

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <cstdint>
#include <memory>

#include "absl/strings/str_cat.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/alarm/alarm_state.pb.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/model/call_checker.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"

namespace jaco::sim::key_api {

void CallChecker::OnCommitted(const raft::Entry& entry, Instant now) {
  committed_ = entry.id.index.value();
  if (entry.kind != raft::EntryKind::kCommand) return;
  if (const auto payload = fsm::KeysPayload(entry.data)) {
    const auto command = std::make_shared<kv::Command>();
    JACO_CHECK(command->ParseFromArray(payload->data(),
                                       static_cast<int>(payload->size())));
    command->clear_proposal_id();
    if (!command->has_group()) return OnCommand(command, entry.id, now);
    for (kv::Command& member : *command->mutable_group()->mutable_commands()) {
      member.set_authorized_at(command->authorized_at());
      OnCommand({command, &member}, entry.id, now);
    }
    return;
  }
  google::protobuf::UnknownFieldSet fields;
  JACO_CHECK(fields.ParseFromString(entry.data));
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() == fsm::RoleState::kCommand) {
      fsm::KeyAccessChange change;
      JACO_CHECK(change.ParseFromString(field.length_delimited()));
      const Outcome outcome =
          model_.Apply(change, committed_, now)
              ? Success(pb::AuthStatusResponse(), model_.latest().revision)
              : Failure(Error::kAuthRevisionOld);
      const auto calls = ledger_.OnEntry(
          SignatureOfChange(change), {committed_, now, Share(change), outcome});
      if (const CallPtr call = access_.FindLockout(calls)) {
        ReportAccess(*call, "auth is enabled without a root user");
      }
    } else if (field.number() == fsm::AlarmState::kCommand) {
      fsm::KeyAlarmSet set;
      JACO_CHECK(set.ParseFromString(field.length_delimited()));
      model_.Apply(set, committed_, now);
      ExpectAlarm(static_cast<pb::AlarmType>(set.alarm().type()));
    }
  }
}

void CallChecker::OnCommand(const std::shared_ptr<const kv::Command>& shared,
                            raft::EntryId id, Instant now) {
  const kv::Command& command = *shared;
  // Clients see these only in how long leases last, which `promises_` checks.
  if (command.has_lease_times()) return;
  const State before = model_.latest();
  const Outcome outcome = model_.Apply(command, id, now);
  const State& after = model_.latest();
  const bool needs_call = outcome.ok() && NeedsCall(command, now);
  const auto calls = ledger_.OnEntry(
      SignatureOfCommand(command),
      {committed_, now, shared, outcome, needs_call, before.revision});
  if (const CallPtr call = access_.FindForbiddenWrite(command, calls, now)) {
    ReportAccess(*call, "the write was committed without permission");
  }
  if (command.has_lease_grant() && outcome.ok()) {
    const Lease& lease = after.leases->at(command.lease_grant().id());
    promises_.Promise(command.lease_grant().id(), lease, now, lease.ttl,
                      nullptr);
  }
  for (const int64_t expired : command.leases_expired().ids()) {
    const Lease* lease = before.FindLease(expired);
    if (lease != nullptr && after.FindLease(expired) == nullptr) {
      promises_.OnExpired(expired, *lease, now);
    }
  }
  if (command.has_txn() && after.revision > before.revision) {
    CheckLockKeyRemoval(after.revision);
  }
}

bool CallChecker::NeedsCall(const kv::Command& command, Instant now) const {
  switch (command.payload_case()) {
    case kv::Command::kPut:
      return command.put().key() >= kLockKeys;
    case kv::Command::kDeleteRange:
      return command.delete_range().key() >= kLockKeys;
    case kv::Command::kTxn:  // Servers write the keys of locks themselves.
      return std::ranges::any_of(
          NeedsOf(command.txn()).writes,
          [](const Span& span) { return span.key >= kBulkKeys; });
    case kv::Command::kLeaseGrant:
      return command.lease_grant().id() <= kOwnLeasesMax;
    case kv::Command::kLeaseRevoke:
      return command.lease_revoke().id() <= kOwnLeasesMax;
    case kv::Command::kCompact: {
      if (revisions_kept_ > 0) {
        return command.compact().revision() >
               model_.latest().revision - revisions_kept_;
      }
      // The leader may compact up to a revision that is old enough.
      const Duration age =
          now -
          model_.FromRevision(command.compact().revision()).front().committed;
      const Duration drift =
          options_.retention * options_.drift_ppm / 1'000'000;
      return options_.retention == Duration() ||
             age < options_.retention - drift;
    }
    default:
      return false;
  }
}

void CallChecker::CheckLockKeyRemoval(int64_t revision) {
  for (const mvccpb::Event& event : model_.keys().EventsOf(revision)) {
    const auto calls = withdrawals_.find(event.kv().key());
    if (event.type() == mvccpb::Event::DELETE && calls != withdrawals_.end() &&
        calls->second == 0) {
      findings_.Report("lock",
                       absl::StrCat("a server deleted ", event.kv().key(),
                                    " while its client held the lock"),
                       WriteOf(revision));
    }
  }
}

}  // namespace jaco::sim::key_api
