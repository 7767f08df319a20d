#include "jaco/server/replica/log_writer.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "jaco/base/rare.h"

namespace jaco::server {
namespace {

bool FitsInOneAppend(const std::vector<raft::Persist>& writes) {
  size_t bytes = 0;
  for (const raft::Persist& write : writes) {
    for (const auto& entry : write.entries) bytes += entry->data.size();
  }
  return bytes < env::LogAppend::kDataBytesMax;
}

}  // namespace

void LogWriter::Write(Batch batch, env::Disk::Done done) {
  const Instant now = env_.clock->Now();
  const bool was_idle = now - std::exchange(last_write_, now) >= kIdleAfter;
  streak_ = was_idle || !FitsInOneAppend(*batch)
                ? 0
                : std::min(streak_ + 1, kStreakMin);
  std::optional<env::LogAppend> append;
  if (streak_ == kStreakMin && env_.disk->CanAppend()) {
    append = log_->BeginAppend(*batch);
  }
  if (!append.has_value()) return WriteInJob(std::move(batch), std::move(done));
  JACO_RARE("log: the event loop appends");
  env_.disk->Append(
      *append, [this, log = log_, batch = std::move(batch),
                done = std::move(done)](absl::Status appended) mutable {
        absl::Status status = log->EndAppend(std::move(appended));
        if (stopped_ || !absl::IsUnavailable(status)) {
          return done(std::move(status));
        }
        JACO_RARE("log: a job repeats an append of the event loop");
        streak_ = 0;
        WriteInJob(std::move(batch), std::move(done));
      });
  if (mark_timer_ == 0) WriteMarkWhenIdle();
}

void LogWriter::Stop() {
  stopped_ = true;
  env_.loop->Cancel(std::exchange(mark_timer_, 0));
}

void LogWriter::WriteInJob(Batch batch, env::Disk::Done done) {
  env_.disk->Submit(
      env::Lane::kLog,
      [log = log_, batch = std::move(batch)](env::FileSystem&) {
        return log->Write(*batch);
      },
      std::move(done));
}

void LogWriter::WriteMarkWhenIdle() {
  const Duration left = last_write_ + kIdleAfter - env_.clock->Now();
  if (left > Duration()) {
    mark_timer_ = env_.loop->After(left, [this] { WriteMarkWhenIdle(); });
    return;
  }
  mark_timer_ = 0;
  env_.disk->Submit(
      env::Lane::kLog,
      [log = log_](env::FileSystem&) { return log->WriteMark(); },
      [this](const absl::Status& status) {
        if (!status.ok() && !absl::IsResourceExhausted(status)) fail_(status);
      });
}

}  // namespace jaco::server
