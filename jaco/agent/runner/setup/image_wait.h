// Delays each start of a task until the node has the image that it names by
// digest.

#ifndef JACO_AGENT_RUNNER_SETUP_IMAGE_WAIT_H_
#define JACO_AGENT_RUNNER_SETUP_IMAGE_WAIT_H_

#include <memory>
#include <optional>

#include "jaco/agent/runner/alloc_state.h"

namespace jaco::agent {

// Must be used on the event loop thread. It may be destroyed at any time.
class ImageWait {
 public:
  // Returns the outcome for the image of `spec`. Until that is known, returns
  // nullopt, and steps `alloc` later. `alloc` must outlive this object.
  std::optional<absl::Status> Poll(AllocState& alloc, const jobs::Task& task,
                                   const ProcessSpec& spec);

 private:
  std::shared_ptr<std::optional<absl::Status>> outcome_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SETUP_IMAGE_WAIT_H_
