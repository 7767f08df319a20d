// Blocking queries for jobs and hosts: what wakes which.

#ifndef JACO_SERVER_JOBS_JOB_WAITERS_H_
#define JACO_SERVER_JOBS_JOB_WAITERS_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "jaco/fsm/row_set.h"
#include "jaco/server/jobs/jobs.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/waiters.h"

namespace jaco::server {

// A row that has changed, by the ids that matter to others.
struct ChangedRow {
  JobTopic topic;
  std::string job_id = {};
  std::string host_id = {};
  std::vector<std::string> services = {};
};
// `tables` have the change.
ChangedRow Describe(const jobs::JobTables& tables,
                    const fsm::RowChange& change);

class JobWaiters : public Waiters<JobTopic> {
 public:
  // `node` outlives this.
  explicit JobWaiters(Node* node)
      : Waiters(node, [this](const JobTopic& topic) { return Find(topic); }),
        node_(node) {}

  // The first is told of every change, the second only while somebody waits.
  // Neither calls back.
  void OnChange(raft::LogIndex index, const fsm::RowChange& change);
  void WakeAllOf(const ChangedRow& row);

 private:
  // These give the index of the last change.
  uint64_t Find(const JobTopic& topic);
  uint64_t FindOfAll(JobTopic::Kind kind);

  Node* const node_;
  // The last change of each kind that this server has seen; 0: none.
  std::array<uint64_t, 6> changed_ = {};
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_JOB_WAITERS_H_
