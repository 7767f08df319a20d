// Random choices among a few values.

#ifndef JACO_SIM_CLUSTER_API_RANDOM_CHOICE_H_
#define JACO_SIM_CLUSTER_API_RANDOM_CHOICE_H_

#include <initializer_list>
#include <iterator>
#include <string>

#include "jaco/base/prng.h"

namespace jaco::sim::api {

inline std::string OneOf(Prng& prng, std::initializer_list<const char*> texts) {
  return texts.begin()[prng.Below(texts.size())];
}

// `values` must not be empty.
template <typename Values>
auto Pick(Prng& prng, const Values& values) {
  return values[prng.Below(std::size(values))];
}

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_RANDOM_CHOICE_H_
