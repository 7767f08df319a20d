// Parses the key-value operations in a history file. Requests and responses are
// in the JSON format of etcd's gateway, as clients sent and received them. See
// docs/internals/formats.md, Histories.

#ifndef JACO_CMD_SIM_HISTORY_KEY_OPERATION_H_
#define JACO_CMD_SIM_HISTORY_KEY_OPERATION_H_

#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::sim {

struct KeyOperation {
  // A request and its response. A single put, delete or range is stored as a
  // transaction with one operation. `response` is empty if none arrived.
  etcdserverpb::TxnRequest request;
  etcdserverpb::TxnResponse response;

  // One watch response, and the request that created the watch.
  etcdserverpb::WatchCreateRequest watch;
  etcdserverpb::WatchResponse changes;
};

// Reads the operations of one file. All errors are kInvalidArgument.
class KeyOperationReader {
 public:
  // Returns true if `word` is the last component of a gateway path: put,
  // deleterange, range, txn or watch.
  static bool IsMethod(absl::string_view word);

  // Parses a request into `operation`. Fails for invalid JSON, for a request
  // that the checkers do not support, and for a put that repeats an earlier
  // value, because the checkers identify puts by their values.
  absl::Status ReadRequest(absl::string_view method, absl::string_view json,
                           KeyOperation* operation);
  // Parses a response into `operation`. Fails for invalid JSON or an invalid
  // revision.
  static absl::Status ReadResponse(absl::string_view method,
                                   absl::string_view json,
                                   KeyOperation* operation);

 private:
  absl::Status CheckTxn(const etcdserverpb::TxnRequest& request);
  absl::Status CheckOp(const etcdserverpb::RequestOp& op);

  std::set<std::string> values_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_HISTORY_KEY_OPERATION_H_
