// The model of a store with many keys and one writer. The writer repeats each
// transaction until it is applied, so the contents at every revision are known
// in advance.

#ifndef JACO_SIM_CLUSTER_KV_STORE_BULK_MODEL_H_
#define JACO_SIM_CLUSTER_KV_STORE_BULK_MODEL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/key_space.h"

namespace jaco::sim {

class BulkModel {
 public:
  // The key that every transaction compares and writes. It is outside the range
  // of the numbered keys.
  static constexpr char kGuard[] = "guard";

  explicit BulkModel(int keys) : keys_(keys) {}

  static std::string Key(int number);
  int keys() const { return keys_; }
  // Returns the revision that the last transaction creates.
  int64_t revision() const { return space_.revision(); }
  // Returns true once every key has been written.
  bool filled() const { return filled_ == keys_; }

  // Returns a transaction that creates the next revision, and has no effect if
  // it is repeated.
  etcdserverpb::TxnRequest NextWrite(Prng& prng);

  // Returns the response to a range at `revision`, without a header.
  etcdserverpb::RangeResponse Range(const etcdserverpb::RangeRequest& request,
                                    int64_t revision) const {
    return space_.Range(request, revision);
  }
  // Returns the events of keys in [key, end) from revision `first` to `last`,
  // without previous values.
  std::vector<mvccpb::Event> Events(const std::string& key,
                                    const std::string& end, int64_t first,
                                    int64_t last) const;

 private:
  const int keys_;
  int filled_ = 0;
  key_api::KeySpace space_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_STORE_BULK_MODEL_H_
