// Reads what the JSON of a deployment's job says about its images.

#ifndef JACO_COMPOSE_CLI_IMAGES_DEPLOYED_IMAGES_H_
#define JACO_COMPOSE_CLI_IMAGES_DEPLOYED_IMAGES_H_

#include <map>
#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

// Returns the `Config` of a service's task, or a null value.
cmd::Json ConfigOfService(const cmd::Json& job, const std::string& service);

// These return the `image_*` settings in a `Config`, or in a result of
// /v1/jobs/images.
jobs::Container ImageOfConfig(const cmd::Json& config);
jobs::Container ImageOfResult(const cmd::Json& result);

// Returns ComposeFiles::deployed_containers.
std::map<std::string, jobs::Container> DeployedContainersOf(
    const cmd::Json& job);

// Returns the section of `jaco status` with the digests of `service`, or of all
// services if that is empty.
std::string FormatImages(const cmd::Json& job, const std::string& service);

// Returns why a rollback from `current` to `target` would start a service
// without the data of its image's VOLUME, or an empty string.
std::string WhyRollbackHidesData(const cmd::Json& current,
                                 const cmd::Json& target);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_IMAGES_DEPLOYED_IMAGES_H_
