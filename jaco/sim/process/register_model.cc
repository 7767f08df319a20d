#include "jaco/sim/process/register_model.h"

#include <map>
#include <set>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

bool RegisterModel::Step(State& state, const Input& input,
                         const std::optional<Output>& output) {
  Result result = Result::kOk;
  if (input.kind != Kind::kWrite && !state.has_value()) {
    result = Result::kNotFound;
  } else if (input.kind == Kind::kCas && *state != input.expected) {
    result = Result::kMismatch;
  } else if (input.kind != Kind::kRead) {
    state = input.value;
  } else if (output.has_value() && output->value != *state) {
    return false;
  }
  return !output.has_value() || output->result == result;
}

std::string RegisterModel::Describe(const Input& input,
                                    const std::optional<Output>& output) {
  std::string text = "read";
  if (input.kind == Kind::kWrite) text = absl::StrCat("write ", input.value);
  if (input.kind == Kind::kCas) {
    text = absl::StrCat("cas ", input.expected, " to ", input.value);
  }
  if (!output.has_value()) return text;
  if (output->result == Result::kNotFound) return text + " -> not found";
  if (output->result == Result::kMismatch) return text + " -> mismatch";
  if (input.kind != Kind::kRead) return text + " -> ok";
  return absl::StrCat(text, " -> ", output->value);
}

void RegisterModel::Canonicalize(
    std::vector<ModelOperation<Input, Output>>& operations) {
  // A value is relevant if a completed operation read it or compared with it,
  // or if an indeterminate compare-and-set turns it into a relevant value.
  std::vector<int64_t> found;
  std::map<int64_t, std::vector<int64_t>> sources;
  for (const auto& [input, output] : operations) {
    if (input.kind == Kind::kCas) {
      (output.has_value() ? found : sources[input.value])
          .push_back(input.expected);
    } else if (input.kind == Kind::kRead && output.has_value()) {
      found.push_back(output->value);
    }
  }
  std::set<int64_t> relevant;
  while (!found.empty()) {
    const int64_t value = found.back();
    found.pop_back();
    if (!relevant.insert(value).second) continue;
    const std::vector<int64_t>& more = sources[value];
    found.insert(found.end(), more.begin(), more.end());
  }
  int64_t other = -1;
  while (relevant.contains(other)) --other;
  for (auto& [input, output] : operations) {
    if (!relevant.contains(input.value)) input.value = other;
    if (!relevant.contains(input.expected)) input.expected = other;
  }
}

std::vector<std::pair<size_t, RegisterModel::State>>
RegisterModel::RequiredStates(
    const std::vector<ModelOperation<Input, Output>>& operations) {
  std::map<State, int> writers;
  for (const auto& [input, output] : operations) {
    if (!IsReadOnly(input, output.value_or(Output()))) ++writers[input.value];
  }
  std::vector<std::pair<size_t, State>> required;
  for (size_t i = 0; i < operations.size(); ++i) {
    const auto& [input, output] = operations[i];
    if (input.kind == Kind::kWrite || !output.has_value() ||
        output->result == Result::kMismatch) {
      continue;
    }
    State state;
    if (output->result == Result::kOk) {
      state = input.kind == Kind::kRead ? output->value : input.expected;
    }
    if (writers[state] <= 1) required.emplace_back(i, state);
  }
  return required;
}

}  // namespace jaco::sim
