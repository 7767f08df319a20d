// Predicts the keys and the history of a store that has one writer, also across
// restores and imports.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_KEY_MODEL_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_KEY_MODEL_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::sim {

class KeyModel {
 public:
  using Keys = std::map<std::string, mvccpb::KeyValue>;

  int64_t revision() const { return revision_; }
  // Returns the oldest revision that can be read.
  int64_t oldest() const { return oldest_; }
  const Keys& keys() const { return keys_; }
  Keys KeysAt(int64_t revision) const;
  // Returns the events after oldest().
  const std::vector<mvccpb::Event>& events() const { return events_; }
  // Returns the events that were compacted since the last jump.
  const std::vector<mvccpb::Event>& compacted_events() const {
    return compacted_events_;
  }
  // Returns the granted TTLs by lease ID.
  const std::map<int64_t, int64_t>& leases() const { return leases_; }

  // `Put` and `Delete` add a change to the latest revision.
  void BeginRevision() { ++revision_; }
  void Put(const std::string& key, const std::string& value, int64_t lease);
  void Delete(const std::string& key);
  void Grant(int64_t lease, int64_t ttl) { leases_[lease] = ttl; }
  void Expire(int64_t lease);
  void Compact(int64_t revision);
  // Sets the last revision whose deletions a snapshot of the store shows.
  void SetLastDeletion(int64_t revision) { last_deletion_ = revision; }
  // Continues at `revision`, without history.
  void Jump(int64_t revision);
  // Imports the latest values of `source` into a store that has had keys, as
  // docs/manual/etcd/migrate.md describes it.
  void Merge(const KeyModel& source);

 private:
  void Record(mvccpb::Event::EventType type, const mvccpb::KeyValue& kv);

  int64_t revision_ = 1;
  int64_t oldest_ = 1;
  int64_t last_deletion_ = 0;
  Keys oldest_keys_;
  Keys keys_;
  std::vector<mvccpb::Event> events_;
  std::vector<mvccpb::Event> compacted_events_;
  std::map<int64_t, int64_t> leases_;
};

// Returns all fields of `kv` as one line. Long values are abbreviated.
std::string DescribeKeyValue(const mvccpb::KeyValue& kv);

// Describes the first difference, or returns an empty string.
std::string KeyDifference(const KeyModel::Keys& expected,
                          const etcdserverpb::RangeResponse& actual);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_KEY_MODEL_H_
