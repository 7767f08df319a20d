#include "jaco/kv/mvcc/check.h"

#include <algorithm>
#include <cstdint>

#include "absl/status/status.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "jaco/kv/mvcc/touched_keys.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {
namespace {

using etcd::Error;
using etcd::MakeError;
using etcdserverpb::Compare;
using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::LeaseGrantRequest;
using etcdserverpb::PutRequest;
using etcdserverpb::RangeRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

using RequestOps = google::protobuf::RepeatedPtrField<RequestOp>;

absl::Status CheckCompare(const Compare& compare) {
  if (compare.key().empty()) return MakeError(Error::kKeyNotProvided);
  if (!Compare::CompareTarget_IsValid(compare.target()) ||
      !Compare::CompareResult_IsValid(compare.result())) {
    return MakeError(Error::kCompareInvalid);
  }
  return absl::OkStatus();
}

absl::Status CheckForm(const TxnRequest& request, int operations_max);

absl::Status CheckForm(const RequestOp& operation, int operations_max) {
  switch (operation.request_case()) {
    case RequestOp::kRequestRange:
      return Check(operation.request_range());
    case RequestOp::kRequestPut:
      return Check(operation.request_put());
    case RequestOp::kRequestDeleteRange:
      return Check(operation.request_delete_range());
    case RequestOp::kRequestTxn:
      return CheckForm(operation.request_txn(), operations_max);
    case RequestOp::REQUEST_NOT_SET:
      break;
  }
  return MakeError(Error::kKeyNotFound);
}

absl::Status CheckForm(const RequestOps& operations, int operations_max) {
  for (const RequestOp& operation : operations) {
    const absl::Status status = CheckForm(operation, operations_max);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status CheckForm(const TxnRequest& request, int operations_max) {
  const int longest = std::max(
      {request.compare_size(), request.success_size(), request.failure_size()});
  if (longest > operations_max) return MakeError(Error::kTooManyOperations);
  for (const Compare& compare : request.compare()) {
    if (absl::Status s = CheckCompare(compare); !s.ok()) return s;
  }
  const int left = operations_max - longest;
  const absl::Status success = CheckForm(request.success(), left);
  return success.ok() ? CheckForm(request.failure(), left) : success;
}

}  // namespace

absl::Status Check(const RangeRequest& request) {
  if (request.key().empty()) return MakeError(Error::kKeyNotProvided);
  if (!RangeRequest::SortOrder_IsValid(request.sort_order()) ||
      !RangeRequest::SortTarget_IsValid(request.sort_target())) {
    return MakeError(Error::kSortOptionInvalid);
  }
  return absl::OkStatus();
}

absl::Status Check(const PutRequest& request) {
  if (request.key().empty()) return MakeError(Error::kKeyNotProvided);
  if (request.ignore_value() && !request.value().empty()) {
    return MakeError(Error::kValueProvided);
  }
  if (request.ignore_lease() && request.lease() != 0) {
    return MakeError(Error::kLeaseProvided);
  }
  return absl::OkStatus();
}

absl::Status Check(const DeleteRangeRequest& request) {
  return request.key().empty() ? MakeError(Error::kKeyNotProvided)
                               : absl::OkStatus();
}

absl::Status Check(const TxnRequest& request, int operations_max) {
  const absl::Status form = CheckForm(request, operations_max);
  if (!form.ok()) return form;
  return TouchesKeysTwice(request) ? MakeError(Error::kDuplicateKey)
                                   : absl::OkStatus();
}

absl::Status Check(const LeaseGrantRequest& request) {
  return request.ttl() > kLeaseTtlSecondsMax
             ? MakeError(Error::kLeaseTtlTooLarge)
             : absl::OkStatus();
}

absl::Status Check(const Command& command) {
  switch (command.payload_case()) {
    case Command::kPut:
      return Check(command.put());
    case Command::kDeleteRange:
      return Check(command.delete_range());
    case Command::kTxn:
      return Check(command.txn(), command.unlimited_operations()
                                      ? INT32_MAX
                                      : kTxnOperationsMax);
    case Command::kLeaseGrant:
      return Check(command.lease_grant());
    default:
      return absl::OkStatus();
  }
}

absl::Status CheckSize(const Command& command, int64_t bytes_max) {
  return static_cast<int64_t>(command.ByteSizeLong()) > bytes_max
             ? MakeError(Error::kRequestTooLarge)
             : absl::OkStatus();
}

}  // namespace jaco::kv
