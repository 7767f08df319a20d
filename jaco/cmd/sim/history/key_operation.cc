#include "jaco/cmd/sim/history/key_operation.h"

#include <algorithm>
#include <cstdint>
#include <limits>

#include "google/protobuf/message.h"
#include "jaco/kv/proto/gateway_json.h"

namespace jaco::sim {
namespace {

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;
using google::protobuf::Message;

// Leaves headroom so that incrementing a revision cannot overflow.
constexpr int64_t kRevisionMax = std::numeric_limits<int64_t>::max() / 2;

absl::Status InvalidOperation(absl::string_view why) {
  return absl::InvalidArgumentError(why);
}

absl::Status ParseOperationJson(absl::string_view json, Message* message) {
  absl::Status status = etcd::ParseGatewayJson(&json, message);
  if (status.ok() && !etcd::IsGatewayJsonEnd(json)) {
    return InvalidOperation("is more than one object");
  }
  return status;
}

bool IsRevision(int64_t revision) {
  return revision >= 1 && revision <= kRevisionMax;
}

// Checks a key range. A `range_end` of "\0" means all keys from `key` on.
absl::Status CheckKeys(absl::string_view key, absl::string_view range_end) {
  const bool valid = !key.empty() && (range_end.empty() || range_end > key ||
                                      range_end == absl::string_view("\0", 1));
  return valid ? absl::OkStatus()
               : InvalidOperation("has an invalid key range");
}

// Fails if `rest` has any field set. The caller has cleared the fields that the
// checkers support.
absl::Status CheckRest(const Message& rest) {
  return rest.ByteSizeLong() == 0
             ? absl::OkStatus()
             : InvalidOperation("has fields that the checkers do not support");
}

absl::Status CheckRange(etcdserverpb::RangeRequest range) {
  absl::Status status = CheckKeys(range.key(), range.range_end());
  range.clear_key();
  range.clear_range_end();
  range.clear_limit();
  range.clear_serializable();
  range.clear_count_only();
  status.Update(CheckRest(range));
  return status;
}

absl::Status CheckPut(etcdserverpb::PutRequest put) {
  absl::Status status = CheckKeys(put.key(), "");
  put.clear_key();
  put.clear_value();
  put.clear_lease();
  put.clear_prev_kv();
  status.Update(CheckRest(put));
  return status;
}

absl::Status CheckWatch(etcdserverpb::WatchCreateRequest watch) {
  absl::Status status = CheckKeys(watch.key(), watch.range_end());
  if (!IsRevision(watch.start_revision())) {
    status.Update(InvalidOperation("has no start_revision"));
  }
  watch.clear_key();
  watch.clear_range_end();
  watch.clear_start_revision();
  watch.clear_prev_kv();
  watch.clear_progress_notify();
  status.Update(CheckRest(watch));
  return status;
}

// Parses the response to a single operation into `single`, which is part of
// `txn`, and fills in the rest of `txn`.
template <typename Response>
absl::Status ParseSingle(absl::string_view json, Response* single,
                         etcdserverpb::TxnResponse* txn) {
  absl::Status status = ParseOperationJson(json, single);
  txn->set_succeeded(true);
  *txn->mutable_header() = single->header();
  return status;
}

absl::Status ParseAnswer(absl::string_view method, absl::string_view json,
                         etcdserverpb::TxnResponse* txn) {
  if (method == "txn") return ParseOperationJson(json, txn);
  etcdserverpb::ResponseOp& op = *txn->add_responses();
  if (method == "put") return ParseSingle(json, op.mutable_response_put(), txn);
  if (method == "range") {
    return ParseSingle(json, op.mutable_response_range(), txn);
  }
  return ParseSingle(json, op.mutable_response_delete_range(), txn);
}

}  // namespace

bool KeyOperationReader::IsMethod(absl::string_view word) {
  return word == "put" || word == "deleterange" || word == "range" ||
         word == "txn" || word == "watch";
}

// ---- Requests.

absl::Status KeyOperationReader::ReadRequest(absl::string_view method,
                                             absl::string_view json,
                                             KeyOperation* operation) {
  absl::Status status;
  TxnRequest& txn = operation->request;
  if (method == "watch") {
    status = ParseOperationJson(json, &operation->watch);
    return status.ok() ? CheckWatch(operation->watch) : status;
  }
  if (method == "put") {
    status = ParseOperationJson(json, txn.add_success()->mutable_request_put());
  } else if (method == "range") {
    status =
        ParseOperationJson(json, txn.add_success()->mutable_request_range());
  } else if (method == "deleterange") {
    status = ParseOperationJson(
        json, txn.add_success()->mutable_request_delete_range());
  } else {
    status = ParseOperationJson(json, &txn);
  }
  return status.ok() ? CheckTxn(txn) : status;
}

absl::Status KeyOperationReader::CheckTxn(const TxnRequest& request) {
  absl::Status status;
  for (const etcdserverpb::Compare& compare : request.compare()) {
    status.Update(CheckKeys(compare.key(), ""));
    if (!compare.range_end().empty()) {
      status.Update(InvalidOperation(
          "compares a range, which the checkers do not support"));
    }
  }
  for (const auto* branch : {&request.success(), &request.failure()}) {
    for (const RequestOp& op : *branch) status.Update(CheckOp(op));
  }
  return status;
}

absl::Status KeyOperationReader::CheckOp(const RequestOp& op) {
  switch (op.request_case()) {
    case RequestOp::kRequestRange:
      return CheckRange(op.request_range());
    case RequestOp::kRequestPut:
      if (!values_.insert(op.request_put().value()).second) {
        return InvalidOperation("puts a value that was put before");
      }
      return CheckPut(op.request_put());
    case RequestOp::kRequestDeleteRange:
      return CheckKeys(op.request_delete_range().key(),
                       op.request_delete_range().range_end());
    case RequestOp::kRequestTxn:
      return CheckTxn(op.request_txn());
    case RequestOp::REQUEST_NOT_SET:
      break;
  }
  return InvalidOperation("has an empty operation");
}

// ---- Responses.

absl::Status KeyOperationReader::ReadResponse(absl::string_view method,
                                              absl::string_view json,
                                              KeyOperation* operation) {
  absl::Status status;
  bool valid = false;
  if (method == "watch") {
    status = ParseOperationJson(json, &operation->changes);
    const auto& events = operation->changes.events();
    valid = std::all_of(events.begin(), events.end(), [](const auto& event) {
      return IsRevision(event.kv().mod_revision());
    });
  } else {
    status = ParseAnswer(method, json, &operation->response);
    valid = IsRevision(operation->response.header().revision());
  }
  if (!valid) status.Update(InvalidOperation("has no revision"));
  return status;
}

}  // namespace jaco::sim
