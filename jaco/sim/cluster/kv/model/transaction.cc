#include "jaco/sim/cluster/kv/model/transaction.h"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/key_space.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {
namespace {

std::strong_ordering OrderOf(const mvccpb::KeyValue& row,
                             const pb::Compare& compare) {
  switch (compare.target()) {
    case pb::Compare::VERSION:
      return row.version() <=> compare.version();
    case pb::Compare::CREATE:
      return row.create_revision() <=> compare.create_revision();
    case pb::Compare::MOD:
      return row.mod_revision() <=> compare.mod_revision();
    case pb::Compare::VALUE:
      return row.value() <=> compare.value();
    default:
      return row.lease() <=> compare.lease();
  }
}

bool Satisfies(const mvccpb::KeyValue& row, const pb::Compare& compare) {
  const std::strong_ordering order = OrderOf(row, compare);
  switch (compare.result()) {
    case pb::Compare::EQUAL:
      return std::is_eq(order);
    case pb::Compare::GREATER:
      return std::is_gt(order);
    case pb::Compare::LESS:
      return std::is_lt(order);
    default:
      return std::is_neq(order);
  }
}

bool Holds(const pb::Compare& compare, const KeySpace::Rows& rows) {
  if (rows.empty())
    return compare.target() != pb::Compare::VALUE && Satisfies({}, compare);
  return std::ranges::all_of(
      rows, [&](const auto* row) { return Satisfies(*row, compare); });
}

// The operations that will run, each with the place for its response.
using Steps = std::vector<std::pair<const pb::RequestOp*, pb::ResponseOp*>>;

// All comparisons, including nested ones, see the keys before the transaction.
void ChooseBranches(const pb::TxnRequest& request, const KeySpace& keys,
                    int64_t revision, pb::TxnResponse& response, Steps& steps) {
  response.mutable_header();
  response.set_succeeded(
      std::all_of(request.compare().begin(), request.compare().end(),
                  [&](const pb::Compare& compare) {
                    return Holds(compare, keys.Scan(SpanOf(compare), revision));
                  }));
  for (const pb::RequestOp& op :
       response.succeeded() ? request.success() : request.failure()) {
    pb::ResponseOp* result = response.add_responses();
    if (op.has_request_txn()) {
      ChooseBranches(op.request_txn(), keys, revision,
                     *result->mutable_response_txn(), steps);
    } else {
      steps.emplace_back(&op, result);
    }
  }
}

std::optional<Error> FirstError(const Steps& steps, const State& state,
                                const KeySpace& keys) {
  for (const auto& [op, result] : steps) {
    const pb::PutRequest& put = op->request_put();
    if ((put.ignore_value() || put.ignore_lease()) &&
        keys.Find(put.key(), state.revision) == nullptr) {
      return Error::kKeyNotFound;
    }
    if (put.lease() != 0 && state.FindLease(put.lease()) == nullptr)
      return Error::kLeaseNotFound;
  }
  for (const auto& [op, result] : steps) {
    if (const auto error = state.CheckReadable(op->request_range().revision()))
      return error;
  }
  return std::nullopt;
}

}  // namespace

Outcome RunTransaction(const pb::TxnRequest& request, const State& state,
                       const KeySpace& keys, KeySpace* writable) {
  pb::TxnResponse response;
  Steps steps;
  ChooseBranches(request, keys, state.revision, response, steps);
  if (const auto error = FirstError(steps, state, keys)) return Failure(*error);
  const auto current = [&] {
    return writable == nullptr ? state.revision : keys.revision();
  };
  const auto store = [&](auto* place, auto value) {
    *place = std::move(value);
    place->mutable_header()->set_revision(current());
  };
  for (const auto& [op, result] : steps) {
    if (op->has_request_range()) {
      const int64_t asked = op->request_range().revision();
      store(result->mutable_response_range(),
            keys.Range(op->request_range(), asked > 0 ? asked : current()));
      continue;
    }
    JACO_CHECK(writable != nullptr);
    if (op->has_request_put()) {
      store(result->mutable_response_put(),
            writable->Put(op->request_put(), state.revision + 1));
    } else {
      store(result->mutable_response_delete_range(),
            writable->Delete(op->request_delete_range(), state.revision + 1));
    }
  }
  return Success(std::move(response), current());
}

}  // namespace jaco::sim::key_api
