#include "jaco/sim/cluster/kv/model/request_rules.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/accounts.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {
namespace {

// Returns nullptr for an empty operation.
const Message* RequestIn(const pb::RequestOp& op) {
  if (op.has_request_range()) return &op.request_range();
  if (op.has_request_put()) return &op.request_put();
  if (op.has_request_delete_range()) return &op.request_delete_range();
  return op.has_request_txn() ? &op.request_txn() : nullptr;
}

// Visits `request` and all requests nested in either of its branches.
void VisitNested(const Message& request,
                 absl::FunctionRef<void(const Message&)> visit) {
  visit(request);
  const auto* txn = As<pb::TxnRequest>(request);
  if (txn == nullptr) return;
  for (const auto* branch : {&txn->success(), &txn->failure()}) {
    for (const pb::RequestOp& op : *branch) {
      if (const Message* inner = RequestIn(op)) VisitNested(*inner, visit);
    }
  }
}

// Returns true if one operation of a branch puts a key that another one writes.
bool WritesTwice(
    const google::protobuf::RepeatedPtrField<pb::RequestOp>& branch) {
  if (branch.size() < 2) return false;
  std::vector<std::pair<int, std::string>> puts;
  std::vector<std::pair<int, Span>> writes;
  for (int i = 0; i < branch.size(); ++i) {
    VisitNested(*RequestIn(branch[i]), [&](const Message& request) {
      if (const auto* put = As<pb::PutRequest>(request)) {
        puts.emplace_back(i, put->key());
        writes.emplace_back(i, Span{put->key()});
      } else if (const auto* deletion = As<pb::DeleteRangeRequest>(request)) {
        writes.emplace_back(i, SpanOf(*deletion));
      }
    });
  }
  for (const auto& [i, key] : puts) {
    for (const auto& [j, span] : writes) {
      if (i != j && span.Contains(key)) return true;
    }
  }
  return false;
}

std::optional<Error> ValidateParts(const pb::TxnRequest& txn, int budget,
                                   int depth) {
  budget -=
      std::max({txn.compare_size(), txn.success_size(), txn.failure_size()});
  if (budget < 0 || depth > kNestingLimit) return Error::kTooManyOperations;
  for (const pb::Compare& compare : txn.compare()) {
    if (compare.key().empty()) return Error::kKeyNotProvided;
    if (!pb::Compare::CompareTarget_IsValid(compare.target()) ||
        !pb::Compare::CompareResult_IsValid(compare.result())) {
      return Error::kCompareInvalid;
    }
  }
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& op : *branch) {
      const Message* inner = RequestIn(op);
      if (inner == nullptr) return Error::kKeyNotFound;
      const auto error = op.has_request_txn() ? ValidateParts(op.request_txn(),
                                                              budget, depth + 1)
                                              : Validate(*inner);
      if (error.has_value()) return error;
    }
  }
  return std::nullopt;
}

std::optional<Error> ValidateTxn(const pb::TxnRequest& txn) {
  std::optional<Error> error = ValidateParts(txn, kOperationsLimit, 0);
  if (error.has_value()) return error;
  VisitNested(txn, [&](const Message& request) {
    const auto* inner = As<pb::TxnRequest>(request);
    if (inner != nullptr &&
        (WritesTwice(inner->success()) || WritesTwice(inner->failure()))) {
      error = Error::kDuplicateKey;
    }
  });
  return error;
}

template <typename... T>
bool LacksKey(const Message& request) {
  return ((Is<T>(request) && static_cast<const T&>(request).key().empty()) ||
          ...);
}

template <typename... T>
bool LacksName(const Message& request) {
  return ((Is<T>(request) && static_cast<const T&>(request).name().empty()) ||
          ...);
}

template <typename... T>
bool LacksLeader(const Message& request) {
  return ((Is<T>(request) && !static_cast<const T&>(request).has_leader()) ||
          ...);
}

void AddNeeds(const Message& request, Needs& needs) {
  const auto write = [&](const Span& span, bool reads) {
    needs.writes.push_back(span);
    if (reads) needs.reads.push_back(span);
  };
  const auto store = [&](const Span& span, bool reads, int64_t lease) {
    write(span, reads);
    needs.space = true;
    if (lease != 0) needs.leases.insert(lease);
  };
  if (const auto* range = As<pb::RangeRequest>(request)) {
    needs.reads.push_back(SpanOf(*range));
  } else if (const auto* put = As<pb::PutRequest>(request)) {
    store({put->key()}, put->prev_kv(), put->lease());
  } else if (const auto* deletion = As<pb::DeleteRangeRequest>(request)) {
    write(SpanOf(*deletion), deletion->prev_kv());
  } else if (const auto* txn = As<pb::TxnRequest>(request)) {
    for (const auto& compare : txn->compare()) {
      needs.reads.push_back(SpanOf(compare));
    }
  } else if (const auto* watch = As<pb::WatchCreateRequest>(request)) {
    needs.reads.push_back(SpanOf(*watch));
  } else if (Is<pb::LeaseGrantRequest>(request)) {
    needs.space = true;
  } else if (const auto* revoke = As<pb::LeaseRevokeRequest>(request)) {
    needs.leases.insert(revoke->id());
  } else if (const auto* ttl = As<pb::LeaseTimeToLiveRequest>(request)) {
    needs.leases.insert(ttl->id());
    needs.lease_use = authpb::Permission::READ;
  } else if (Is<pb::LeaseLeasesRequest>(request)) {
    needs.all_leases = true;
    needs.lease_use = authpb::Permission::READ;
  } else if (const auto* lock = As<v3lockpb::LockRequest>(request)) {
    store(QueueOf(lock->name()), true, lock->lease());
  } else if (const auto* unlock = As<v3lockpb::UnlockRequest>(request)) {
    write({unlock->key()}, false);
  } else if (const auto* campaign =
                 As<v3electionpb::CampaignRequest>(request)) {
    store(QueueOf(campaign->name()), true, campaign->lease());
  } else if (const auto* proclaim =
                 As<v3electionpb::ProclaimRequest>(request)) {
    store({proclaim->leader().key()}, true, proclaim->leader().lease());
  } else if (const auto* resign = As<v3electionpb::ResignRequest>(request)) {
    write({resign->leader().key()}, true);
  } else if (const auto* leader = As<v3electionpb::LeaderRequest>(request)) {
    needs.reads.push_back(QueueOf(leader->name()));
  } else if (const auto* renewal = As<pb::LeaseKeepAliveRequest>(request)) {
    needs.leases.insert(renewal->id());
  } else if (Is<pb::AuthenticateRequest>(request)) {
    needs.login = false;
  } else if (const auto* alarm = As<pb::AlarmRequest>(request)) {
    needs.root = alarm->action() != pb::AlarmRequest::GET;
  } else {
    needs.root = !Is<pb::StatusRequest>(request);
  }
}

// Returns the operation that `txn` runs if the key of `leader` still exists.
pb::RequestOp& IfStillThere(const v3electionpb::LeaderKey& leader,
                            pb::TxnRequest& txn) {
  pb::Compare& compare = *txn.add_compare();
  compare.set_key(leader.key());
  compare.set_target(pb::Compare::CREATE);
  compare.set_create_revision(leader.rev());
  return *txn.add_success();
}

bool HasWrites(const Message& txn) {
  bool writes = false;
  VisitNested(txn, [&](const Message& part) {
    writes |= Is<pb::PutRequest, pb::DeleteRangeRequest>(part);
  });
  return writes;
}

std::string SignatureOfPayload(const Message& payload) {
  std::string signature = payload.GetDescriptor()->name() + " ";
  payload.AppendToString(&signature);
  return signature;
}

bool FailedWithAny(const Outcome& outcome,
                   std::initializer_list<Error> errors) {
  return std::ranges::any_of(
      errors, [&](Error error) { return outcome.FailedWith(error); });
}

}  // namespace

std::optional<Error> Validate(const Message& request) {
  if (Is<pb::PutRequest, pb::DeleteRangeRequest, pb::TxnRequest>(request) &&
      request.ByteSizeLong() >= kRequestBytesLimit) {
    return Error::kRequestTooLarge;
  }
  if (LacksKey<pb::RangeRequest, pb::PutRequest, pb::DeleteRangeRequest,
               v3lockpb::UnlockRequest>(request)) {
    return Error::kKeyNotProvided;
  }
  if (const auto* range = As<pb::RangeRequest>(request)) {
    if (!pb::RangeRequest::SortOrder_IsValid(range->sort_order()) ||
        !pb::RangeRequest::SortTarget_IsValid(range->sort_target())) {
      return Error::kSortOptionInvalid;
    }
  } else if (const auto* put = As<pb::PutRequest>(request)) {
    if (put->ignore_value() && !put->value().empty())
      return Error::kValueProvided;
    if (put->ignore_lease() && put->lease() != 0) return Error::kLeaseProvided;
  } else if (const auto* txn = As<pb::TxnRequest>(request)) {
    return ValidateTxn(*txn);
  } else if (const auto* grant = As<pb::LeaseGrantRequest>(request)) {
    if (grant->ttl() > kTtlLimit) return Error::kLeaseTtlTooLarge;
  } else if (LacksName<pb::AuthUserAddRequest,
                       pb::AuthUserChangePasswordRequest>(request)) {
    return Error::kUserNameEmpty;
  } else if (LacksLeader<v3electionpb::ProclaimRequest,
                         v3electionpb::ResignRequest>(request)) {
    return Error::kElectionLeaderMissing;
  }
  return std::nullopt;
}

Needs NeedsOf(const Message& request) {
  Needs needs;
  VisitNested(request, [&](const Message& part) { AddNeeds(part, needs); });
  return needs;
}

bool MayBeStale(const Message& request) {
  bool stale = true;
  VisitNested(request, [&](const Message& part) {
    const auto* range = As<pb::RangeRequest>(part);
    stale &= range != nullptr ? range->serializable()
                              : Is<pb::TxnRequest, pb::WatchCreateRequest,
                                   pb::StatusRequest, pb::AlarmRequest>(part);
  });
  return stale;
}

std::string SignatureOf(const Message& request) {
  if (Is<pb::TxnRequest>(request)) {
    return HasWrites(request) ? SignatureOfPayload(request) : "";
  }
  if (Is<pb::PutRequest, pb::DeleteRangeRequest, pb::CompactionRequest,
         pb::LeaseGrantRequest, pb::LeaseRevokeRequest>(request)) {
    return SignatureOfPayload(request);
  }
  kv::Command command;
  if (const auto* unlock = As<v3lockpb::UnlockRequest>(request)) {
    command.mutable_delete_range()->set_key(unlock->key());
  } else if (const auto* resign = As<v3electionpb::ResignRequest>(request)) {
    IfStillThere(resign->leader(), *command.mutable_txn())
        .mutable_request_delete_range()
        ->set_key(resign->leader().key());
  } else if (const auto* proclaim =
                 As<v3electionpb::ProclaimRequest>(request)) {
    pb::PutRequest& put =
        *IfStillThere(proclaim->leader(), *command.mutable_txn())
             .mutable_request_put();
    put.set_key(proclaim->leader().key());
    put.set_value(proclaim->value());
    put.set_lease(proclaim->leader().lease());
  } else {
    auto change = AccountChangeOf(request);
    return change.has_value() ? SignatureOfChange(*change) : "";
  }
  return SignatureOfCommand(command);
}

std::string SignatureOfCommand(const kv::Command& command) {
  const auto* const payload =
      kv::Command::descriptor()->FindFieldByNumber(command.payload_case());
  JACO_CHECK(payload != nullptr);
  return SignatureOfPayload(
      kv::Command::GetReflection()->GetMessage(command, payload));
}

std::string SignatureOfChange(const fsm::KeyAccessChange& change) {
  if (change.has_add_user()) return "user " + change.add_user().name();
  if (change.has_set_password())
    return "password " + change.set_password().name();
  return "accounts " + change.SerializeAsString();
}

bool IsTransient(const Outcome& outcome) {
  if (outcome.ok()) return false;
  const absl::string_view text = outcome.status.message();
  if (!absl::StartsWith(text, "etcdserver: ")) {
    // Any other text comes from the connection or from the server's disk.
    return !absl::StartsWith(text, "election: ") &&
           !absl::StartsWith(text, "mutex: ") &&
           !absl::StartsWith(text, "RangeStream ") &&
           !outcome.FailedWith(Error::kElectionLeaderMissing);
  }
  return absl::StartsWith(text, ExpectedText(Error::kTimeout)) ||
         FailedWithAny(outcome, {Error::kNoLeader, Error::kLeaderChanged,
                                 Error::kTooManyRequests, Error::kNotCapable,
                                 Error::kStopped, Error::kUnhealthyCluster,
                                 Error::kDeadlineExceeded});
}

bool RulesOutEffect(const Outcome& outcome) {
  return !outcome.ok() &&
         (!IsTransient(outcome) ||
          FailedWithAny(outcome,
                        {Error::kNoLeader, Error::kLeaderChanged,
                         Error::kTooManyRequests, Error::kNotCapable}));
}

}  // namespace jaco::sim::key_api
