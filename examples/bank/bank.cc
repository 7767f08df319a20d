#include "bank.h"

#include <sstream>

namespace bank {

std::string Transfer::ToCommand() const {
  std::ostringstream text;
  text << client << ' ' << number << ' ' << from << ' ' << to << ' ' << amount;
  return text.str();
}

absl::StatusOr<std::string> Bank::Execute(absl::string_view command) {
  std::istringstream text{std::string(command)};
  Transfer order;
  text >> order.client >> order.number >> order.from >> order.to >>
      order.amount;
  if (text.fail() || order.from >= kAccounts || order.to >= kAccounts ||
      order.amount < 0) {
    return absl::InvalidArgumentError("invalid transfer command");
  }
  auto& [number, done] = last_[order.client];
  if (!knows_clients_ || order.number > number) {
    number = order.number;
    done = balances_[order.from] >= order.amount;
    if (done) {
      balances_[order.from] -= order.amount;
      balances_[order.to] += order.amount;
      ++transfers_;
    }
  }
  return done ? "done" : "refused";
}

std::string Bank::Save() const {
  std::ostringstream text;
  text << transfers_;
  for (const int64_t balance : balances_) text << ' ' << balance;
  for (const auto& [client, last] : last_) {
    text << ' ' << client << ' ' << last.first << ' ' << last.second;
  }
  return text.str();
}

bool Bank::Restore(absl::string_view bytes) {
  if (bytes.empty()) return true;
  std::istringstream text{std::string(bytes)};
  text >> transfers_;
  for (int64_t& balance : balances_) text >> balance;
  last_.clear();
  uint64_t client = 0;
  std::pair<uint64_t, bool> last;
  while (text >> client >> last.first >> last.second) last_[client] = last;
  return true;
}

}  // namespace bank
