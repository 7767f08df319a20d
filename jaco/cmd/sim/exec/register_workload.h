// The workloads "register" and "kv", which must be linearizable.

#ifndef JACO_CMD_SIM_EXEC_REGISTER_WORKLOAD_H_
#define JACO_CMD_SIM_EXEC_REGISTER_WORKLOAD_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/cmd/sim/exec/exec_workload.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/process/linearizability.h"
#include "jaco/sim/process/register_model.h"

namespace jaco::sim {

class RegisterWorkload final : public ExecWorkload {
 public:
  // Performs the operations `name`-read, `name`-write and `name`-cas on `keys`.
  RegisterWorkload(std::string name, std::vector<int64_t> keys,
                   Findings& findings)
      : name_(std::move(name)), keys_(std::move(keys)), findings_(findings) {}

  Invocation Invoke(const ExecRequest& request) override;
  std::optional<Completion> Complete(const ExecRequest& request,
                                     const ReplyLine& reply,
                                     Instant now) override;
  void Reject(const ExecRequest& request, Instant now) override;
  std::optional<Operation> NextFinalOperation() override;
  void CheckFinal() override { history_.Check(findings_); }

 private:
  struct Started {
    size_t history_id = 0;
    int64_t key = 0;
    RegisterModel::Input input;
  };
  // The last two values that responses have shown for a key.
  struct Recent {
    int64_t latest = 0;
    int64_t previous = 0;
  };

  const std::string name_;
  const std::vector<int64_t> keys_;
  Findings& findings_;
  LinearizabilityChecker<RegisterModel> history_;
  std::map<int64_t, Started> started_;  // By request ID.
  std::map<int64_t, Recent> recent_;    // By key.
  size_t completed_ = 0;
  size_t next_check_ = 0;
  size_t final_reads_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_REGISTER_WORKLOAD_H_
