// Confines the node's tar to one directory tree that it must not trust.

#ifndef JACO_AGENT_SUPERVISOR_CONFINED_TAR_H_
#define JACO_AGENT_SUPERVISOR_CONFINED_TAR_H_

#include <string>

#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// The functions set errno on failure.

env::Descriptor OpenPathOnly(const char* path);

// Returns a detached mount of `directory` for EnterTarJail, in which programs
// and devices do not work.
env::Descriptor NewInertMount(const env::Descriptor& directory, bool writes);

// Leaves this process only the node's programs and `tree`, which becomes the
// working directory. A link in an archive or in the tree leads nowhere else.
// The process must have its own mount namespace, in which this covers the
// directory `mount_point`.
bool EnterTarJail(const env::Descriptor& tree, const std::string& mount_point);

// Limits the programs that this process starts to root's access to files.
bool KeepOnlyFileCapabilities();

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_CONFINED_TAR_H_
