// Bank accounts with transfers between them, as a state machine that jaco
// replicates.

#ifndef EXAMPLES_BANK_BANK_H_
#define EXAMPLES_BANK_BANK_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "jaco/fsm/plain_machine.h"

namespace bank {

inline constexpr uint64_t kAccounts = 8;
inline constexpr int64_t kFirstBalance = 100;

struct Transfer {
  uint64_t client = 0;
  uint64_t number = 0;  // Increases with each transfer of a client.
  uint64_t from = 0;
  uint64_t to = 0;
  int64_t amount = 0;

  std::string ToCommand() const;
};

class Bank final : public jaco::fsm::PlainMachine {
 public:
  // If `knows_clients` is false, a transfer that a client retries is executed
  // twice.
  explicit Bank(bool knows_clients = true) : knows_clients_(knows_clients) {}

  const std::vector<int64_t>& balances() const { return balances_; }
  uint64_t transfers() const { return transfers_; }

 protected:
  // Returns "done", or "refused" if the account has insufficient funds.
  absl::StatusOr<std::string> Execute(absl::string_view command) override;
  std::string Save() const override;
  bool Restore(absl::string_view bytes) override;

 private:
  const bool knows_clients_;
  std::vector<int64_t> balances_ =
      std::vector<int64_t>(kAccounts, kFirstBalance);
  uint64_t transfers_ = 0;
  // Each client's last transfer number, and whether that transfer succeeded.
  std::map<uint64_t, std::pair<uint64_t, bool>> last_;
};

}  // namespace bank

#endif  // EXAMPLES_BANK_BANK_H_
