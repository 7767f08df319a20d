#ifndef JACO_AGENT_NETWORK_RESOLVER_RESOLV_CONF_H_
#define JACO_AGENT_NETWORK_RESOLVER_RESOLV_CONF_H_

#include "absl/strings/string_view.h"
#include "jaco/agent/env/task_networks.h"

namespace jaco::agent {

// Parses a resolv.conf file. As in the C library, the server defaults to
// 127.0.0.1, and the last `search` or `domain` line applies.
DnsSettings ParseResolvConf(absl::string_view text);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_RESOLVER_RESOLV_CONF_H_
