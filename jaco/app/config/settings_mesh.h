// The settings of the mesh, the ingress and its certificates.

#ifndef JACO_APP_CONFIG_SETTINGS_MESH_H_
#define JACO_APP_CONFIG_SETTINGS_MESH_H_

#include "absl/types/span.h"
#include "jaco/app/config/settings.h"

namespace jaco::cmd {

// Returns these rows of Settings().
absl::Span<const Setting> MeshSettings();

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SETTINGS_MESH_H_
