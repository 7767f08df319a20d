// Blocking queries on jobs and nodes, and which changes wake them.

#ifndef JACO_JOBS_SERVICE_JOB_WAITERS_H_
#define JACO_JOBS_SERVICE_JOB_WAITERS_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "jaco/fsm/row_set.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/waiters.h"

namespace jaco::jobs {

// A changed row, with the IDs of the rows that it affects.
struct ChangedRow {
  JobTopic topic;
  std::string job_id = {};
  std::string host_id = {};
  std::vector<std::string> services = {};
};
// Describes `change`, which must already have been applied to `tables`.
ChangedRow Describe(const JobTables& tables, const fsm::RowChange& change);

class JobWaiters : public server::Waiters<JobTopic> {
 public:
  // `node` must outlive this object.
  explicit JobWaiters(server::NodeHandle* node)
      : Waiters(node, [this](const JobTopic& topic) { return Find(topic); }),
        node_(node) {}

  // Call OnChange for every change, and WakeAllOf only while queries are
  // waiting. Neither runs callbacks synchronously.
  void OnChange(raft::LogIndex index, const fsm::RowChange& change);
  void WakeAllOf(const ChangedRow& row);

 private:
  // These return the log index of the last change.
  uint64_t Find(const JobTopic& topic);
  uint64_t FindOfAll(JobTopic::Kind kind);

  // Wakes the evaluation, deployment and services that an allocation may have
  // left. `change.before` must not be null.
  void WakeFormerOwners(raft::LogIndex index, const fsm::RowChange& change);

  server::NodeHandle* const node_;
  // The log index of the last change of each kind that this server has seen, or
  // 0.
  std::array<uint64_t, 6> changed_ = {};
  // A row that leaves a list leaves no newer index behind in it. This is the
  // log index at which this server last saw a row deleted.
  uint64_t deleted_ = 0;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOB_WAITERS_H_
