#include "jaco/kv/mvcc/growth.h"

#include <algorithm>
#include <cstdint>

#include "google/protobuf/repeated_ptr_field.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {
namespace {

constexpr int64_t kKeyOverheadBytes = 256;
constexpr int64_t kLeaseBytes = 64;

int64_t BytesOf(
    const google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>&
        operations) {
  int64_t bytes = 0;
  for (const etcdserverpb::RequestOp& operation : operations) {
    if (operation.has_request_put()) {
      bytes += BytesToAdd(operation.request_put());
    } else if (operation.has_request_txn()) {
      bytes += BytesToAdd(operation.request_txn());
    }
  }
  return bytes;
}

}  // namespace

int64_t BytesToAdd(const etcdserverpb::PutRequest& request) {
  return kKeyOverheadBytes + static_cast<int64_t>(request.key().size()) +
         static_cast<int64_t>(request.value().size());
}

int64_t BytesToAdd(const etcdserverpb::TxnRequest& request) {
  return std::max(BytesOf(request.success()), BytesOf(request.failure()));
}

int64_t BytesToAdd(const etcdserverpb::LeaseGrantRequest& /*request*/) {
  return kLeaseBytes;
}

int64_t BytesToAdd(const Command& command) {
  if (command.has_put()) return BytesToAdd(command.put());
  if (command.has_txn()) return BytesToAdd(command.txn());
  // The writes of a group would each have been checked against the same size.
  if (command.has_group()) {
    int64_t largest = 0;
    for (const Command& member : command.group().commands()) {
      largest = std::max(largest, BytesToAdd(member));
    }
    return largest;
  }
  // An empty piece must pass a full quota, because every commit needs a piece.
  const ImportPiece& piece = command.import_step().piece();
  if (!piece.events().empty() || !piece.leases().empty() ||
      !piece.continued_value().empty()) {
    return static_cast<int64_t>(command.ByteSizeLong());
  }
  return command.has_lease_grant() ? BytesToAdd(command.lease_grant()) : 0;
}

}  // namespace jaco::kv
