// The events that docs/manual/reference/api/events.md promises for a log entry.

#ifndef JACO_SIM_CLUSTER_API_CALLS_EVENT_MODEL_H_
#define JACO_SIM_CLUSTER_API_CALLS_EVENT_MODEL_H_

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

struct ModelEvent {
  bool IsVisibleTo(const Principal& caller) const;

  std::string topic;
  std::string type;
  // The event's key, followed by the other keys that select it.
  std::vector<std::string> keys;
  json::value payload;  // A pattern.
  bool optional = false;
};

// Returns true if `caller` may name `topic` in a request.
bool MaySubscribe(const Principal& caller, const std::string& topic);

// Returns the events of the entry at `index`. The server encodes them in some
// state up to `latest`. Topics that are not `wanted` may be left out.
std::vector<ModelEvent> EventsAt(
    uint64_t index, const StateAt& latest,
    absl::FunctionRef<bool(absl::string_view)> wanted);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_EVENT_MODEL_H_
