// Batches agent reports into Raft proposals.

#ifndef JACO_JOBS_SERVICE_REPORT_QUEUE_H_
#define JACO_JOBS_SERVICE_REPORT_QUEUE_H_

#include <cstddef>
#include <deque>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

// Only one command is in flight at a time. Reports that arrive meanwhile are
// batched into the next command. Must be used on the event loop thread.
class ReportQueue {
 public:
  static constexpr size_t kWaitingBytesMax = size_t{32} << 20;

  using Done = absl::AnyInvocable<void(absl::Status)>;

  // `node` must outlive the queue.
  explicit ReportQueue(server::NodeHandle* node) : node_(node) {}

  // Queues the reports. `done` is called asynchronously with the result of the
  // proposal, or with rate_limited if the queue is full.
  void Add(Reports reports, Done done);

 private:
  struct Waiting {
    Reports reports;
    size_t bytes = 0;
    Done done;
  };

  void ProposeNext();

  server::NodeHandle* const node_;
  std::deque<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
  bool proposing_ = false;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_REPORT_QUEUE_H_
