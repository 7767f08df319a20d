// Network namespaces that a bind mount keeps alive. All functions block.

#ifndef JACO_AGENT_NETWORK_BRIDGE_NAMESPACE_FILE_H_
#define JACO_AGENT_NETWORK_BRIDGE_NAMESPACE_FILE_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Creates a namespace whose loopback interface is up, and mounts it at `path`.
// Returns its inode number.
absl::StatusOr<uint64_t> CreateNamespaceFile(const std::string& path);

// Creates a namespace that lasts only as long as the result.
absl::StatusOr<env::Descriptor> CreateTemporaryNamespace();

// Returns the calling thread's namespace.
env::Descriptor OpenOwnNamespace();

// Runs `work` on a thread in the namespace at `path`, and returns its result.
absl::Status RunInNamespace(const std::string& path,
                            absl::FunctionRef<absl::Status()> work);

// Returns true if `path` leads to the namespace with that inode number.
bool IsNamespaceFile(const std::string& path, uint64_t inode);

// Mounts a namespace at `path` again, if a process is in it. The mount is lost
// when an agent restarts in a new mount namespace. The caller must know that
// the namespace still exists, because the kernel reuses inode numbers.
bool RestoreNamespaceFile(const std::string& path, uint64_t inode);

// Unmounts and deletes `path`, if it exists.
void RemoveNamespaceFile(const std::string& path);

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_BRIDGE_NAMESPACE_FILE_H_
