#ifndef JACO_OPS_CLI_ATOMIC_IMPORT_H_
#define JACO_OPS_CLI_ATOMIC_IMPORT_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/cli/cli_session.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/store/store.h"
#include "jaco/ops/cli/import_source.h"

namespace jaco::cmd {

struct ImportOptions {
  std::string prefix;
  bool force = false;
  bool bump_revision = false;
  bool skip_users = false;
  bool replace_users = false;
};

// Imports all selected keys of `source` or none, prints the result and returns
// the exit code. `etcd` is the server that `source` was read from, or null for
// a file.
int ImportAtomically(CliSession& session, ImportSource& source, KvClient* etcd,
                     const ImportOptions& options);

// Raises the cluster's revision and its compacted revision to at least
// `revision`.
absl::Status RaiseRevision(CliSession& session, kv::Revision revision);

// Returns true if the error means that the servers are too old for these
// functions, or that the token may not use them.
bool IsImportUnavailable(const absl::Status& status);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_ATOMIC_IMPORT_H_
