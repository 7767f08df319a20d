// Finds the credentials that `docker login` has stored for the user.

#ifndef JACO_COMPOSE_CLI_DOCKER_CONFIG_H_
#define JACO_COMPOSE_CLI_DOCKER_CONFIG_H_

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/cli_world.h"
#include "jaco/cli/command_answer.h"

namespace jaco::compose::cli {

inline constexpr char kDockerHub[] = "docker.io";

// Returns the registry in an image's name, or an empty string for an image
// that is a file on the node or whose name has a variable.
std::string RegistryOfImage(absl::string_view image);

// Error messages never contain credentials.
class DockerConfig {
 public:
  struct Login {
    std::string user;
    std::string password;
  };

  // Reads config.json in $DOCKER_CONFIG or ~/.docker. A missing file is empty.
  static absl::StatusOr<DockerConfig> Read(const cmd::CliWorld& world);

  // Returns true if the file has an entry for the registry.
  bool Mentions(const std::string& registry) const;
  // Returns the login, if there is one. May run a credential helper.
  absl::StatusOr<std::optional<Login>> Find(const std::string& registry) const;

 private:
  explicit DockerConfig(cmd::Json json) : json_(std::move(json)) {}

  cmd::Json json_;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_DOCKER_CONFIG_H_
