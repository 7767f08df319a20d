// Handles etcd's files in the data directory of jaco-etcd, and never modifies
// them. docs/internals/decisions/0038-etcd-restore.md explains the design.

#ifndef JACO_CMD_ETCD_RESTORE_ETCD_DIRECTORY_H_
#define JACO_CMD_ETCD_RESTORE_ETCD_DIRECTORY_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/cmd/config/etcd_flags.h"

namespace jaco::cmd {

// If the data directory was made by `etcdutl snapshot restore`, replaces the
// flags that describe the cluster. As in etcd, the directory's members take
// precedence over them.
GivenEtcdFlags WithRestoredMembers(GivenEtcdFlags given);

// Checks etcd's files in the absolute path `directory`. If they are a restore
// that jacod has yet to load, verifies them and tells jacod to start from them.
// Returns a line for the log, which may be empty. Refuses a directory in which
// jacod would ignore or lose etcd's data, and then writes nothing.
//
// `keep_revision` is the value of kKeepRevisionVariable, or null.
absl::StatusOr<std::string> PrepareEtcdRestore(const std::string& directory,
                                               const char* keep_revision);

inline constexpr char kKeepRevisionVariable[] = "JACO_ETCD_KEEP_REVISION";

}  // namespace jaco::cmd

#endif  // JACO_CMD_ETCD_RESTORE_ETCD_DIRECTORY_H_
