// The Inspector of a real node.

#ifndef JACO_AGENT_INSPECT_POSIX_INSPECTOR_H_
#define JACO_AGENT_INSPECT_POSIX_INSPECTOR_H_

#include <memory>
#include <string>

#include "jaco/env/event_loop.h"
#include "jaco/jobs/inspect/inspector.h"

namespace jaco::agent {

// `root` is the agent's directory, and `volume_dir` holds the dynamic volumes.
// `loop` must outlive the result, and must not run after its destruction.
std::unique_ptr<inspect::Inspector> NewPosixInspector(std::string root,
                                                      std::string volume_dir,
                                                      env::EventLoop* loop);

}  // namespace jaco::agent

#endif  // JACO_AGENT_INSPECT_POSIX_INSPECTOR_H_
