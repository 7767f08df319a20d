#ifndef JACO_SIM_CLUSTER_JOBS_FILES_DRAW_FROM_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_DRAW_FROM_H_

#include <cstddef>
#include <initializer_list>
#include <string>

#include "jaco/base/prng.h"

namespace jaco::sim {

// Returns a random element of `choices`.
template <typename T, size_t kSize>
const T& DrawFrom(const T (&choices)[kSize], Prng& prng) {
  return choices[prng.Below(kSize)];
}

inline std::string DrawWord(std::initializer_list<const char*> words,
                            Prng& prng) {
  return words.begin()[prng.Below(words.size())];
}

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_DRAW_FROM_H_
