// Runs the passes of a background scrub of one store, at a limited read rate.

#ifndef JACO_OPS_INTEGRITY_SCRUBBER_H_
#define JACO_OPS_INTEGRITY_SCRUBBER_H_

#include <cstdint>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/ops/integrity/integrity_options.h"

namespace jaco::server {

// One pass over a store. The number of steps and their sizes must not depend on
// RocksDB's file layout, because replaying a recording does not reproduce that
// layout.
class ScrubPass {
 public:
  struct Progress {
    uint64_t bytes = 0;  // The approximate number of bytes that the step read.
    bool finished = false;
  };
  using Done = absl::AnyInvocable<void(absl::StatusOr<Progress>)>;

  virtual ~ScrubPass() = default;

  // Verifies the next part of the store. An error ends the pass: kDataLoss
  // means that verification failed, and any other error that the pass has no
  // result. The pass must stay alive until `done` has returned. `done` may run
  // before Step returns.
  virtual void Step(Done done) = 0;
};

// Must be used on the event loop thread.
class Scrubber {
 public:
  using MakePass = absl::AnyInvocable<std::unique_ptr<ScrubPass>()>;
  using Report = absl::AnyInvocable<void(const absl::Status&)>;

  // `report` gets the result of each pass. A pass that does not return OK is
  // repeated after `options.retry`, and then at doubling intervals.
  Scrubber(const env::Environment& environment, const IntegrityOptions& options,
           MakePass make_pass, Report report);
  ~Scrubber() { env_.loop->Cancel(timer_); }
  Scrubber(const Scrubber&) = delete;
  Scrubber& operator=(const Scrubber&) = delete;

  // Schedules the first pass, unless scrubs are turned off.
  void Start();
  // Starts a pass within `delay`, unless one is running. Works even if periodic
  // scrubs are off.
  void Hurry(Duration delay);

 private:
  void Schedule(Duration delay);
  void Step();
  void OnStep(const absl::StatusOr<ScrubPass::Progress>& progress);
  void Finish(const absl::Status& result);

  const env::Environment env_;
  const IntegrityOptions options_;
  MakePass make_pass_;
  Report report_;
  std::unique_ptr<ScrubPass> pass_;  // null between passes
  Duration backoff_;
  Instant due_ = Instant::Never();
  env::TimerId timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_SCRUBBER_H_
