// The limits on what the key store holds in memory besides its caches and its
// write buffer. See docs/internals/decisions/0077-memory-budget.md.

#ifndef JACO_KV_STORE_MEMORY_LIMITS_H_
#define JACO_KV_STORE_MEMORY_LIMITS_H_

#include <cstdint>

namespace jaco::kv {

// How many copies of a response exist while it is built and serialized.
inline constexpr int64_t kResponseCopies = 3;

// None of these affects the result of a command, so servers may differ in them.
struct MemoryLimits {
  // A revision whose changes are larger than this is written in parts of this
  // size.
  int64_t part_bytes = int64_t{64} << 20;
  // The most that a single request may use.
  int64_t request_bytes = int64_t{2} << 30;
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_MEMORY_LIMITS_H_
