#include "jaco/kv/service/auto_compaction.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

constexpr char kAgesFile[] = "keys.ages";

}  // namespace

AutoCompaction::AutoCompaction(const env::Environment& environment,
                               std::string data_dir, Hooks hooks)
    : env_(environment),
      data_dir_(std::move(data_dir)),
      hooks_(std::move(hooks)),
      started_(env_.clock->Now()) {}

AutoCompaction::~AutoCompaction() { env_.loop->Cancel(timer_); }

void AutoCompaction::SetRetention(const RetentionOptions& options) {
  options_ = options;
  retention_ = Retention(options);
  env_.loop->Cancel(std::exchange(timer_, 0));
  Arm();
}

void AutoCompaction::Reset() {
  revision_ = compacted_ = 0;
  started_.reset();
  needs_defragment_ = false;
  SetRetention(options_);
  if (retention_.KeepsAll()) return;
  env_.disk->Submit(
      env::Lane::kSnapshot,
      [path = data_dir_ + "/" + kAgesFile](env::FileSystem& fs) {
        return fs.Remove(path);
      },
      [](const absl::Status&) {});
}

void AutoCompaction::OnRows(kv::Revision revision, kv::Revision compacted) {
  if (revision <= revision_ && compacted <= compacted_) return;
  needs_defragment_ |= compacted > compacted_;
  revision_ = std::max(revision, revision_);
  compacted_ = std::max(compacted, compacted_);
  changed_ = env_.clock->Now();
  Arm();
}

bool AutoCompaction::HasHistoryToCompact() const {
  return revision_ - options_.revisions >
         std::max(compacted_, kv::kFirstRevision);
}

// Starts the timer if work remains, so an idle store eventually has no timer.
void AutoCompaction::Arm() {
  if (timer_ != 0 || retention_.KeepsAll()) return;
  if (!HasHistoryToCompact() && !needs_defragment_) return;
  delay_ = std::min(delay_, retention_.Interval());
  timer_ = env_.loop->After(delay_, [this] {
    timer_ = 0;
    delay_ = delay_ * 2;
    started_.has_value() ? LoadSamplesAndLook() : Look();
    Arm();
  });
}

void AutoCompaction::LoadSamplesAndLook() {
  auto bytes = std::make_shared<std::string>();
  env_.disk->Submit(
      env::Lane::kSnapshot,
      [path = data_dir_ + "/" + kAgesFile, bytes](env::FileSystem& fs) {
        *bytes = storage::ReadFile(fs, path).value_or("");
        return absl::OkStatus();
      },
      [this, bytes](const absl::Status&) {
        if (!started_.has_value()) return;
        retention_.Restore(*bytes, hooks_.history(), *started_);
        started_.reset();
        Look();
      });
}

// An error needs no handling, because the next check writes the file again.
void AutoCompaction::SaveSamples(Instant now) {
  env_.disk->Submit(
      env::Lane::kSnapshot,
      [directory = data_dir_,
       bytes = retention_.Encode(hooks_.history(), now)](env::FileSystem& fs) {
        return storage::ReplaceFile(fs, directory, kAgesFile, bytes);
      },
      [](const absl::Status&) {});
}

void AutoCompaction::Look() {
  const Instant now = env_.clock->Now();
  const kv::Revision oldest = retention_.Look(revision_, now);
  if (oldest > compacted_ && hooks_.may_compact()) hooks_.compact(oldest);
  if (options_.revisions == 0 && HasHistoryToCompact()) SaveSamples(now);
  Defragment(now);
}

void AutoCompaction::Defragment(Instant now) {
  if (!needs_defragment_ || HasHistoryToCompact() ||
      now - changed_ < kDefragmentAfter)
    return;
  needs_defragment_ = false;
  hooks_.defragment();
}

}  // namespace jaco::server
