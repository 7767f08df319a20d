#include "jaco/kv/service/command_limits.h"

#include "absl/status/status.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {
namespace {

absl::Status CheckKeySize(const etcdserverpb::PutRequest& put) {
  return put.key().size() > kStoredKeyBytesMax
             ? etcd::MakeError(etcd::Error::kRequestTooLarge)
             : absl::OkStatus();
}

absl::Status CheckTxnLimits(const etcdserverpb::TxnRequest& txn, int depth) {
  if (depth > kTxnNestingMax) {
    return etcd::MakeError(etcd::Error::kTooManyOperations);
  }
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const etcdserverpb::RequestOp& operation : *branch) {
      const absl::Status status =
          operation.has_request_txn()
              ? CheckTxnLimits(operation.request_txn(), depth + 1)
              : CheckKeySize(operation.request_put());
      if (!status.ok()) return status;
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckFixedLimits(const kv::Command& command) {
  return command.has_txn() ? CheckTxnLimits(command.txn(), 0)
                           : CheckKeySize(command.put());
}

}  // namespace jaco::server
