// Random messages and errors of the etcd API.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_RANDOM_MESSAGES_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_RANDOM_MESSAGES_H_

#include <initializer_list>
#include <memory>

#include "absl/status/status.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "jaco/base/prng.h"

namespace jaco::sim::etcd_wire {

template <typename T>
T Pick(Prng& prng, std::initializer_list<T> choices) {
  return choices.begin()[prng.Below(choices.size())];
}

// Returns a message that favors boundary values. A few are about 100 KiB long.
std::unique_ptr<google::protobuf::Message> RandomMessage(
    const google::protobuf::Descriptor* type, Prng& prng);
// Returns an error of any code, whose text may need escaping.
absl::Status RandomError(Prng& prng);

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_RANDOM_MESSAGES_H_
