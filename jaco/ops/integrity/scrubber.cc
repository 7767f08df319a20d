#include "jaco/ops/integrity/scrubber.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"

namespace jaco::server {

Scrubber::Scrubber(const env::Environment& environment,
                   const IntegrityOptions& options, MakePass make_pass,
                   Report report)
    : env_(environment),
      options_(options),
      make_pass_(std::move(make_pass)),
      report_(std::move(report)) {}

void Scrubber::Start() {
  if (options_.scrub_interval == Duration()) return;
  Schedule(std::min(options_.initial_delay, options_.scrub_interval));
}

void Scrubber::Hurry(Duration delay) {
  backoff_ = Duration();
  if (pass_ == nullptr) Schedule(delay);
}

// Schedules the next step after `delay`, unless a step is already due sooner.
void Scrubber::Schedule(Duration delay) {
  const Instant due = env_.clock->Now() + delay;
  if (due >= due_) return;
  due_ = due;
  env_.loop->Cancel(timer_);
  timer_ = env_.loop->After(delay, [this] {
    timer_ = 0;
    due_ = Instant::Never();
    Step();
  });
}

void Scrubber::Step() {
  if (pass_ == nullptr) pass_ = make_pass_();
  pass_->Step([this](const absl::StatusOr<ScrubPass::Progress>& progress) {
    OnStep(progress);
  });
}

void Scrubber::OnStep(const absl::StatusOr<ScrubPass::Progress>& progress) {
  if (progress.ok() && !progress->finished) {
    constexpr uint64_t kMicrosecondsPerSecond = 1'000'000;
    return Schedule(Microseconds(
        static_cast<int64_t>(progress->bytes * kMicrosecondsPerSecond /
                             options_.scrub_bytes_per_second)));
  }
  // Defer Finish, because it destroys the pass, which is still on the call
  // stack.
  env_.loop->Post([this, result = progress.status()] { Finish(result); });
}

void Scrubber::Finish(const absl::Status& result) {
  pass_ = nullptr;
  const Duration interval = options_.scrub_interval;
  if (result.ok()) {
    backoff_ = Duration();
    if (interval != Duration()) Schedule(interval);
  } else {
    const Duration longest =
        interval == Duration() ? IntegrityOptions().scrub_interval : interval;
    backoff_ = std::min(std::max(backoff_ * 2, options_.retry), longest);
    Schedule(backoff_);
  }
  report_(result);
}

}  // namespace jaco::server
