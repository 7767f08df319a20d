// Changes of rows as the events of Nomad's API.

#ifndef JACO_RESOURCES_EVENT_EVENT_JSON_H_
#define JACO_RESOURCES_EVENT_EVENT_JSON_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/resources/event/events.h"
#include "jaco/server/api.h"

namespace jaco::net {

// Topics with keys; "*" stands for any of either.
using Subscription = std::vector<std::pair<std::string, std::string>>;

// validation_failed for a topic that there is not; permission_denied for one
// that the caller may not see. "*" has what it may see.
absl::Status CheckTopic(absl::string_view topic, const server::Caller& caller);

// Each of these is a line. The first is empty when the batch has nothing for
// the caller.
std::string EncodeEvents(const fsm::ClusterState& state,
                         const server::ChangeBatch& batch,
                         const Subscription& wanted,
                         const server::Caller& caller);
std::string EncodeGap(uint64_t from, uint64_t until);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_EVENT_EVENT_JSON_H_
