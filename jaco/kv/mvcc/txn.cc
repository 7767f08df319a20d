#include "jaco/kv/mvcc/txn.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "jaco/kv/mvcc/compare.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/mvcc/operations.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/mvcc/write_txn.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::ResponseOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

// Records which branch is taken in a transaction and in its nested
// transactions.
struct Plan {
  const google::protobuf::RepeatedPtrField<RequestOp>& operations() const {
    return succeeded ? request->success() : request->failure();
  }

  const TxnRequest* request = nullptr;
  bool succeeded = true;
  std::vector<Plan> inner;  // Nested transactions, in operation order.
};

// Prefetches the keys that the transaction is likely to read, in one batch.
// That does not pay for a single compare-and-put.
absl::Status ExpectKeys(const TxnRequest& request, Store& rows) {
  if (request.compare_size() + request.success_size() <= 2)
    return absl::OkStatus();
  std::vector<absl::string_view> keys;
  for (const auto& compare : request.compare()) {
    if (compare.range_end().empty()) keys.emplace_back(compare.key());
  }
  for (const RequestOp& operation : request.success()) {
    if (operation.has_request_put()) {
      keys.emplace_back(operation.request_put().key());
    }
  }
  return keys.size() > 1 ? rows.Expect(keys) : absl::OkStatus();
}

absl::StatusOr<Plan> Decide(const TxnRequest& request, Store& rows) {
  Plan plan{.request = &request};
  absl::Status expected = ExpectKeys(request, rows);
  if (!expected.ok()) return expected;
  for (const auto& compare : request.compare()) {
    const absl::StatusOr<bool> holds = Holds(compare, rows);
    if (!holds.ok()) return holds.status();
    plan.succeeded = *holds;
    if (!plan.succeeded) break;
  }
  for (const RequestOp& operation : plan.operations()) {
    if (!operation.has_request_txn()) continue;
    absl::StatusOr<Plan> inner = Decide(operation.request_txn(), rows);
    if (!inner.ok()) return inner.status();
    plan.inner.push_back(*std::move(inner));
  }
  return plan;
}

// Calls `check` for each operation that will run, in order. Returns the first
// error.
template <typename Check>
absl::Status CheckEach(const Plan& plan, const Check& check) {
  size_t next_inner = 0;
  for (const RequestOp& operation : plan.operations()) {
    const absl::Status status = operation.has_request_txn()
                                    ? CheckEach(plan.inner[next_inner++], check)
                                    : check(operation);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status CheckPuts(const Plan& plan, Operations& operations) {
  return CheckEach(plan, [&](const RequestOp& operation) {
    if (!operation.has_request_put()) return absl::OkStatus();
    const absl::Status kept = operations.CheckKept(operation.request_put());
    return kept.ok() ? operations.CheckLease(operation.request_put()) : kept;
  });
}

absl::Status CheckRanges(const Plan& plan, const Store& rows) {
  return CheckEach(plan, [&](const RequestOp& operation) {
    if (!operation.has_request_range()) return absl::OkStatus();
    return RevisionToRead(rows, operation.request_range().revision()).status();
  });
}

// Moves `response` to `out`, or returns its error.
template <typename Response>
absl::Status Move(absl::StatusOr<Response> response, Response* out) {
  if (!response.ok()) return response.status();
  *out = *std::move(response);
  return absl::OkStatus();
}

absl::Status Run(const Plan& plan, Operations& operations, TxnResponse* out);

absl::Status RunOperation(const RequestOp& operation, const Plan* inner,
                          Operations& operations, ResponseOp* out) {
  switch (operation.request_case()) {
    case RequestOp::kRequestRange:
      return Move(operations.Range(operation.request_range()),
                  out->mutable_response_range());
    case RequestOp::kRequestPut:
      return Move(operations.Put(operation.request_put()),
                  out->mutable_response_put());
    case RequestOp::kRequestDeleteRange:
      return Move(operations.DeleteRange(operation.request_delete_range()),
                  out->mutable_response_delete_range());
    case RequestOp::kRequestTxn:
      // A nested transaction's response has a header, but the header is empty.
      out->mutable_response_txn()->mutable_header();
      return Run(*inner, operations, out->mutable_response_txn());
    case RequestOp::REQUEST_NOT_SET:
      break;
  }
  return absl::InternalError("an empty operation passed validation");
}

absl::Status Run(const Plan& plan, Operations& operations, TxnResponse* out) {
  out->set_succeeded(plan.succeeded);
  size_t next_inner = 0;
  for (const RequestOp& operation : plan.operations()) {
    const Plan* inner =
        operation.has_request_txn() ? &plan.inner[next_inner++] : nullptr;
    const absl::Status status =
        RunOperation(operation, inner, operations, out->add_responses());
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Returns true if `pass` holds for every operation in both branches, recursing
// into nested transactions.
template <typename Pass>
bool All(const TxnRequest& request, const Pass& pass) {
  const auto passes = [&](const RequestOp& operation) {
    return operation.has_request_txn() ? All(operation.request_txn(), pass)
                                       : pass(operation);
  };
  return std::all_of(request.success().begin(), request.success().end(),
                     passes) &&
         std::all_of(request.failure().begin(), request.failure().end(),
                     passes);
}

}  // namespace

absl::StatusOr<TxnResponse> RunTxn(const TxnRequest& request,
                                   const LeaseTable& leases, Store& rows,
                                   WriteTxn& txn, AnswerSize& answer) {
  const absl::StatusOr<Plan> plan = Decide(request, rows);
  if (!plan.ok()) return plan.status();
  Operations operations(txn, leases, answer);
  absl::Status status = CheckPuts(*plan, operations);
  if (status.ok()) status = CheckRanges(*plan, rows);
  TxnResponse response;
  if (status.ok()) status = Run(*plan, operations, &response);
  if (!status.ok()) return status;
  response.mutable_header()->set_revision(txn.revision());
  return response;
}

bool IsReadOnly(const TxnRequest& request) {
  return All(request, [](const RequestOp& operation) {
    return operation.has_request_range();
  });
}

bool IsSerializable(const TxnRequest& request) {
  return All(request, [](const RequestOp& operation) {
    return operation.has_request_range() &&
           operation.request_range().serializable();
  });
}

}  // namespace jaco::kv
