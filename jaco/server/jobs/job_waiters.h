// Blocking queries: readers who wait for the next change of some rows.

#ifndef JACO_SERVER_JOBS_JOB_WAITERS_H_
#define JACO_SERVER_JOBS_JOB_WAITERS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/fsm/row_set.h"
#include "jaco/server/election_hold.h"
#include "jaco/server/jobs/jobs.h"
#include "jaco/server/lifecycle/node.h"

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

// Loop thread.
class JobWaiters {
 public:
  // Beyond this the oldest wait ends early.
  static constexpr size_t kWaitersMax = 20'000;

  // Both outlive this.
  JobWaiters(Node* node, ElectionHold* hold) : node_(node), hold_(*hold) {}
  ~JobWaiters();
  JobWaiters(const JobWaiters&) = delete;
  JobWaiters& operator=(const JobWaiters&) = delete;

  // As Jobs::Await. The read is repeated at the end of the time: a server that
  // is cut off does not say that nothing has changed.
  void Await(JobTopic topic, uint64_t after, Duration wait, bool stale,
             Reply<uint64_t> reply);
  // All waits end now, and later ones at once.
  void EndAll();

  bool empty() const { return waiters_.empty(); }
  // The first is told of every change, the second only while somebody waits.
  // Neither calls back.
  void OnChange(raft::LogIndex index, const fsm::RowChange& change);
  void Wake(const ChangedRow& row);

 private:
  struct Waiter {
    uint64_t after = 0;
    bool stale = false;
    Reply<uint64_t> reply;
    env::TimerId timer = 0;
  };
  using Key = std::pair<JobTopic, uint64_t>;  // with a number of its own

  uint64_t IndexOf(const JobTopic& topic);
  uint64_t IndexOfAll(JobTopic::Kind kind);
  void WakeTopic(JobTopic topic);
  void LookAtWoken();
  void Begin(JobTopic topic, Duration wait, Waiter waiter);
  Waiter Take(const Key& key);
  void End(const Key& key);
  void TimeOut(const Key& key);

  Node* const node_;
  ElectionHold& hold_;
  std::map<Key, Waiter> waiters_;
  std::map<uint64_t, JobTopic> by_number_;
  bool ended_ = false;
  uint64_t numbers_ = 0;
  std::set<JobTopic> woken_;
  env::TimerId look_ = 0;
  // The last change of each kind that this server has seen; 0: none.
  std::array<uint64_t, 6> changed_ = {};
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_JOB_WAITERS_H_
