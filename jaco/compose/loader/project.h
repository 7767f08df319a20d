// Loads a compose project as the Compose specification describes it, regardless
// of what jaco can run.

#ifndef JACO_COMPOSE_LOADER_PROJECT_H_
#define JACO_COMPOSE_LOADER_PROJECT_H_

#include <map>
#include <string>

#include "jaco/compose/loader/document.h"
#include "jaco/compose/loader/options.h"

namespace jaco::compose {

struct Project {
  // A map in the form of ProjectType, with the name, the services of the active
  // profiles, and the resources that these use. All values have the long
  // syntax, and paths are absolute. Variables, include, extends, env_file and
  // label_file are resolved.
  Value root;
  // The services that no active profile enables, by name. Their env_file and
  // label_file are not read.
  std::map<std::string, Value> inactive;
  std::string directory;  // An absolute path.
  Environment variables;
  Value unused_networks;  // A map of the networks that `root` omits.
  bool is_named = true;   // If false, the name is that of the directory.
};

// Returns the directory in which to look for the project's default files.
// Unless `options` or COMPOSE_FILE say otherwise, that is the nearest one with
// a compose file, from the working directory upwards.
std::string FindDirectory(const Document& document,
                          const ProjectOptions& options,
                          const Environment& outer);

// Returns the project. It is incomplete if `document` has recorded a problem.
// Default files are looked up in `directory`. The variables in `outer` override
// those in the project's environment files.
Project LoadProject(const Document& document, const ProjectOptions& options,
                    const std::string& directory, const Environment& outer);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_PROJECT_H_
