// A read of a counter includes every addition that was acknowledged before it
// began, and nothing but additions that may have taken effect.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/history/history_checker.h"

namespace jaco::sim {
namespace {

// Small enough that no sum overflows.
constexpr int64_t kCounterStepMax = INT32_MAX;

class CounterHistoryChecker final : public HistoryChecker {
 public:
  explicit CounterHistoryChecker(Findings& findings) : findings_(findings) {}

  absl::Status OnInvoke(const ClientOperation& operation) override {
    events_.emplace_back(&operation, false);
    Counter& counter = counters_[operation.Partition()];
    if (operation.request.f == "read") {
      reads_[&operation] = counter;
      return absl::OkStatus();
    }
    const int64_t* step = operation.request.value.if_int64();
    if (operation.request.f != "add" || step == nullptr ||
        *step > kCounterStepMax || *step < -kCounterStepMax) {
      return absl::InvalidArgumentError(
          "a counter has add with a 32-bit integer, and read");
    }
    counter.possible.Of(*step) += *step;
    return absl::OkStatus();
  }

  absl::Status OnComplete(const ClientOperation& operation) override {
    events_.emplace_back(&operation, true);
    Counter& counter = counters_[operation.Partition()];
    if (operation.request.f == "read") {
      const Counter before = reads_.extract(&operation).mapped();
      return operation.Succeeded() ? CheckRead(operation, before, counter)
                                   : absl::OkStatus();
    }
    const int64_t step = operation.request.value.get_int64();
    if (operation.Failed()) counter.possible.Of(step) -= step;
    if (operation.Succeeded()) {
      counter.certain.Of(step) += step;
      counter.last_add = &operation;
    }
    return absl::OkStatus();
  }

  // A read may have included an addition that has failed since.
  void CheckFinal() override {
    CounterHistoryChecker again(findings_);
    for (const auto& [operation, completes] : events_) {
      if (operation->Failed()) continue;
      if (!(completes ? again.OnComplete(*operation)
                      : again.OnInvoke(*operation))
               .ok())
        return;
    }
  }

 private:
  struct Sums {
    int64_t& Of(int64_t step) { return step < 0 ? negative : positive; }

    int64_t positive = 0;
    int64_t negative = 0;
  };
  struct Counter {
    Sums certain;
    Sums possible;  // Includes the certain ones.
    const ClientOperation* last_add = nullptr;
  };

  absl::Status CheckRead(const ClientOperation& read, const Counter& before,
                         const Counter& after) {
    const int64_t* value = read.response.value.if_int64();
    if (value == nullptr) {
      return absl::InvalidArgumentError(
          "a read of a counter returns an integer");
    }
    const int64_t least = before.certain.positive + after.possible.negative;
    const int64_t most = before.certain.negative + after.possible.positive;
    if (*value >= least && *value <= most) return absl::OkStatus();
    std::vector<Evidence> evidence = {read.AsEvidence()};
    if (before.last_add != nullptr)
      evidence.push_back(before.last_add->AsEvidence());
    findings_.Report(
        "counter_bounds",
        absl::StrCat("a read returns ", *value,
                     ", but the additions allow only ", least, " to ", most),
        std::move(evidence));
    return absl::OkStatus();
  }

  Findings& findings_;
  // Each invocation (false) and completion (true).
  std::vector<std::pair<const ClientOperation*, bool>> events_;
  std::map<std::string, Counter> counters_;
  // The counter when each pending read began. Only for lookups.
  std::map<const ClientOperation*, Counter> reads_;
};

}  // namespace

std::unique_ptr<HistoryChecker> MakeCounterChecker(Findings& findings) {
  return std::make_unique<CounterHistoryChecker>(findings);
}

}  // namespace jaco::sim
