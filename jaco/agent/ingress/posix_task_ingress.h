#ifndef JACO_AGENT_INGRESS_POSIX_TASK_INGRESS_H_
#define JACO_AGENT_INGRESS_POSIX_TASK_INGRESS_H_

#include <memory>

#include "jaco/agent/env/task_ingress.h"
#include "jaco/agent/ingress/ingress_options.h"
#include "jaco/base/logger.h"
#include "jaco/env/event_loop.h"

namespace jaco::agent {

// Returns a `TaskIngress` that uses HAProxy, nftables and lego. It leaves the
// node alone until there is a route or a port, and reports a missing program as
// a problem. Both pointers must outlive the result.
std::unique_ptr<TaskIngress> OpenPosixTaskIngress(IngressOptions options,
                                                  env::EventLoop* loop,
                                                  Logger* logger);

// Removes an agent's proxy, rules and keys, if it has any. Blocks. No
// `TaskIngress` may be open for the same root.
void RemoveTaskIngress(const IngressOptions& options);

}  // namespace jaco::agent

#endif  // JACO_AGENT_INGRESS_POSIX_TASK_INGRESS_H_
