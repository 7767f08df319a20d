#include "jaco/sim/process/machine_subject.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "jaco/fsm/plain_machine.h"

namespace jaco::sim {
namespace {

// A state machine that computes a sum. A nonzero `secret` makes it diverge from
// the other servers.
class Sum final : public fsm::PlainMachine {
 public:
  explicit Sum(uint64_t secret) : secret_(secret) {}
  uint64_t sum = 0;

 protected:
  absl::StatusOr<std::string> Execute(absl::string_view command) override {
    sum += command.size() + secret_;
    return std::to_string(sum);
  }
  std::string Save() const override { return std::to_string(sum); }
  bool Restore(absl::string_view bytes) override {
    if (!bytes.empty()) sum = std::stoull(std::string(bytes));
    return true;
  }

 private:
  const uint64_t secret_;
};

class SumTrial final : public MachineTrial {
 public:
  explicit SumTrial(bool agrees) : agrees_(agrees) {}

  std::unique_ptr<fsm::StateMachine> MakeMachine() override {
    return std::make_unique<Sum>(agrees_ ? 0 : ++made_);
  }
  std::optional<std::string> CommandOf(const Call& call) override {
    if (call.what == "read") return std::nullopt;
    return "one";
  }
  void OnReply(const Call& /*call*/, const fsm::ApplyResult& /*result*/,
               Findings& /*findings*/) override {
    ++replies_;
  }
  void OnRead(const Call& /*call*/, const fsm::StateMachine& /*machine*/,
              Findings& /*findings*/) override {
    ++reads_;
  }
  void CheckFinal(const fsm::StateMachine& machine,
                  Findings& findings) override {
    const uint64_t sum = static_cast<const Sum&>(machine).sum;
    if (sum >= 3 * replies_ && replies_ > 0 && reads_ > 0) return;
    findings.Report("sum", std::to_string(sum));
  }

 private:
  const bool agrees_;
  uint64_t made_ = 0;
  uint64_t replies_ = 0;
  uint64_t reads_ = 0;
};

RunResult RunSeed(uint64_t seed, bool agrees) {
  const std::unique_ptr<Subject> subject =
      SimulateMachine("sums", {{"add", 5}, {"read", 5}},
                      [=] { return std::make_unique<SumTrial>(agrees); });
  return subject->Run(subject->Draw(seed, subject->DrawOptions(seed)), nullptr);
}

TEST(MachineSubjectTest, AMachineIsReplicated) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const RunResult once = RunSeed(seed, /*agrees=*/true);
    EXPECT_FALSE(once.violation.has_value())
        << seed << ": " << once.violation->invariant << ": "
        << once.violation->detail;
    EXPECT_GT(once.committed, 0u);
    EXPECT_EQ(once.hash, RunSeed(seed, /*agrees=*/true).hash);
  }
}

TEST(MachineSubjectTest, FindsMachinesThatDisagree) {
  const RunResult result = RunSeed(1, /*agrees=*/false);
  ASSERT_TRUE(result.violation.has_value());
  EXPECT_EQ(result.violation->invariant, "state_digest");
}

}  // namespace
}  // namespace jaco::sim
