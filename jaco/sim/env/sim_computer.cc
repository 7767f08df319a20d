#include "jaco/sim/env/sim_computer.h"

#include <limits>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

ClockError DrawClockError(Prng prng, int64_t drift_ppm_max) {
  const auto max = static_cast<uint64_t>(drift_ppm_max);
  return {.origin = prng.Between(Duration(), Seconds(100'000)),
          .drift_ppm =
              static_cast<int64_t>(prng.Between(0, 2 * max)) - drift_ppm_max,
          .wall = prng.Between(Seconds(0), Seconds(2)) - Seconds(1)};
}

// Returns a random clock error, with `skipped` added to the wall clock.
ClockError ClockErrorOf(const SwarmOptions& options, Duration skipped,
                        Prng prng) {
  ClockError error =
      DrawClockError(prng, options.drift_ppm_max + options.drift_ppm_beyond);
  error.wall = error.wall + skipped;
  return error;
}

}  // namespace

void TraceLogger::Write(LogLevel level, absl::string_view subsystem,
                        absl::string_view message) {
  if (level == LogLevel::kError && on_error_ != nullptr)
    on_error_(absl::StrCat(subsystem, ": ", message));
  if (!trace_.watched()) return;
  trace_.Show({EventKind::kLog, node_}, absl::StrCat(subsystem, ": ", message));
}

SimComputer::Hardware::Hardware(const Site& site, NodeNumber node,
                                uint64_t start, Duration skipped,
                                SimFileSystem& files)
    : clock(site.queue,
            ClockErrorOf(site.options, skipped,
                         MakeStream(site.seed, Stream::kClock, node, start))),
      loop(site.queue, clock, node, site.options.timer_lateness,
           MakeStream(site.seed, Stream::kTimer, node, start)),
      liar(files, site.options.lying_disk_one_in,
           MakeStream(site.seed, Stream::kLie, node, start)),
      disk(site.queue, loop,
           site.options.lying_disk_one_in > 0
               ? static_cast<env::FileSystem&>(liar)
               : files,
           site.options.disk,
           MakeStream(site.seed, Stream::kDisk, node, start)),
      entropy(StreamSeed(site.seed, Stream::kEntropy, node, start)),
      logger(site.trace, node) {
  disk.ShowIn(site.trace);
}

SimComputer::SimComputer(const Site& site, NodeNumber number)
    : site_(site),
      number_(number),
      files_(MakeStream(site.seed, Stream::kCrash, number)) {
  if (site.options.copy_on_write) files_.CopyOnWrite();
}

void SimComputer::TraceFiles() {
  files_.SetObserver([this](absl::string_view operation, absl::string_view path,
                            uint64_t size) {
    site_.trace.File(number_, operation, path, size);
  });
}

void SimComputer::Start(Duration skipped) {
  JACO_CHECK(!on());
  ++starts_;
  was_full_ = full_;
  unreadable_hits_ = files_.unreadable_hits();
  jumped_ = Duration();
  site_.trace.Note(
      {EventKind::kStart, number_, kWorld, static_cast<uint32_t>(starts_)});
  hardware_ =
      std::make_unique<Hardware>(site_, number_, starts_, skipped, files_);
}

void SimComputer::CutOff(StopKind kind) {
  JACO_CHECK(on());
  site_.trace.Note(
      {EventKind::kCrash, number_, kWorld, static_cast<uint32_t>(kind)});
  if (files_.crashed()) return;
  CutOffAt(1, kind);
  static_cast<void>(files_.Exists("/"));
}

void SimComputer::Stop(StopKind kind) {
  hardware_.reset();
  site_.queue.Resume(number_);
  if (kind == StopKind::kPowerLoss) {
    Prng prng = MakeStream(site_.seed, Stream::kCrash, number_, starts_);
    files_.Crash(prng);
  } else {
    files_.Restart();
  }
  io_error_at_ = no_space_at_ = 0;
}

void SimComputer::CutOffAt(uint64_t operations, StopKind kind) {
  cut_off_by_ = kind;
  files_.FailAt(files_.operations() + operations, SimFileSystem::Fault::kCrash);
}

void SimComputer::FailDiskAt(uint64_t operations, SimFileSystem::Fault fault) {
  const uint64_t at = files_.operations() + operations;
  // If an earlier fault has already fired, keep its operation number, because
  // that fault still explains the failures that follow it.
  const bool io = fault == SimFileSystem::Fault::kIoError;
  uint64_t& known = io ? io_error_at_ : no_space_at_;
  uint64_t& other = io ? no_space_at_ : io_error_at_;
  if (files_.operations() < known || known == 0) known = at;
  // Only one fault can be pending, so this one replaces any other.
  if (files_.operations() < other) other = 0;
  files_.FailAt(at, fault);
}

void SimComputer::FillDisk(uint64_t room) {
  full_ = was_full_ = true;
  files_.SetCapacity(files_.used_bytes() + room);
}

void SimComputer::MakeRoom() {
  full_ = false;
  files_.SetCapacity(std::numeric_limits<uint64_t>::max());
}

void SimComputer::StallDisk(Duration length) {
  hardware_->disk.StallUntil(site_.queue.now() + length);
}

void SimComputer::StallLane(env::Lane lane, Duration length) {
  hardware_->disk.StallUntil(lane, site_.queue.now() + length);
}

void SimComputer::HealDisk() {
  MakeRoom();
  files_.RereadUnreadable();
  files_.FailAt(0, SimFileSystem::Fault::kIoError);
  // A fault that has not fired cannot explain any failure.
  for (uint64_t* at : {&io_error_at_, &no_space_at_}) {
    if (files_.operations() < *at) *at = 0;
  }
  hardware_->disk.EndStall();
}

bool SimComputer::IsExplainedByDiskFault(const absl::Status& status,
                                         bool waits_for_space) const {
  if (files_.crashed()) return true;
  const auto has_struck = [this](uint64_t at) {
    return at != 0 && files_.operations() >= at;
  };
  const bool full = was_full_ || has_struck(no_space_at_);
  if (CodeOf(status) == ErrorCode::kDiskFull) {
    return (full && !waits_for_space) || files_.sync_had_no_space();
  }
  return CodeOf(status) == ErrorCode::kDataLoss &&
         (has_struck(io_error_at_) || hit_unreadable());
}

void SimComputer::JumpWall(Duration by) {
  jumped_ = jumped_ + by;
  hardware_->clock.JumpWall(by);
}

}  // namespace jaco::sim
