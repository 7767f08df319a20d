// Derives each node's view of the mesh from the rows.

#ifndef JACO_JOBS_STATE_MESH_VIEW_H_
#define JACO_JOBS_STATE_MESH_VIEW_H_

#include <cstdint>

#include "jaco/jobs/model/mesh.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// The limit on the MeshViewBytes of all jobs together. A view must fit in one
// response to a poll, even while old and new allocations overlap.
inline constexpr uint64_t kMeshViewBytesMax = 4 << 20;

// Returns an estimate of the most that the job adds to a view.
uint64_t MeshViewBytes(const JobTables& tables, const Job& job);

// Returns the mark of the node's view without visiting other nodes or their
// allocations.
uint64_t MeshViewMark(const JobTables& tables, const Host& host);

MeshView MeshViewOf(const JobTables& tables, const Host& host);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_MESH_VIEW_H_
