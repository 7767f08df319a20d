// Implements NodeImages with the image store.

#ifndef JACO_AGENT_IMAGES_POSIX_NODE_IMAGES_H_
#define JACO_AGENT_IMAGES_POSIX_NODE_IMAGES_H_

#include <memory>
#include <string>

#include "jaco/agent/env/node_images.h"
#include "jaco/agent/host/isolation_options.h"
#include "jaco/env/event_loop.h"

namespace jaco::agent {

// `root` is the agent's directory, and `loop` must outlive the result.
// Destroying the result cancels its pulls.
std::unique_ptr<NodeImages> NewPosixNodeImages(std::string root,
                                               IsolationOptions options,
                                               env::EventLoop* loop);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_POSIX_NODE_IMAGES_H_
