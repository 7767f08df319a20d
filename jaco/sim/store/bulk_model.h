// The model of a store with many keys and one writer. The writer repeats each
// transaction until it is applied, so the contents at every revision are known
// in advance.

#ifndef JACO_SIM_STORE_BULK_MODEL_H_
#define JACO_SIM_STORE_BULK_MODEL_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/kv/proto/rpc.pb.h"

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
  int64_t revision() const { return revision_; }
  // Returns true once every key has been written.
  bool filled() const { return filled_ == keys_; }

  // Returns a transaction that creates the next revision, and has no effect if
  // it is repeated.
  etcdserverpb::TxnRequest NextWrite(Prng& prng);

  // Returns the response to an ascending range at `revision`, without a header.
  etcdserverpb::RangeResponse Range(const etcdserverpb::RangeRequest& request,
                                    int64_t revision) const;
  // Returns the events of keys in [key, end) from revision `first` to `last`.
  std::vector<const mvccpb::Event*> Events(const std::string& key,
                                           const std::string& end,
                                           int64_t first, int64_t last) const;

 private:
  const mvccpb::KeyValue* Find(const std::vector<size_t>& changes,
                               int64_t revision) const;
  void Put(const std::string& key, const std::string& value);
  void Delete(const std::string& key);

  const int keys_;
  int filled_ = 0;
  int64_t revision_ = 1;
  std::vector<mvccpb::Event> events_;
  // The positions in `events_` of each key's changes.
  std::map<std::string, std::vector<size_t>> changes_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_STORE_BULK_MODEL_H_
