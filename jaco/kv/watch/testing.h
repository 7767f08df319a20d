// A WatchSink for tests. It records responses, and the test sets its capacity.

#ifndef JACO_KV_WATCH_TESTING_H_
#define JACO_KV_WATCH_TESTING_H_

#include <cstddef>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::kv::testing {

class RecordingSink final : public WatchSink {
 public:
  bool HasRoom() const override { return responses_.size() < room_; }
  void Send(etcdserverpb::WatchResponse response) override {
    responses_.push_back(std::move(response));
  }

  // Makes HasRoom return false once `room` responses are waiting to be taken.
  void SetWritable(size_t room) { room_ = room; }

  std::vector<etcdserverpb::WatchResponse> Take() {
    return std::exchange(responses_, {});
  }
  std::vector<std::string> TakeLines() {
    std::vector<std::string> lines;
    for (const auto& response : Take()) lines.push_back(Line(response));
    return lines;
  }

 private:
  size_t room_ = std::numeric_limits<size_t>::max();
  std::vector<etcdserverpb::WatchResponse> responses_;
};

}  // namespace jaco::kv::testing

#endif  // JACO_KV_WATCH_TESTING_H_
