// Converts row changes to the events of Nomad's API.

#ifndef JACO_OPS_EVENTS_EVENT_JSON_H_
#define JACO_OPS_EVENTS_EVENT_JSON_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/ops/events/events.h"
#include "jaco/server/api.h"

namespace jaco::net {

// Pairs of topic and key. "*" matches any topic or any key.
using Subscription = std::vector<std::pair<std::string, std::string>>;

// Returns validation_failed for an unknown topic and permission_denied for a
// topic that the caller may not see. "*" covers the topics that the caller may
// see.
absl::Status CheckTopic(absl::string_view topic, const server::Caller& caller);

// Each function returns one line. EncodeEvents returns an empty string if the
// batch has no event for the caller. `name_space` may be "*".
std::string EncodeEvents(const fsm::ClusterState& state,
                         const server::ChangeBatch& batch,
                         const Subscription& wanted,
                         const server::Caller& caller,
                         absl::string_view name_space);
std::string EncodeGap(uint64_t from, uint64_t until);

}  // namespace jaco::net

#endif  // JACO_OPS_EVENTS_EVENT_JSON_H_
