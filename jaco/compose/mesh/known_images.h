// Where common images keep their data, going by their names. This stands in for
// the VOLUMEs of an image that no node can inspect, as below feature level 10.

#ifndef JACO_COMPOSE_MESH_KNOWN_IMAGES_H_
#define JACO_COMPOSE_MESH_KNOWN_IMAGES_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/compose/mesh/service.h"

namespace jaco::compose {

std::vector<std::string> AllDataDirectories();

// Returns the data directories of an image, or none if it is unknown.
std::vector<std::string> DataDirectoriesOf(absl::string_view image);

// Returns those of the service, unless it mounts one or stores no data.
std::vector<std::string> UnmountedDataOf(const MeshService& service);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_KNOWN_IMAGES_H_
