// Predicts the responses to reads.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_READS_H_
#define JACO_SIM_CLUSTER_KV_MODEL_READS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/key_space.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

// Returns the outcome of the valid `request` in `state`, or nullopt if the
// state alone does not determine it. Responses about users and alarms are not
// tied to a revision, and get `any_revision` in their header.
std::optional<Outcome> PredictRead(const Message& request, const State& state,
                                   const KeySpace& keys, int64_t any_revision);

// Returns the oldest contender for a lock or an election, or nullptr.
const mvccpb::KeyValue* OwnerOf(const std::string& name, const KeySpace& keys,
                                int64_t revision);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_READS_H_
