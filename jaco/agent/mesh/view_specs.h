// Translates the servers' view of the mesh for the node's networks and ingress.

#ifndef JACO_AGENT_MESH_VIEW_SPECS_H_
#define JACO_AGENT_MESH_VIEW_SPECS_H_

#include "jaco/agent/env/task_ingress.h"
#include "jaco/agent/env/task_networks.h"
#include "jaco/jobs/model/mesh.pb.h"

namespace jaco::agent {

MeshView NetworkViewOf(const jobs::MeshView& view);
IngressSpec IngressSpecOf(const jobs::MeshView& view);

}  // namespace jaco::agent

#endif  // JACO_AGENT_MESH_VIEW_SPECS_H_
