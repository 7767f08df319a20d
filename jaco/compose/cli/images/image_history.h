// Decides whether an image is newer than the one that a service runs.
//
// Docker keeps the result of a pull or a build under the image's name, where
// the next `up` finds it. Nodes do that for pulls. For builds, the workstation
// keeps a record, and buildah has the image.

#ifndef JACO_COMPOSE_CLI_IMAGES_IMAGE_HISTORY_H_
#define JACO_COMPOSE_CLI_IMAGES_IMAGE_HISTORY_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/uploads/local_blob.h"
#include "jaco/compose/inputs.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

// Returns since when the stored revisions of the job `deployed` have given
// `service` its present image.
absl::Time DeployedSince(jobs::cli::JobClient& client,
                         const cmd::Json& deployed, const std::string& service);

// Returns a task of `job` whose image was built under one of `names`, or a null
// value. Prefers the task of `service`.
cmd::Json TaskWithBuild(const cmd::Json& job, const std::string& service,
                        const std::set<std::string>& names);
// Returns the upload of a task's image. It has no digests unless that was
// built.
jobs::Upload BuildOfTask(const cmd::Json& task);

// An image that the user has asked to build.
struct BuildRecord {
  std::string manifest;  // These two are digests.
  std::string config;
  absl::Time time;
  std::string arguments;  // See HashOfArguments.
};
std::string HashOfArguments(const ComposeBuild& build);
// Records the result of BuildImage. Unless `cluster` is empty, only that
// cluster gets it, so that a trial on one is not deployed to another.
absl::Status RecordBuild(const cmd::CliWorld& world, const ComposeBuild& build,
                         const std::string& cluster,
                         const std::vector<LocalBlob>& image);
// Returns the newest record that applies to `cluster`.
std::optional<BuildRecord> LatestBuild(const cmd::CliWorld& world,
                                       const ComposeBuild& build,
                                       const std::string& cluster);
// Returns true if `record` has another, newer image than `task`.
bool IsNewerBuild(jobs::cli::JobClient& client, const cmd::Json& deployed,
                  const cmd::Json& task, const BuildRecord& record);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_IMAGES_IMAGE_HISTORY_H_
