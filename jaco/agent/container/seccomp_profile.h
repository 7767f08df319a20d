#ifndef JACO_AGENT_CONTAINER_SECCOMP_PROFILE_H_
#define JACO_AGENT_CONTAINER_SECCOMP_PROFILE_H_

#include <boost/json/object.hpp>

#include "jaco/agent/container/privileges.h"

namespace jaco::agent {

// Returns the `linux.seccomp` object of runc's configuration. The allow list
// has no call that Docker's default profile denies to a container with the same
// capabilities. Without the x32 ABI, which Debian disables, runc compiles the
// filter in about half the time.
boost::json::object SeccompProfile(const Privileges& privileges,
                                   bool allows_x32);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_SECCOMP_PROFILE_H_
