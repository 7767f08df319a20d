#include "jaco/sim/cluster/kv/model/reads.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/accounts.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/key_space.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/transaction.h"

namespace jaco::sim::key_api {
namespace {

std::optional<Outcome> ReadAccounts(const Message& request,
                                    const Accounts& accounts,
                                    int64_t revision) {
  // Clients send these only for an unknown member, to test who may call them.
  if (Is<pb::MemberRemoveRequest, pb::MemberPromoteRequest,
         pb::MemberUpdateRequest>(request)) {
    return Failure(Error::kMemberNotFound);
  }
  if (Is<pb::AuthStatusRequest>(request)) {
    pb::AuthStatusResponse response;
    response.set_enabled(accounts.enabled);
    response.set_authrevision(accounts.revision);
    return Success(std::move(response), revision);
  }
  if (Is<pb::AuthUserListRequest>(request)) {
    pb::AuthUserListResponse response;
    for (const auto& [name, user] : accounts.users) response.add_users(name);
    return Success(std::move(response), revision);
  }
  if (Is<pb::AuthRoleListRequest>(request)) {
    pb::AuthRoleListResponse response;
    for (const auto& [name, role] : accounts.roles) response.add_roles(name);
    return Success(std::move(response), revision);
  }
  if (const auto* get = As<pb::AuthUserGetRequest>(request)) {
    if (!accounts.users.contains(get->name())) {
      return Failure(Error::kUserNotFound);
    }
    pb::AuthUserGetResponse response;
    for (const std::string& role : accounts.users.at(get->name()).roles) {
      response.add_roles(role);
    }
    return Success(std::move(response), revision);
  }
  if (const auto* get = As<pb::AuthRoleGetRequest>(request)) {
    if (!accounts.roles.contains(get->role())) {
      return Failure(Error::kRoleNotFound);
    }
    pb::AuthRoleGetResponse response;
    for (const auto& [span, type] : accounts.roles.at(get->role())) {
      auto& permission = *response.add_perm() =
          RequestFor<authpb::Permission>(span);
      permission.set_permtype(type);
    }
    return Success(std::move(response), revision);
  }
  return std::nullopt;
}

// ACTIVATE lists the alarm once it is raised, and DEACTIVATE lists it if it was
// raised before.
pb::AlarmResponse ListAlarms(const pb::AlarmRequest& request,
                             const State& state) {
  pb::AlarmResponse response;
  for (const auto& [alarm, automatic] : *state.alarms) {
    const bool is_listed =
        request.action() == pb::AlarmRequest::GET
            ? request.alarm() == pb::NONE || request.alarm() == alarm.first
            : alarm == std::pair(request.alarm(), request.memberid());
    if (!is_listed) continue;
    pb::AlarmMember& member = *response.add_alarms();
    member.set_alarm(alarm.first);
    member.set_memberid(alarm.second);
  }
  return response;
}

}  // namespace

std::optional<Outcome> PredictRead(const Message& request, const State& state,
                                   const KeySpace& keys, int64_t any_revision) {
  if (const auto* range = As<pb::RangeRequest>(request)) {
    const int64_t asked = range->revision();
    if (const auto error = state.CheckReadable(asked)) return Failure(*error);
    return Success(keys.Range(*range, asked > 0 ? asked : state.revision),
                   state.revision);
  }
  if (const auto* txn = As<pb::TxnRequest>(request)) {
    return RunTransaction(*txn, state, keys, nullptr);
  }
  if (Is<pb::LeaseLeasesRequest>(request)) {
    pb::LeaseLeasesResponse response;
    for (const auto& [id, lease] : *state.leases) {
      response.add_leases()->set_id(id);
    }
    return Success(std::move(response), any_revision);
  }
  if (const auto* leader = As<v3electionpb::LeaderRequest>(request)) {
    const auto* owner = OwnerOf(leader->name(), keys, state.revision);
    if (owner == nullptr) return Failure(Error::kElectionNoLeader);
    v3electionpb::LeaderResponse response;
    *response.mutable_kv() = *owner;
    return Success(std::move(response), state.revision);
  }
  if (const auto* alarm = As<pb::AlarmRequest>(request)) {
    return Success(ListAlarms(*alarm, state), any_revision);
  }
  if (Is<pb::DefragmentRequest>(request)) {
    return Success(pb::DefragmentResponse(), any_revision);
  }
  if (const auto* downgrade = As<pb::DowngradeRequest>(request)) {
    if (downgrade->action() == pb::DowngradeRequest::CANCEL) {
      return Failure(Error::kNoDowngrade);
    }
    return Failure(absl::StartsWith(downgrade->version(), "3.5")
                       ? Error::kDowngradeVersionInvalid
                       : Error::kDowngradeVersionFormat);
  }
  return ReadAccounts(request, *state.accounts, any_revision);
}

const mvccpb::KeyValue* OwnerOf(const std::string& name, const KeySpace& keys,
                                int64_t revision) {
  const KeySpace::Rows rows = keys.Scan(QueueOf(name), revision);
  return rows.empty()
             ? nullptr
             : std::ranges::min(rows, {}, &mvccpb::KeyValue::create_revision);
}

}  // namespace jaco::sim::key_api
