#include "jaco/sim/cluster/kv/model/etcd_model.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/kv/alarm/alarm_state.pb.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"
#include "jaco/sim/cluster/kv/model/transaction.h"

namespace jaco::sim::key_api {
namespace {

constexpr int64_t kShortestTtl = 2;

// Replaces `shared`, which earlier states also use, with a copy to be changed.
template <typename T>
T& Unshare(std::shared_ptr<const T>& shared) {
  const auto copy = std::make_shared<T>(*shared);
  shared = copy;
  return *copy;
}

Outcome CompactTo(int64_t revision, State& state) {
  if (revision > state.revision) return Failure(Error::kFutureRevision);
  // A store that was never compacted accepts revision 0.
  if (revision <= (state.compacted == 0 ? -1 : state.compacted)) {
    return Failure(Error::kCompacted);
  }
  state.compacted = revision;
  return Success(pb::CompactionResponse(), state.revision);
}

Outcome GrantLease(const pb::LeaseGrantRequest& request, State& state) {
  if (state.FindLease(request.id()) != nullptr) {
    return Failure(Error::kLeaseExists);
  }
  pb::LeaseGrantResponse response;
  response.set_id(request.id());
  response.set_ttl(std::max(request.ttl(), kShortestTtl));
  Unshare(state.leases)[request.id()] = {response.ttl(), state.index};
  return Success(std::move(response), state.revision);
}

}  // namespace

const Lease* State::FindLease(int64_t id) const {
  const auto found = leases->find(id);
  return found == leases->end() ? nullptr : &found->second;
}

bool State::HasAlarm(pb::AlarmType type) const {
  return std::ranges::any_of(
      *alarms, [&](const auto& alarm) { return alarm.first.first == type; });
}

std::optional<Error> State::CheckReadable(int64_t asked) const {
  if (asked > revision) return Error::kFutureRevision;
  if (asked > 0 && asked < compacted) return Error::kCompacted;
  return std::nullopt;
}

Window EtcdModel::Since(uint64_t index) const {
  const auto later =
      std::ranges::upper_bound(states_, index, {}, &State::index);
  return Window(states_).subspan(
      static_cast<size_t>(later - states_.begin() - 1));
}

Window EtcdModel::FromRevision(int64_t revision) const {
  const auto first =
      std::ranges::lower_bound(states_, revision, {}, &State::revision);
  return Window(states_).subspan(static_cast<size_t>(first - states_.begin()));
}

State& EtcdModel::AddState(uint64_t index, Instant now) {
  JACO_CHECK(index >= latest().index);
  State state = latest();
  state.index = index;
  state.committed = now;
  return states_.emplace_back(std::move(state));
}

Outcome EtcdModel::Apply(const kv::Command& command, raft::EntryId id,
                         Instant now) {
  if (!command.has_leases_expired()) {
    State& state = AddState(id.index.value(), now);
    Outcome outcome = Execute(command, state);
    state.revision = keys_.revision();
    return outcome;
  }
  if (command.leases_expired().term() == id.term.value()) {
    for (const int64_t lease : command.leases_expired().ids()) {
      EndLease(lease, AddState(id.index.value(), now));
    }
  }
  return Success(pb::LeaseRevokeResponse(), keys_.revision());
}

Outcome EtcdModel::Execute(const kv::Command& command, State& state) {
  switch (command.payload_case()) {
    case kv::Command::kPut: {
      const pb::PutRequest& put = command.put();
      if (const auto error = Validate(put)) return Failure(*error);
      // A transaction reports these two errors in the opposite order.
      if (put.lease() != 0 && state.FindLease(put.lease()) == nullptr) {
        return Failure(Error::kLeaseNotFound);
      }
      if ((put.ignore_value() || put.ignore_lease()) &&
          keys_.Find(put.key(), state.revision) == nullptr) {
        return Failure(Error::kKeyNotFound);
      }
      return Success(keys_.Put(put, state.revision + 1), state.revision + 1);
    }
    case kv::Command::kDeleteRange: {
      if (const auto error = Validate(command.delete_range())) {
        return Failure(*error);
      }
      auto response = keys_.Delete(command.delete_range(), state.revision + 1);
      return Success(std::move(response), keys_.revision());
    }
    case kv::Command::kTxn:
      if (const auto error = Validate(command.txn())) return Failure(*error);
      return RunTransaction(command.txn(), state, keys_, &keys_);
    case kv::Command::kCompact:
      return CompactTo(command.compact().revision(), state);
    case kv::Command::kLeaseGrant:
      return GrantLease(command.lease_grant(), state);
    case kv::Command::kLeaseRevoke:
      if (state.FindLease(command.lease_revoke().id()) == nullptr) {
        return Failure(Error::kLeaseNotFound);
      }
      EndLease(command.lease_revoke().id(), state);
      return Success(pb::LeaseRevokeResponse(), state.revision);
    default:
      JACO_CHECK_MSG(false,
                     "imports and restores must wait until the etcd clients "
                     "have finished");
  }
}

void EtcdModel::EndLease(int64_t id, State& state) {
  for (const std::string& key : keys_.AttachedTo(id, state.revision)) {
    keys_.Delete(RequestFor<pb::DeleteRangeRequest>({key}), state.revision + 1);
  }
  Unshare(state.leases).erase(id);
  state.revision = keys_.revision();
}

bool EtcdModel::Apply(const fsm::KeyAccessChange& change, uint64_t index,
                      Instant now) {
  return Unshare(AddState(index, now).accounts).Apply(change, index);
}

void EtcdModel::Apply(const fsm::KeyAlarmSet& set, uint64_t index,
                      Instant now) {
  State::Alarms& alarms = Unshare(AddState(index, now).alarms);
  const std::pair key(static_cast<pb::AlarmType>(set.alarm().type()),
                      set.alarm().node_id());
  if (set.raised() && key.first != pb::NONE) {
    alarms.try_emplace(key, set.alarm().low_disk());
  } else if (alarms.contains(key) &&
             (alarms.at(key) || !set.alarm().low_disk())) {
    alarms.erase(key);
  }
}

}  // namespace jaco::sim::key_api
