// The texts of and about OCI images, which come from outside.

#ifndef JACO_ENV_POSIX_IMAGE_TEXT_H_
#define JACO_ENV_POSIX_IMAGE_TEXT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::env {

struct ImageName {
  std::string transport;  // docker, oci, oci-archive or docker-archive
  std::string path;       // empty for one in a registry
  // In a registry the whole name, else that within the file; it may be empty.
  std::string reference;
  std::string registry;    // HOST[:PORT]
  bool is_latest = false;  // in a registry, with that tag or none
};
// kInvalidArgument says what is wrong with the name.
absl::StatusOr<ImageName> ParseImageName(absl::string_view text);

struct ImageConfig {
  std::vector<std::string> entrypoint, cmd, env;
  std::string user, work_dir;
};
// Reads the JSON of an image's configuration; kInvalidArgument.
absl::StatusOr<ImageConfig> ParseImageConfig(absl::string_view text);

struct Account {
  std::string name;  // empty: it has none
  uint32_t uid = 0;
  uint32_t gid = 0;
  std::vector<uint32_t> groups;
};
// Looks for USER[:GROUP], names or numbers, in the texts of an image's
// /etc/passwd and /etc/group. A number needs no line there; kNotFound.
absl::StatusOr<Account> FindAccount(absl::string_view name,
                                    absl::string_view passwd,
                                    absl::string_view group);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_IMAGE_TEXT_H_
