// Decides how the parts of a large revision alternate with flushes. See
// docs/internals/decisions/0076-large-revisions.md.

#ifndef JACO_KV_SERVICE_PART_PACER_H_
#define JACO_KV_SERVICE_PART_PACER_H_

#include <algorithm>
#include <cstdint>

#include "jaco/kv/store/memory_limits.h"

namespace jaco::server {

// A deletion moves small values into the history, which takes disk space until
// their old files are rewritten.
class PartPacer {
 public:
  explicit PartPacer(const kv::MemoryLimits& limits) : limits_(limits) {}

  // On a low disk, the first attempt at a revision is in memory, because that
  // needs no space.
  int64_t PartBytes(bool is_first_attempt) const {
    if (!avoids_flushes_ && !(lacks_space_ && is_first_attempt))
      return limits_.part_bytes;
    // The write buffer holds a copy while it is flushed.
    return std::max(limits_.part_bytes, limits_.request_bytes / 2);
  }

  // Call this after the last part of a revision of which the disk has a part.
  // No snapshot can be taken, and no earlier release started, until the next
  // flush.
  void OnLastPart() { needs_flush_ = true; }
  // Returns true if a flush should start now.
  bool needs_flush() const { return needs_flush_; }
  // Returns true if the space of each flush must be reclaimed before the next
  // part.
  bool needs_space() const { return lacks_space_; }

  // `is_partial` says whether the flush ends in the middle of a revision.
  void OnFlushStarted(bool is_partial) {
    needs_flush_ = false;
    flushes_part_ = is_partial;
  }
  // If not even one flush fits on the disk, the rest of the revision is tried
  // in memory, where a compaction can discard the deleted values. If that is
  // too much for the memory, small parts get another try.
  void OnDiskFull() {
    if (flushes_part_) avoids_flushes_ = !avoids_flushes_;
  }
  void OnFlushed() {
    if (!flushes_part_) avoids_flushes_ = false;
  }
  void SetLacksSpace(bool lacks) { lacks_space_ = lacks; }

 private:
  const kv::MemoryLimits limits_;
  bool needs_flush_ = false;
  bool flushes_part_ = false;
  bool lacks_space_ = false;
  bool avoids_flushes_ = false;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_PART_PACER_H_
