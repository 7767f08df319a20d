// Checks the watches of one client. The client must see every change to its
// keys exactly once and in order, with all changes of a revision in one
// response, no matter how often it reconnects.

#ifndef JACO_SIM_CLUSTER_KV_HISTORY_WATCH_HISTORY_H_
#define JACO_SIM_CLUSTER_KV_HISTORY_WATCH_HISTORY_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_history.h"

namespace jaco::sim {

class WatchHistory {
 public:
  // `name` is used in error messages. An empty `range_end` watches one key, and
  // "\0" watches all keys from `key` on.
  WatchHistory(std::string name, std::string key, std::string range_end,
               bool prev_kv)
      : name_(std::move(name)),
        key_(std::move(key)),
        range_end_(std::move(range_end)),
        prev_kv_(prev_kv) {}

  // Records that the client watches from `revision` on. Events that it received
  // earlier are kept.
  void OnStart(int64_t revision);
  // Records and checks the next response of the watch.
  void OnResponse(const etcdserverpb::WatchResponse& response,
                  Findings& findings, Instant now = {});

  const std::string& name() const { return name_; }
  // Returns the revision at which the client resumes after a disconnect.
  int64_t next() const { return next_; }

  // Returns true if the client has seen all changes recorded in `history`.
  // Reports changes that the client missed or that differ.
  bool HasAll(const KeyHistory& history, Findings& findings);

 private:
  // The first and last revision of a response.
  struct Delivery {
    Instant at;
    int64_t first;
    int64_t last;
  };

  bool Concerns(const std::string& key) const;
  KeyChanges Expected(const KeyHistory& history, int64_t revision) const;
  void Report(int64_t revision, const std::string& what, Findings& findings,
              std::vector<Evidence> evidence = {}) const;

  const std::string name_;
  const std::string key_;
  const std::string range_end_;
  const bool prev_kv_;
  int64_t next_ = 1;      // Next revision expected.
  int64_t compared_ = 1;  // Last revision compared.
  // Received changes that have not been compared yet, by revision.
  std::map<int64_t, KeyChanges> events_;
  std::vector<Delivery> deliveries_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_HISTORY_WATCH_HISTORY_H_
