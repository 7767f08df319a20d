#include "jaco/sim/env/sim_disk.h"

#include <algorithm>

#include "jaco/base/check.h"

namespace jaco::sim {

SimDisk::SimDisk(EventQueue& queue, const SimEventLoop& loop,
                 env::FileSystem& files, const DiskOptions& options, Prng prng)
    : queue_(queue),
      owner_(loop.owner()),
      node_(loop.node()),
      files_(files),
      options_(options),
      lanes_{LaneState(Prng(prng.Next())), LaneState(Prng(prng.Next())),
             LaneState(Prng(prng.Next())), LaneState(Prng(prng.Next())),
             LaneState(Prng(prng.Next())), LaneState(Prng(prng.Next()))} {}

void SimDisk::Submit(env::Lane lane, Job job, Done done) {
  if (trace_ != nullptr) trace_->Show(LabelOf(EventKind::kAsk, lane));
  LaneState& state = StateOf(lane);
  state.waiting.push_back({std::move(job), std::move(done)});
  if (state.waiting.size() == 1) StartNext(lane);
}

bool SimDisk::CanAppend() const {
  const LaneState& state = lanes_[static_cast<int>(env::Lane::kLog)];
  return options_.appends && state.waiting.empty() && state.finished.empty();
}

void SimDisk::Append(const env::LogAppend& append, Done done) {
  JACO_CHECK(CanAppend());
  LaneState& state = StateOf(env::Lane::kLog);
  state.appending = true;
  const size_t all = append.data.size();
  const size_t size = state.prng.Chance(1, 64) ? state.prng.Below(all) : all;
  Submit(
      env::Lane::kLog,
      [append, size](env::FileSystem&) {
        absl::Status status =
            append.file->WriteAt(append.offset, append.data.substr(0, size));
        if (status.ok() && size == append.data.size()) {
          return append.file->Sync();
        }
        if (!status.ok() && !absl::IsResourceExhausted(status)) return status;
        return absl::UnavailableError("the append is incomplete");
      },
      std::move(done));
}

void SimDisk::StallUntil(Instant until) {
  for (int i = 0; i < env::kLaneCount; ++i) {
    StallUntil(static_cast<env::Lane>(i), until);
  }
}

void SimDisk::StallUntil(env::Lane lane, Instant until) {
  Instant& stalled_until = StateOf(lane).stalled_until;
  stalled_until = std::max(stalled_until, until);
}

void SimDisk::EndStall() {
  for (int i = 0; i < env::kLaneCount; ++i) {
    const auto lane = static_cast<env::Lane>(i);
    LaneState& state = StateOf(lane);
    if (state.stalled_until <= queue_.now()) continue;
    state.stalled_until = queue_.now();
    if (state.waiting.empty() || state.AwaitsDone()) continue;
    queue_.Cancel(state.next_job);
    StartNext(lane);
  }
}

void SimDisk::StartNext(env::Lane lane) {
  LaneState& state = StateOf(lane);
  if (state.AwaitsDone()) return;
  const Duration latency =
      options_.job_base + state.prng.Tail(options_.job_tail);
  const Instant when = std::max(queue_.now(), state.stalled_until) + latency;
  state.next_job =
      queue_.Schedule(when, owner_, LabelOf(EventKind::kDiskJob, lane),
                      [this, lane] { RunJob(lane); });
}

void SimDisk::RunJob(env::Lane lane) {
  LaneState& state = StateOf(lane);
  JACO_CHECK(!state.waiting.empty());
  if (queue_.now() < state.stalled_until) return StartNext(lane);
  Work& work = state.waiting.front();
  absl::Status status = std::move(work.job)(files_);
  // A job is gone before its `done` runs, as in production.
  work.job = nullptr;
  state.finished.emplace_back(std::move(work.done), std::move(status));
  state.waiting.pop_front();
  state.last_done = std::max(
      state.last_done, queue_.now() + state.prng.Tail(options_.done_tail));
  queue_.Schedule(state.last_done, owner_, LabelOf(EventKind::kDiskDone, lane),
                  [this, lane] { RunDone(lane); });
  if (!state.waiting.empty()) StartNext(lane);
}

void SimDisk::RunDone(env::Lane lane) {
  LaneState& state = StateOf(lane);
  auto [done, status] = std::move(state.finished.front());
  state.finished.pop_front();
  if (std::exchange(state.appending, false) && !state.waiting.empty()) {
    StartNext(lane);
  }
  std::move(done)(std::move(status));
}

}  // namespace jaco::sim
