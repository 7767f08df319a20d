// Parsers for OCI image names, configurations and account files. All of this
// input is untrusted.

#ifndef JACO_AGENT_IMAGES_IMAGE_TEXT_H_
#define JACO_AGENT_IMAGES_IMAGE_TEXT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

struct ImageName {
  std::string transport;  // docker, oci, oci-archive or docker-archive.
  std::string path;       // Empty for an image in a registry.
  // The full name in a registry, or the name within a local file. May be empty.
  std::string reference;
  std::string registry;    // HOST[:PORT].
  bool is_latest = false;  // A registry image tagged latest, or untagged.
};
// Parses an image name. Returns kInvalidArgument with the reason if it is
// invalid.
absl::StatusOr<ImageName> ParseImageName(absl::string_view text);

struct ImageConfig {
  std::vector<std::string> entrypoint, cmd, env;
  std::string user, work_dir, stop_signal;
  std::vector<std::string> volumes;
  std::vector<std::string> health_check;  // Its command, if there is one.
};
// Parses an image's JSON configuration. Returns kInvalidArgument if malformed.
absl::StatusOr<ImageConfig> ParseImageConfig(absl::string_view text);
// Returns the configuration `text` with the HEALTHCHECK of `original`, if any.
std::string WithHealthCheckOf(absl::string_view original,
                              absl::string_view text);

struct Account {
  std::string name;  // Empty if the user has no name.
  uint32_t uid = 0;
  uint32_t gid = 0;
  std::vector<uint32_t> groups;
};
// Looks up USER[:GROUP], given as names or numbers, in the contents of an
// image's /etc/passwd and /etc/group. Numbers need not be listed there. Returns
// kNotFound for an unknown name.
absl::StatusOr<Account> FindAccount(absl::string_view name,
                                    absl::string_view passwd,
                                    absl::string_view group);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_IMAGE_TEXT_H_
