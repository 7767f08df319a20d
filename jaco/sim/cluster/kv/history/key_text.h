// Short descriptions of etcd messages, for traces and violations.

#ifndef JACO_SIM_CLUSTER_KV_HISTORY_KEY_TEXT_H_
#define JACO_SIM_CLUSTER_KV_HISTORY_KEY_TEXT_H_

#include <google/protobuf/message.h>

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::sim {

// Returns `message` on one line. Long values are cut, and a response header is
// reduced to its revision.
std::string MessageText(const google::protobuf::Message& message);
// Returns the last part of the gRPC path `method`, followed by `request`.
std::string RequestText(absl::string_view method,
                        const google::protobuf::Message& request);
// Returns a text such as `put a="1"@7` or `delete a@8`.
std::string EventText(const mvccpb::Event& event);
// Returns a text whose first word is "created", "canceled", "progress" or
// "events".
std::string DeliveryText(const etcdserverpb::WatchResponse& response);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_HISTORY_KEY_TEXT_H_
