// Applies what a service's image declares: its VOLUMEs and its HEALTHCHECK.

#ifndef JACO_COMPOSE_MESH_IMAGE_SETTINGS_H_
#define JACO_COMPOSE_MESH_IMAGE_SETTINGS_H_

#include <optional>
#include <string>

#include "jaco/compose/mesh/service.h"

namespace jaco::compose {

// Returns the source of a service's anonymous volume. As in Docker Compose, it
// outlives updates.
std::string AnonymousVolumeOf(const Stack& stack, const Value& service,
                              const std::string& target);

// Returns true if a deployed volume may be an anonymous one of the service.
bool MayHaveAnonymousVolumes(const MeshService& service);

// Gives each VOLUME without a mount an anonymous volume, so listing it in the
// file later keeps its data. Must follow FillImage and all other mounts.
void AddImageVolumes(MeshService& service);

// Returns the service's `healthcheck`, with the image's times for those that it
// leaves out. Returns nullopt if neither has a check. Must follow FillImage.
std::optional<Value> HealthCheckOf(MeshService& service);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_IMAGE_SETTINGS_H_
