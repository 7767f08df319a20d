// Decides what the source of each bind mount becomes on a cluster.

#ifndef JACO_COMPOSE_MESH_BIND_SOURCES_H_
#define JACO_COMPOSE_MESH_BIND_SOURCES_H_

#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/compose/mesh/stack.h"

namespace jaco::compose {

struct BindSource {
  enum Kind {
    kHostPath,  // A path on the node.
    kFiles,     // Each replica gets a copy of the workstation's files.
    kEmpty,     // An empty directory that no service writes.
    kVolume,
  };
  Kind kind = kHostPath;
  std::string choice;  // The value in the overlay's `paths`, if any.
  // The remaining members are for kVolume.
  std::string volume;
  std::string subpath;
  // Below feature level 10, the directory that fills the new volume, if any.
  std::string seed;
  std::string root;  // The path that the whole volume stands for.
  std::string shown_root;
};

// The keys are the results of BindPathOf.
using BindSources = std::map<std::string, BindSource>;

// Classifies the bind mounts of all services, and warns about the consequences.
BindSources ClassifyBindSources(const Stack& stack,
                                const std::set<std::string>& deployed_volumes);

// Returns the absolute path that an entry of `volumes` binds, directly or
// through the options of a volume. Returns an empty string for other mounts.
std::string BindPathOf(const Stack& stack, const Value& mount);

// Returns the name of the volume that stands for a path. Deployments find their
// data by this name, so it must never change.
std::string VolumeNameFor(const Stack& stack, absl::string_view path);
std::string VolumeNameFor(absl::string_view stack, absl::string_view path);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_BIND_SOURCES_H_
