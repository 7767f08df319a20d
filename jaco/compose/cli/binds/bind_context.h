#ifndef JACO_COMPOSE_CLI_BINDS_BIND_CONTEXT_H_
#define JACO_COMPOSE_CLI_BINDS_BIND_CONTEXT_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/binds/origin.h"
#include "jaco/compose/cli/uploads/local_blob.h"
#include "jaco/compose/inputs.h"
#include "jaco/compose/loader/options.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// What the volumes of one `jaco apply` have in common.
struct BindContext {
  PathKind KindOf(const ComposeBind& bind, const std::string& subpath) const {
    return workstation.kind_of(subpath.empty() ? bind.path
                                               : bind.path + "/" + subpath);
  }
  bool HasFiles(const ComposeBind& bind, const std::string& subpath) const {
    const PathKind kind = KindOf(bind, subpath);
    return kind == PathKind::kFile || kind == PathKind::kDirectory;
  }
  // Returns the digest of a blob that will be uploaded, or nullopt after
  // printing its error.
  std::optional<std::string> Keep(absl::StatusOr<LocalBlob> blob);
  void Warn(const ComposeBind& bind, absl::string_view text) const;
  // Returns false after printing the error, if `status` is one.
  bool Report(const absl::Status& status) const;

  jobs::cli::JobClient& client;
  jobs::Job& job;
  const Workstation workstation;
  const ProjectOrigin origin;
  const std::vector<DeployedMount> deployed;
  const bool dry_run;
  const std::set<std::string> left_alone;  // See DeployBinds.
  std::vector<LocalBlob> blobs = {};
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_BIND_CONTEXT_H_
