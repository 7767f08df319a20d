#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_RANDOM_BYTES_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_RANDOM_BYTES_H_

#include <algorithm>
#include <cstddef>
#include <string>

#include "jaco/base/prng.h"

namespace jaco::sim {

// Returns `size` bytes, but at most 1 MiB, as a short read may.
inline std::string RandomBytes(Prng& prng, size_t size) {
  std::string bytes(std::min(size, size_t{1} << 20), '\0');
  for (char& byte : bytes) byte = static_cast<char>(prng.Next());
  return bytes;
}

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_RANDOM_BYTES_H_
