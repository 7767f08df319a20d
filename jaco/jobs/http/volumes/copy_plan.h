// Turns a client's request about a volume into commands, so that the CLI and
// the web UI choose the same copies and nodes.

#ifndef JACO_JOBS_HTTP_VOLUMES_COPY_PLAN_H_
#define JACO_JOBS_HTTP_VOLUMES_COPY_PLAN_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs::http {

struct CopyRequest {
  std::string kind;  // Such as "move" or "promote".
  std::string name_space;
  std::string volume;  // A name or an ID prefix.
  std::string node;    // A name or an ID prefix.
  std::string repository;
  std::string listing;  // The operation that has listed the backups.
  std::string backup;
  std::string new_name;  // For found data without a name.
  int64_t interval_ns = 0;
  // A matching operation with a higher create index came from an earlier
  // attempt of this request.
  std::optional<uint64_t> after;
  bool all = false;
  // If true, the client asks for each further page of a listing, with the
  // previous page as `listing`.
  bool paged = false;
  bool alone = false;  // If true, leaves out the connected volumes.
  bool off = false;
  bool accepts_loss = false;
  bool by_operator = false;
  bool may_delete = false;  // True if the caller may delete volumes.
};

struct CopyPlan {
  struct Step {
    VolumeCommand command;
    // Sentences about the age of the data and about what it replaces.
    std::vector<std::string> notes;
  };

  std::vector<Step> steps;
  bool continues_after_error = false;
  std::set<std::string> operation_ids;  // Those that have already started.
  std::vector<std::string> notes;
  std::vector<absl::Status> errors;
};

// Returns the ID of the node with this name or ID prefix. Of several nodes with
// one name, picks the one that is ready.
absl::StatusOr<std::string> ResolveCopyHost(const JobTables& tables,
                                            const std::string& name);

// Returns permission_denied if only an operator may use this copy or backup,
// because it may come from an earlier namespace of the same name.
absl::Status CheckNamespaceOwns(const JobTables& tables, const Volume& copy);

// Likewise for the found data that a restore or an import of `volume` would
// replace. The new copy takes its origin, so the namespace would then own it.
absl::Status CheckNamespaceOwnsFound(const JobTables& tables,
                                     const Volume& volume);

// Returns the commands for a request, or errors. Considers only the request's
// namespace, and does not check the caller's permissions in it.
CopyPlan PlanCopies(const JobTables& tables, const CopyRequest& request,
                    int64_t now_ms);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VOLUMES_COPY_PLAN_H_
