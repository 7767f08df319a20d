// File operations for the directories that hold images, bundles and tasks.

#ifndef JACO_AGENT_HOST_STORE_FILES_H_
#define JACO_AGENT_HOST_STORE_FILES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Returns the contents of a small file, or an empty string on any error.
std::string ReadOrEmpty(const std::string& path);

// Replaces a file atomically, without syncing it.
absl::Status ReplaceContents(const std::string& path, absl::string_view text);

// Returns the names in a directory, or none on any error.
std::vector<std::string> NamesInPath(const std::string& path);

// Creates a directory that only its owner can enter, unless it exists.
absl::Status MakePrivateDirectory(const std::string& path);

// Creates a directory if necessary and waits for a lock on it. `kind` is
// LOCK_SH or LOCK_EX. Retries if the directory is deleted in the meantime.
absl::StatusOr<env::Descriptor> LockDirectory(const std::string& path,
                                              int kind);

// Locks an open directory with flock. Also returns false if the directory has
// been deleted, because its path may then name a newer one.
bool LockExisting(const env::Descriptor& directory, int kind);

// Recursively deletes `path`, to any depth, without following symlinks or
// entering other mounts. Returns false if anything is left.
bool RemoveTree(const std::string& path);

// Returns true if `name` is valid as a single directory name.
bool IsPlainName(absl::string_view name);

// Returns the components of `path`, without "." and empty ones.
std::vector<std::string> ComponentsOfPath(const std::string& path);

// Returns a path by which root's processes can open a descriptor of this one.
std::string SharedPathOf(const env::Descriptor& file);

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_STORE_FILES_H_
