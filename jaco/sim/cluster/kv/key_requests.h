// Generates random key store requests for one client.

#ifndef JACO_SIM_CLUSTER_KV_KEY_REQUESTS_H_
#define JACO_SIM_CLUSTER_KV_KEY_REQUESTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::sim {

class KeyRequests {
 public:
  // The number of keys. All clients share them, and there are few enough to
  // cause conflicts.
  static constexpr uint64_t kKeys = 8;

  // `name` is part of every value written and must be unique among writers.
  explicit KeyRequests(std::string name) : name_(std::move(name)) {}

  // Returns a random request of the kind `what`: "put", "get", "delete", "swap"
  // or "transaction". A single operation is wrapped in a transaction. Reads of
  // old revisions are between `compacted` and `newest`.
  etcdserverpb::TxnRequest Draw(absl::string_view what, Prng prng,
                                int64_t compacted, int64_t newest);

  // Remembers the keys in `response`, for use in later comparisons.
  void Learn(const etcdserverpb::TxnResponse& response);

 private:
  std::string DrawKey();
  etcdserverpb::RangeRequest DrawRange(int64_t compacted, int64_t newest);
  etcdserverpb::PutRequest PutOf(std::string key);
  etcdserverpb::DeleteRangeRequest DrawDeletion();
  etcdserverpb::TxnRequest DrawSwap();
  etcdserverpb::TxnRequest DrawTxn(int depth);
  void DrawOp(int depth, etcdserverpb::RequestOp* op);
  void DrawCompare(etcdserverpb::Compare* compare);

  const std::string name_;
  Prng prng_{0};  // The generator for the current request.
  uint64_t puts_ = 0;
  uint64_t next_key_ = 0;  // Avoids writing a key twice in a transaction.
  std::map<std::string, mvccpb::KeyValue> known_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_KEY_REQUESTS_H_
