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
  // `reserve_bytes` is the free space below which the disk is low.
  PartPacer(const kv::MemoryLimits& limits, uint64_t reserve_bytes)
      : limits_(limits), reserve_bytes_(static_cast<int64_t>(reserve_bytes)) {}

  int64_t PartBytes() const {
    if (!AvoidsFlushes()) return limits_.part_bytes;
    // The write buffer holds a copy while it is flushed.
    return std::max(limits_.part_bytes, limits_.request_bytes / 2);
  }

  // Call this after the last part of a revision of which the disk has a part.
  // No snapshot can be taken, and no earlier release started, until the next
  // flush.
  void OnLastPart() { needs_flush_ = true; }
  // Returns true if a flush should start now.
  bool needs_flush() const { return needs_flush_; }
  // Returns true if the parts must wait for defragmentations.
  bool lacks_space() const { return lacks_space_; }
  // Call this before a flush of two parts. Returns true if it must begin a
  // defragmentation, which rewrites whole files even for small parts.
  bool TakeNeedsSpace() {
    unreclaimed_bytes_ += 2 * limits_.part_bytes;
    if (!lacks_space_ || unreclaimed_bytes_ < reserve_bytes_ / 8) return false;
    unreclaimed_bytes_ = 0;
    return true;
  }

  // `is_partial` says whether the flush ends in the middle of a revision.
  void OnFlushStarted(bool is_partial) {
    needs_flush_ = false;
    flushes_part_ = is_partial;
  }
  void OnDiskFull() {
    if (flushes_part_ || AvoidsFlushes()) ++failed_flushes_;
  }
  void OnFlushed() { failed_flushes_ = 0; }
  void SetLacksSpace(bool lacks) { lacks_space_ = lacks; }

 private:
  // If not even one flush fits on the disk, every third attempt keeps the rest
  // of the revision in memory, where a compaction can discard the values.
  bool AvoidsFlushes() const { return failed_flushes_ % 3 == 2; }

  const kv::MemoryLimits limits_;
  const int64_t reserve_bytes_;
  int64_t unreclaimed_bytes_ = 0;
  int64_t failed_flushes_ = 0;  // In a row.
  bool needs_flush_ = false;
  bool flushes_part_ = false;
  bool lacks_space_ = false;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_PART_PACER_H_
