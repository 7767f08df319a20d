#include "trial.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "bank.h"
#include "jaco/base/prng.h"
#include "jaco/sim/process/machine_subject.h"

namespace bank {
namespace {

namespace sim = jaco::sim;
using jaco::fsm::StateMachine;

const Bank& AsBank(const StateMachine& machine) {
  return static_cast<const Bank&>(machine);
}

class BankTrial final : public sim::MachineTrial {
 public:
  explicit BankTrial(bool knows_clients) : knows_clients_(knows_clients) {}

  std::unique_ptr<StateMachine> MakeMachine() override {
    return std::make_unique<Bank>(knows_clients_);
  }

  std::optional<std::string> CommandOf(const sim::Call& call) override {
    if (call.what == "read") {
      known_[call.client] = done_;
      return std::nullopt;
    }
    jaco::Prng prng(call.draw);
    return Transfer{.client = call.client,
                    .number = call.operation,
                    .from = prng.Below(kAccounts),
                    .to = prng.Below(kAccounts),
                    .amount = static_cast<int64_t>(prng.Below(kFirstBalance))}
        .ToCommand();
  }

  void OnReply(const sim::Call& /*call*/, const jaco::fsm::ApplyResult& result,
               sim::Findings& /*findings*/) override {
    if (result.reply == "done") ++done_;
  }

  // Checks that a read sees all transfers confirmed before the read began.
  void OnRead(const sim::Call& call, const StateMachine& machine,
              sim::Findings& findings) override {
    if (AsBank(machine).transfers() >= known_[call.client]) return;
    findings.Report("reads_are_new",
                    "a transfer that was confirmed is missing");
  }

  void Check(const StateMachine& machine, sim::Findings& findings) override {
    const auto& balances = AsBank(machine).balances();
    const int64_t sum =
        std::accumulate(balances.begin(), balances.end(), int64_t{0});
    if (sum != static_cast<int64_t>(kAccounts) * kFirstBalance) {
      findings.Report("money_stays",
                      absl::StrCat("the total balance is ", sum, " now"));
    }
    if (*std::min_element(balances.begin(), balances.end()) < 0) {
      findings.Report("no_debts", "an account has a negative balance");
    }
  }

  // Checks that each transfer ran exactly once. Every client has its response.
  void CheckFinal(const StateMachine& machine,
                  sim::Findings& findings) override {
    if (AsBank(machine).transfers() == done_) return;
    findings.Report("once", absl::StrCat(AsBank(machine).transfers(),
                                         " transfers were done, and ", done_,
                                         " confirmed"));
  }

 private:
  const bool knows_clients_;
  uint64_t done_ = 0;  // Transfers confirmed to clients.
  // Maps each client to the value of `done_` when its read began.
  std::map<uint32_t, uint64_t> known_;
};

}  // namespace

std::unique_ptr<sim::Subject> Simulate(bool knows_clients) {
  return sim::SimulateMachine(
      "bank accounts", {{"transfer", 9}, {"read", 1}},
      [=] { return std::make_unique<BankTrial>(knows_clients); });
}

}  // namespace bank
