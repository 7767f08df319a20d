// A reference model of the key-value store at one revision. It is a minimal
// second implementation of etcd's transaction rules, so responses can be
// compared with code that shares nothing with the real store.
//
// It omits features that simulated clients do not use: sorting, revision
// filters and range comparisons.

#ifndef JACO_SIM_CLUSTER_KV_HISTORY_KEY_STATE_H_
#define JACO_SIM_CLUSTER_KV_HISTORY_KEY_STATE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::sim {

// All changes of one revision, by key. `kv` and `prev_kv` are set as in the
// events of a watch that requests both.
using KeyChanges = std::map<std::string, mvccpb::Event>;
bool SameChanges(const KeyChanges& a, const KeyChanges& b);
// Returns a description of `changes` for error messages.
std::string TextOf(const KeyChanges& changes);

class KeyState {
 public:
  // Executes `request` and returns its response, without headers. Puts and
  // deletes are applied at `revision` and added to `changes`. All comparisons,
  // including those of nested transactions, use the state before the request.
  etcdserverpb::TxnResponse Run(const etcdserverpb::TxnRequest& request,
                                int64_t revision, KeyChanges* changes);

  // Applies observed changes directly, without running a transaction.
  void Apply(const KeyChanges& changes);

  const std::map<std::string, mvccpb::KeyValue>& keys() const { return keys_; }

 private:
  using Keys = std::map<std::string, mvccpb::KeyValue>;

  // The results of the comparisons: first of the transaction itself, then of
  // the transactions nested in the branch that is taken.
  using Path = std::deque<bool>;
  void Decide(const etcdserverpb::TxnRequest& request, Path* path) const;
  etcdserverpb::TxnResponse Run(const etcdserverpb::TxnRequest& request,
                                int64_t revision, Path* path,
                                KeyChanges* changes);
  bool Holds(const etcdserverpb::Compare& compare) const;
  etcdserverpb::RangeResponse Range(
      const etcdserverpb::RangeRequest& request) const;
  etcdserverpb::PutResponse Put(const etcdserverpb::PutRequest& request,
                                int64_t revision, KeyChanges* changes);
  etcdserverpb::DeleteRangeResponse Delete(
      const etcdserverpb::DeleteRangeRequest& request, int64_t revision,
      KeyChanges* changes);
  Keys::const_iterator EndOf(const std::string& key,
                             const std::string& range_end) const;

  Keys keys_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_HISTORY_KEY_STATE_H_
