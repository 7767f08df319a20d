// The sequential model of an integer register with compare-and-set, for
// LinearizabilityChecker. With one partition per key, it is a key-value store.

#ifndef JACO_SIM_PROCESS_REGISTER_MODEL_H_
#define JACO_SIM_PROCESS_REGISTER_MODEL_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/sim/process/linearizability.h"

namespace jaco::sim {

struct RegisterModel {
  enum class Kind : uint8_t { kRead, kWrite, kCas };
  enum class Result : uint8_t { kOk, kNotFound, kMismatch };

  using State = std::optional<int64_t>;  // Unset until the first write.
  struct Input {
    Kind kind = Kind::kRead;
    int64_t value = 0;     // The new value of kWrite and kCas.
    int64_t expected = 0;  // The old value of kCas.

    friend auto operator<=>(const Input&, const Input&) = default;
  };
  struct Output {
    Result result = Result::kOk;
    int64_t value = 0;  // The value that kRead returned.
  };

  static bool Step(State& state, const Input& input,
                   const std::optional<Output>& output);
  static std::string Describe(const Input& input,
                              const std::optional<Output>& output);

  // Returns true if an operation with this output never changes the state. The
  // search does not try different orders of such operations.
  static bool IsReadOnly(const Input& input, const Output& output) {
    return input.kind == Kind::kRead || output.result != Result::kOk;
  }

  // Replaces all values on which no response can depend with a single value.
  // This does not change the verdict, but gives most indeterminate operations
  // equal inputs, and the search tries only one of those at each point.
  static void Canonicalize(
      std::vector<ModelOperation<Input, Output>>& operations);

  // Returns the index of each completed operation that has its output in only
  // one state, with that state. Omits states that can occur twice. The search
  // does not leave such a state before it has ordered these operations.
  static std::vector<std::pair<size_t, State>> RequiredStates(
      const std::vector<ModelOperation<Input, Output>>& operations);
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_REGISTER_MODEL_H_
