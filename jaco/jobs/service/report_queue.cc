#include "jaco/jobs/service/report_queue.h"

#include <utility>
#include <vector>

#include "jaco/base/error.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/service/job_log.h"
#include "jaco/server/post_error.h"

namespace jaco::jobs {
namespace {

// The size at which the queue stops adding the reports of further calls to one
// command.
constexpr size_t kReportBytesPerCommand = 256 << 10;

}  // namespace

void ReportQueue::Add(Reports reports, Done done) {
  const size_t bytes = reports.ByteSizeLong();
  if (waiting_bytes_ + bytes > kWaitingBytesMax) {
    return server::PostError(
        *node_->env().loop,
        MakeError(ErrorCode::kRateLimited,
                  "too many agent reports are waiting to be committed"),
        std::move(done));
  }
  waiting_bytes_ += bytes;
  waiting_.push_back({std::move(reports), bytes, std::move(done)});
  ProposeNext();
}

void ReportQueue::ProposeNext() {
  if (proposing_ || waiting_.empty()) return;
  proposing_ = true;
  Command command;
  auto& reports = *command.mutable_reports()->mutable_reports();
  std::vector<Done> callers;
  size_t bytes = 0;
  while (!waiting_.empty() && bytes < kReportBytesPerCommand &&
         reports.size() < kChangesPerCommand / 2) {
    Waiting& next = waiting_.front();
    for (Report& report : *next.reports.mutable_reports()) {
      reports.Add(std::move(report));
    }
    bytes += next.bytes;
    callers.push_back(std::move(next.done));
    waiting_.pop_front();
  }
  waiting_bytes_ -= bytes;
  ProposeJobs(*node_, {.identity = "system"}, std::move(command),
              [this, callers = std::move(callers)](
                  const absl::StatusOr<Outcome>& outcome) mutable {
                proposing_ = false;
                ProposeNext();
                for (Done& done : callers) done(outcome.status());
              });
}

}  // namespace jaco::jobs
