// Executes transactions. All comparisons are evaluated before any operation
// runs.

#ifndef JACO_KV_MVCC_TXN_H_
#define JACO_KV_MVCC_TXN_H_

#include "absl/status/statusor.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/mvcc/range_answer.h"
#include "jaco/kv/mvcc/write_txn.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Executes `request` on `txn`, an empty WriteTxn of `rows`, and returns the
// response.
// `request` must have passed `Check`. Returns etcd errors and errors from
// `rows`. After an etcd error, discard `txn`.
absl::StatusOr<etcdserverpb::TxnResponse> RunTxn(
    const etcdserverpb::TxnRequest& request, const LeaseTable& leases,
    Store& rows, WriteTxn& txn, AnswerSize& answer);

// Returns true if neither branch can modify the store. Such a transaction does
// not need to go through the Raft log.
bool IsReadOnly(const etcdserverpb::TxnRequest& request);

// Returns true if all operations are serializable range reads, which may return
// stale data.
bool IsSerializable(const etcdserverpb::TxnRequest& request);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_TXN_H_
