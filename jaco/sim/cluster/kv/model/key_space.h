// Every version that any key ever had. Compaction removes nothing here.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_KEY_SPACE_H_
#define JACO_SIM_CLUSTER_KV_MODEL_KEY_SPACE_H_

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

class KeySpace {
 public:
  // The pointers are valid until the next write.
  using Rows = std::vector<const mvccpb::KeyValue*>;

  int64_t revision() const { return std::ssize(events_) - 1; }
  // Returns the keys in `span` at `revision`, in ascending order.
  Rows Scan(const Span& span, int64_t revision) const;
  // Returns nullptr if the key does not exist at `revision`.
  const mvccpb::KeyValue* Find(const std::string& key, int64_t revision) const;
  std::vector<std::string> AttachedTo(int64_t lease, int64_t revision) const;
  // Returns the events in the order of the writes, with their previous values.
  const std::vector<mvccpb::Event>& EventsOf(int64_t revision) const {
    return events_[static_cast<size_t>(revision)];
  }

  // These take valid requests, and return responses without headers. A write is
  // for the latest revision or the next one.
  pb::RangeResponse Range(const pb::RangeRequest& request,
                          int64_t revision) const;
  pb::PutResponse Put(const pb::PutRequest& request, int64_t revision);
  pb::DeleteRangeResponse Delete(const pb::DeleteRangeRequest& request,
                                 int64_t revision);

 private:
  void Append(mvccpb::Event event);

  // A deletion is stored with version 0.
  std::map<std::string, std::vector<mvccpb::KeyValue>> versions_;
  // Indexed by revision. An empty store is at revision 1.
  std::vector<std::vector<mvccpb::Event>> events_ = {{}, {}};
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_KEY_SPACE_H_
