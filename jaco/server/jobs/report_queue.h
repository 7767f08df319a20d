// The reports of agents on their way into the log.

#ifndef JACO_SERVER_JOBS_REPORT_QUEUE_H_
#define JACO_SERVER_JOBS_REPORT_QUEUE_H_

#include <cstddef>
#include <deque>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

// One command is under way at a time, and the reports that come meanwhile share
// the next. Loop thread.
class ReportQueue {
 public:
  static constexpr size_t kWaitingBytesMax = size_t{32} << 20;

  using Done = absl::AnyInvocable<void(absl::Status)>;

  // `node` outlives the queue.
  explicit ReportQueue(Node* node) : node_(node) {}

  // `done` runs later, with the errors of a proposal or rate_limited.
  void Add(jobs::Reports reports, Done done);

 private:
  struct Waiting {
    jobs::Reports reports;
    size_t bytes = 0;
    Done done;
  };

  void ProposeNext();

  Node* const node_;
  std::deque<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
  bool proposing_ = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_REPORT_QUEUE_H_
