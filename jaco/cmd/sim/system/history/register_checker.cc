// Reads, writes and compare-and-sets of each key must be linearizable.

#include <map>

#include "jaco/cmd/sim/system/history/history_checker.h"
#include "jaco/sim/process/linearizability.h"
#include "jaco/sim/process/register_model.h"

namespace jaco::sim {
namespace {

class RegisterHistoryChecker final : public HistoryChecker {
 public:
  explicit RegisterHistoryChecker(Findings& findings) : findings_(findings) {}

  absl::Status OnInvoke(const ClientOperation& operation) override {
    using Kind = RegisterModel::Kind;
    const std::string& f = operation.request.f;
    const boost::json::value& value = operation.request.value;
    const boost::json::array* pair = value.if_array();
    RegisterModel::Input input;
    if (f == "write" && value.is_int64()) {
      input = {Kind::kWrite, value.get_int64()};
    } else if (f == "cas" && pair != nullptr && pair->size() == 2 &&
               (*pair)[0].is_int64() && (*pair)[1].is_int64()) {
      input = {Kind::kCas, (*pair)[1].get_int64(), (*pair)[0].get_int64()};
    } else if (f != "read") {
      return absl::InvalidArgumentError(
          "a register has read, write with an integer, and cas with [OLD, "
          "NEW]");
    }
    ids_[&operation] = history_.Invoke(operation.track, operation.invoked_at,
                                       input, operation.Partition());
    return absl::OkStatus();
  }

  absl::Status OnComplete(const ClientOperation& operation) override {
    const size_t id = ids_.extract(&operation).mapped();
    const bool reads = operation.request.f == "read";
    if (!operation.Succeeded()) {
      if (reads || operation.Failed()) history_.Discard(id);
      return absl::OkStatus();
    }
    const boost::json::value& value = operation.response.value;
    RegisterModel::Output output;
    if (reads && value.is_int64()) {
      output.value = value.get_int64();
    } else if (reads && value.is_null()) {
      output.result = RegisterModel::Result::kNotFound;
    } else if (reads) {
      return absl::InvalidArgumentError("a read returns an integer or null");
    } else if (operation.request.f == "cas" && value == false) {
      output.result = RegisterModel::Result::kMismatch;
    }
    history_.Return(id, *operation.completed_at, output);
    return absl::OkStatus();
  }

  void CheckFinal() override { history_.Check(findings_); }

 private:
  Findings& findings_;
  LinearizabilityChecker<RegisterModel> history_;
  std::map<const ClientOperation*, size_t> ids_;  // Only for lookups.
};

}  // namespace

std::unique_ptr<HistoryChecker> MakeRegisterChecker(Findings& findings) {
  return std::make_unique<RegisterHistoryChecker>(findings);
}

}  // namespace jaco::sim
