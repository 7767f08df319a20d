// Checks that a history of operations is linearizable for a sequential model.
//
//   struct Counter {
//     using State = int;   // State() is the initial state. Needs operator<.
//     using Input = int;   // Needs operator<.
//     using Output = int;
//     // Applies an operation. Returns false if it cannot have this output.
//     // `output` is unset if the client got no response.
//     bool Step(State& sum, Input add, std::optional<Output> output) const {
//       sum += add;
//       return !output.has_value() || *output == sum;
//     }
//     std::string Describe(Input add, std::optional<Output> output) const;
//   };
//
// The next state must depend only on the state and the input. A model may also
// have the methods `IsReadOnly`, `Canonicalize` and `RequiredStates`, which
// speed up the search; see RegisterModel.

#ifndef JACO_SIM_PROCESS_LINEARIZABILITY_H_
#define JACO_SIM_PROCESS_LINEARIZABILITY_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/process/order_search.h"

namespace jaco::sim {

// The default limit on the search in one partition. A step is one call of the
// model or one comparison with an order that was already tried.
inline constexpr int64_t kLinearizabilityStepsMax = 4'000'000;

template <typename Input, typename Output>
struct ModelOperation {
  Input input;
  std::optional<Output> output;
};

// Call `Invoke` and `Return` in the order in which the events happen. That
// order defines which operations are concurrent. Times are only for evidence.
template <typename Model>
class LinearizabilityChecker {
 public:
  using Input = typename Model::Input;
  using Output = typename Model::Output;

  explicit LinearizabilityChecker(Model model = {},
                                  int64_t steps_max = kLinearizabilityStepsMax)
      : model_(std::move(model)), steps_max_(steps_max) {}

  // Records the start of an operation and returns its ID. Until `Return` or
  // `Discard`, it is indeterminate: it may take effect at any later time, or
  // never. `track` names the client. Each partition, such as a key, has its own
  // state and is searched separately.
  size_t Invoke(const std::string& track, Instant now, Input input,
                const std::string& partition = "") {
    partitions_[partition].push_back(records_.size());
    records_.push_back({.operation = {std::move(input), std::nullopt},
                        .call = {.invoked = ++clock_},
                        .evidence = {.track = track, .from = now}});
    return records_.size() - 1;
  }

  void Return(size_t id, Instant now, Output output) {
    Record& record = Pending(id);
    record.operation.output = std::move(output);
    record.call.returned = ++clock_;
    record.evidence.until = now;
  }

  // Records that the operation failed and will never take effect.
  void Discard(size_t id) { Pending(id).discarded = true; }

  // Checks the history so far. Reports "linearizability" with a minimal set of
  // operations that have no valid order, whether and whenever the others take
  // effect after their invocation. Reports "linearizability_unknown" if the
  // search reaches its limit.
  void Check(Findings& findings) const {
    std::vector<const Partition*> undecided;
    undecided.reserve(partitions_.size());
    for (const Partition& partition : partitions_) {
      undecided.push_back(&partition);
    }
    // The short first pass keeps a hard partition from delaying the report of
    // an obvious violation in another one.
    for (const int64_t steps : {steps_max_ / 64, steps_max_}) {
      for (const Partition* partition : std::exchange(undecided, {})) {
        const OrderResult result = CheckPartition(*partition, steps, findings);
        if (result == OrderResult::kImpossible) return;
        if (result == OrderResult::kLimitReached)
          undecided.push_back(partition);
      }
    }
    if (undecided.empty()) return;
    const auto& [name, ids] = *undecided.back();
    findings.Report(
        "linearizability_unknown",
        absl::StrCat(SubjectOf(name), "the search for an order of ", ids.size(),
                     " operations reached its limit of ", steps_max_,
                     " steps; use fewer clients or a shorter run"));
  }

 private:
  using State = typename Model::State;
  using Operations = std::vector<ModelOperation<Input, Output>>;
  using Partition = std::pair<const std::string, std::vector<size_t>>;

  struct Record {
    ModelOperation<Input, Output> operation;
    OrderedCall call;
    Evidence evidence;
    bool discarded = false;
  };

  Record& Pending(size_t id) {
    JACO_CHECK(id < records_.size());
    JACO_CHECK(!records_[id].discarded &&
               !records_[id].call.returned.has_value());
    return records_[id];
  }

  static std::string SubjectOf(const std::string& partition) {
    return partition.empty() ? "" : absl::StrCat(partition, ": ");
  }

  // Reports a conflict if the result is kImpossible.
  OrderResult CheckPartition(const Partition& partition, int64_t budget,
                             Findings& findings) const {
    const auto& [name, ids] = partition;
    std::vector<size_t> completed = ids;
    std::erase_if(completed, [this](size_t id) {
      return !records_[id].call.returned.has_value();
    });
    const OrderResult result = Search(ids, completed, budget);
    if (result == OrderResult::kImpossible) {
      ReportConflict(SubjectOf(name), ids, std::move(completed), findings);
    }
    return result;
  }

  bool IsReadOnly(const ModelOperation<Input, Output>& operation) const {
    if constexpr (requires {
                    model_.IsReadOnly(operation.input, *operation.output);
                  }) {
      return operation.output.has_value() &&
             model_.IsReadOnly(operation.input, *operation.output);
    }
    return false;
  }

  // Searches for an order of `ids`. Operations that are not in `completed`
  // count as indeterminate.
  OrderResult Search(const std::vector<size_t>& ids,
                     const std::vector<size_t>& completed,
                     int64_t& budget) const {
    Operations operations;
    std::vector<OrderedCall> calls;
    for (const size_t id : ids) {
      if (records_[id].discarded) continue;
      operations.push_back(records_[id].operation);
      calls.push_back(records_[id].call);
      if (std::binary_search(completed.begin(), completed.end(), id)) continue;
      operations.back().output.reset();
      calls.back().returned.reset();
    }
    if constexpr (requires { model_.Canonicalize(operations); }) {
      model_.Canonicalize(operations);
    }
    std::map<Input, uint32_t> groups;
    for (size_t i = 0; i < calls.size(); ++i) {
      calls[i].read_only = IsReadOnly(operations[i]);
      if (calls[i].returned.has_value()) continue;
      calls[i].group = groups
                           .try_emplace(operations[i].input,
                                        static_cast<uint32_t>(groups.size()))
                           .first->second;
    }
    std::map<State, uint32_t> numbers = {{State(), 0}};
    std::vector<const State*> states = {&numbers.begin()->first};
    const auto number_of = [&](const State& value) {
      const auto [known, added] =
          numbers.try_emplace(value, static_cast<uint32_t>(states.size()));
      if (added) states.push_back(&known->first);
      return known->second;
    };
    if constexpr (requires { model_.RequiredStates(operations); }) {
      for (const auto& [i, required] : model_.RequiredStates(operations)) {
        calls[i].required_state = number_of(required);
      }
    }
    State state{};  // Reused, so that most steps allocate no memory.
    const auto step = [&](uint32_t from, size_t i) -> std::optional<uint32_t> {
      state = *states[from];
      if (!model_.Step(state, operations[i].input, operations[i].output)) {
        return std::nullopt;
      }
      return number_of(state);
    };
    return FindOrder(calls, step, budget);
  }

  void ReportConflict(const std::string& subject,
                      const std::vector<size_t>& ids,
                      std::vector<size_t> conflict, Findings& findings) const {
    constexpr size_t kDescribedMax = 8;
    const auto search = [&](const std::vector<size_t>& kept, int64_t& budget) {
      return Search(ids, kept, budget);
    };
    const bool minimal = MinimizeConflict(conflict, search, steps_max_);
    std::string detail =
        absl::StrCat(subject, "no sequential order explains ", conflict.size(),
                     conflict.size() == 1 ? " response" : " responses",
                     minimal ? "" : " (fewer may suffice)");
    std::vector<Evidence> evidence;
    for (const size_t id : conflict) {
      const Record& record = records_[id];
      Evidence& item = evidence.emplace_back(record.evidence);
      item.text =
          model_.Describe(record.operation.input, record.operation.output);
      if (conflict.size() > kDescribedMax) continue;
      absl::StrAppend(&detail, "; ", item.track, ": ", item.text);
    }
    findings.Report("linearizability", std::move(detail), std::move(evidence));
  }

  const Model model_;
  const int64_t steps_max_;
  uint64_t clock_ = 0;
  std::vector<Record> records_;
  std::map<std::string, std::vector<size_t>> partitions_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_LINEARIZABILITY_H_
