// Shares the memory for responses among reads and watches. A response counts
// from when it is built until its client's connection has sent it. See
// docs/internals/decisions/0077-memory-budget.md.

#ifndef JACO_KV_SERVICE_RESPONSE_MEMORY_H_
#define JACO_KV_SERVICE_RESPONSE_MEMORY_H_

#include <algorithm>
#include <cstdint>

#include "jaco/kv/store/memory_limits.h"

namespace jaco::server {

// One read's part of the memory.
struct ReadMemory {
  int64_t held = 0;
  // If not 0, the read waits until it may hold this much.
  int64_t wanted = 0;
};

// Describes one batch of the applier.
class ResponseMemory {
 public:
  // `unsent` is the size of the responses that connections hold.
  explicit ResponseMemory(const kv::MemoryLimits& limits, int64_t unsent = 0)
      : limits_(limits), used_(unsent) {}

  // Call this for each unfinished read of the earlier batches.
  void Add(const ReadMemory& read) {
    used_ += read.held;
    has_large_read_ |= IsLarge(read);
  }
  // Counts a response to a watcher or to a write.
  void AddResponse(int64_t bytes) { used_ += kv::kResponseCopies * bytes; }

  int64_t used() const { return used_; }
  int64_t request_bytes() const { return limits_.request_bytes; }
  bool HasRoomForEvents() const {
    return used_ < limits_.all_responses_bytes();
  }

  // Returns the most that `read` may hold now. Large reads leave room for
  // ordinary ones, and those leave room for events.
  int64_t Allowance(const ReadMemory& read) const {
    const int64_t free = limits_.all_responses_bytes() - (used_ - read.held);
    const int64_t margin = limits_.request_bytes / 16;
    int64_t allowed = std::min(limits_.ordinary_response_bytes, free - margin);
    if (!has_large_read_ || IsLarge(read)) {
      allowed = std::max(allowed, free - 2 * margin);
    }
    return std::min(std::max(allowed, limits_.small_response_bytes),
                    limits_.request_bytes);
  }
  // Returns the size of the largest response to a write. Writes cannot wait.
  int64_t WriteAnswerBytes() const {
    const int64_t free = limits_.all_responses_bytes() - used_;
    return std::min(std::max(free, limits_.ordinary_response_bytes),
                    limits_.request_bytes) /
           kv::kResponseCopies;
  }
  bool MayStep(const ReadMemory& read) const {
    return read.wanted == 0 || read.wanted <= Allowance(read);
  }

  // Reports that the response of `read` takes `bytes` now, which must not
  // exceed request_bytes(). Returns false if the read must discard its response
  // and start again later. Waiting reads thus hold nothing, except for the one
  // large read, and cannot block each other.
  bool Claim(ReadMemory& read, int64_t bytes) {
    const bool fits = bytes <= Allowance(read);
    const bool was_large = IsLarge(read);
    const int64_t held = fits || was_large ? bytes : 0;
    used_ += held - read.held;
    read = {.held = held, .wanted = fits ? 0 : bytes};
    has_large_read_ |= IsLarge(read);
    return fits || was_large;
  }

 private:
  bool IsLarge(const ReadMemory& read) const {
    return read.held > limits_.ordinary_response_bytes;
  }

  kv::MemoryLimits limits_;
  int64_t used_;
  bool has_large_read_ = false;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_RESPONSE_MEMORY_H_
