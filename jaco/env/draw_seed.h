#ifndef JACO_ENV_DRAW_SEED_H_
#define JACO_ENV_DRAW_SEED_H_

#include <cstdint>

#include "absl/types/span.h"
#include "jaco/base/endian.h"
#include "jaco/env/entropy.h"

namespace jaco::env {

// Returns the next eight bytes of `entropy` as a number that does not depend on
// the machine's byte order.
inline uint64_t DrawSeed(Entropy& entropy) {
  uint8_t bytes[sizeof(uint64_t)];
  entropy.Fill(absl::MakeSpan(bytes));
  return LoadLittleEndian<uint64_t>(reinterpret_cast<const char*>(bytes));
}

}  // namespace jaco::env

#endif  // JACO_ENV_DRAW_SEED_H_
