#include "jaco/kv/service/auto_compaction.h"

#include <algorithm>
#include <utility>

namespace jaco::server {

AutoCompaction::AutoCompaction(const env::Environment& environment, Hooks hooks)
    : env_(environment), hooks_(std::move(hooks)) {}

AutoCompaction::~AutoCompaction() { env_.loop->Cancel(timer_); }

void AutoCompaction::SetRetention(const RetentionOptions& options) {
  options_ = options;
  retention_ = Retention(options);
  env_.loop->Cancel(std::exchange(timer_, 0));
  Arm();
}

void AutoCompaction::Reset() {
  revision_ = compacted_ = 0;
  needs_defragment_ = false;
  SetRetention(options_);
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
  timer_ = env_.loop->After(retention_.Interval(), [this] {
    timer_ = 0;
    Look();
    Arm();
  });
}

void AutoCompaction::Look() {
  const Instant now = env_.clock->Now();
  const kv::Revision oldest = retention_.Look(revision_, now);
  if (oldest > compacted_ && hooks_.may_compact()) hooks_.compact(oldest);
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
