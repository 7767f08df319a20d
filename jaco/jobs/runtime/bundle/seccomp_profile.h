#ifndef JACO_JOBS_RUNTIME_BUNDLE_SECCOMP_PROFILE_H_
#define JACO_JOBS_RUNTIME_BUNDLE_SECCOMP_PROFILE_H_

#include <boost/json/object.hpp>

namespace jaco::env {

// Returns the `linux.seccomp` object of runc's configuration. It allows no call
// that Docker's default profile denies to a container with the same
// capabilities. `may_chroot` is true if the task has CAP_SYS_CHROOT.
boost::json::object SeccompProfile(bool may_chroot);

}  // namespace jaco::env

#endif  // JACO_JOBS_RUNTIME_BUNDLE_SECCOMP_PROFILE_H_
