// Calls /v1/jobs/images.

#ifndef JACO_COMPOSE_CLI_IMAGES_IMAGE_REQUESTS_H_
#define JACO_COMPOSE_CLI_IMAGES_IMAGE_REQUESTS_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/compose/cli/docker_config.h"
#include "jaco/compose/inputs.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

struct ImageQuestion {
  ComposeSlot slot;
  bool offline = false;
  bool newest = false;
  bool spare = false;
  std::optional<DockerConfig::Login> login;
  std::string stored_login;  // The registry, if the cluster has a login for it.
};

// Waits until the nodes have carried out `step`, which is find, pull or fetch.
// Returns a result for each question, or nullopt after printing an error. With
// `is_optional`, a refused request has null results instead.
std::optional<std::vector<cmd::Json>> AskAboutImages(
    jobs::cli::JobClient& client, jobs::Job job, const char* step,
    const std::vector<ImageQuestion>& questions, bool is_optional);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_IMAGES_IMAGE_REQUESTS_H_
