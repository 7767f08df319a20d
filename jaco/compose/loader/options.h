// The inputs of the loader.

#ifndef JACO_COMPOSE_LOADER_OPTIONS_H_
#define JACO_COMPOSE_LOADER_OPTIONS_H_

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace jaco::compose {

using Environment = std::map<std::string, std::string>;

enum class PathKind {
  kMissing,
  kFile,
  kEmptyDirectory,  // It has nothing but .gitkeep, .gitignore or .keep.
  kDirectory,       // Also if it cannot be listed.
  kSpecial,         // A socket, pipe or device.
};

// The machine on which the files are read.
struct Workstation {
  // Returns the contents of a file. Fails with not_found if it does not exist,
  // and with validation_failed if it is a directory.
  std::function<absl::StatusOr<std::string>(const std::string& path)> read;
  std::string working_directory = "/";
  std::string home_directory;  // Empty if unknown.
  Environment environment;     // The variables of the process.
  // Returns what an absolute path names, following symbolic links.
  std::function<PathKind(const std::string& path)> kind_of =
      [](const std::string&) { return PathKind::kMissing; };
  std::function<bool(const std::string& path)> is_link =
      [](const std::string&) { return false; };
};

// What the user chose. An empty field selects Docker Compose's default.
struct ProjectOptions {
  std::vector<std::string> files;
  std::vector<std::string> env_files;
  std::vector<std::string> profiles;
  // The services that a command names. Their profiles count as chosen.
  std::vector<std::string> services;
  std::string directory;
  std::string name;
  bool needs_images = true;  // If false, a service may have no image.
};

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_OPTIONS_H_
