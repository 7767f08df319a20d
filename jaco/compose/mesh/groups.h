// The translation for ComposeForm::kMesh.

#ifndef JACO_COMPOSE_MESH_GROUPS_H_
#define JACO_COMPOSE_MESH_GROUPS_H_

#include <set>
#include <string>

#include "jaco/compose/compose.h"
#include "jaco/compose/mesh/stack.h"

namespace jaco::compose {

// Adds the groups and their inputs to `composed`, and sets the job's type.
// `usual` is a group with one task and all defaults.
void AddMeshGroups(const Stack& stack,
                   const std::set<std::string>& deployed_volumes,
                   const jobs::Group& usual, ComposedJob& composed);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_GROUPS_H_
