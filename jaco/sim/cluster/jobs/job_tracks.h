// Shows nodes, allocations, deployments, volumes and operator requests in the
// trace, and finds the evidence for violations.

#ifndef JACO_SIM_CLUSTER_JOBS_JOB_TRACKS_H_
#define JACO_SIM_CLUSTER_JOBS_JOB_TRACKS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/job_evidence.h"
#include "jaco/sim/cluster/jobs/job_rows.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

class JobTracks {
 public:
  // Both arguments must outlive this object.
  JobTracks(World& world, const jobs::JobTables& tables)
      : world_(world), tables_(tables) {}

  // Records the changes of a log entry, which the tables already include.
  void OnChanges(absl::Span<const JobRowChange> changes);
  // Records an event that leaves the status of its object as it is. The ID of a
  // volume's copy is that of its directory.
  void Note(const std::string& id, absl::string_view text);

  // Shows the start of an operator's request. Returns a handle for Return.
  size_t Invoke(NodeNumber server, absl::string_view text);
  void Return(size_t handle, NodeNumber server, absl::string_view text);

  // Returns the latest changes of the objects that `detail` mentions by ID or
  // by name, in order of time.
  std::vector<Evidence> EvidenceFor(absl::string_view detail) const;

 private:
  using Object = TrackedJobObject;

  void OnRow(const std::string& id);
  Object& Find(const std::string& id, EventKind kind, const std::string& name);
  void SetStatus(Object& object, std::string status);
  void Add(Object& object, std::string text);

  World& world_;
  const jobs::JobTables& tables_;
  std::map<std::string, Object> objects_;
  std::map<std::string, std::string> directories_;  // By the ID of the row.
  std::vector<bool> busy_operators_;
};

// Returns a short description of an operator's command.
std::string DescribeJobCommand(const jobs::Command& command);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_JOB_TRACKS_H_
