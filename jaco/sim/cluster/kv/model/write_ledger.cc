#include "jaco/sim/cluster/kv/model/write_ledger.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"

namespace jaco::sim::key_api {
namespace {

Evidence CommitOf(const WriteLedger::Entry& entry) {
  return {"log", entry.committed, entry.committed,
          absl::StrCat(MessageText(*entry.command), " is committed at index ",
                       entry.index)};
}

}  // namespace

void WriteLedger::OnCall(const CallPtr& call) {
  Account& account = accounts_[call->signature];
  account.calls.push_back(call);
  ++account.balance;
}

void WriteLedger::OnRefused(const CallRecord& call) {
  Withdraw(accounts_.at(call.signature));
}

absl::Span<const CallPtr> WriteLedger::OnEntry(const std::string& signature,
                                               Entry entry) {
  const uint64_t index = entry.index;
  Entry& stored =
      entries_.emplace_hint(entries_.end(), index, std::move(entry))->second;
  Account& account = accounts_[signature];
  account.entries.push_back(&stored);
  if (stored.needs_call) Withdraw(account);
  return account.calls;
}

void WriteLedger::Withdraw(Account& account) {
  if (--account.balance >= 0) return;
  const auto last_two = [](const auto& all) {
    return absl::MakeConstSpan(all).last(std::min<size_t>(all.size(), 2));
  };
  std::vector<Evidence> evidence;
  std::string problem = account.calls.empty() ? "although no client sent it"
                                              : "more often than it was sent";
  for (const CallPtr& call : last_two(account.calls)) {
    evidence.push_back(call->AsEvidence());
    if (RulesOutEffect(call->outcome)) {
      problem =
          absl::StrCat("although its client got the ", call->outcome.Text());
    }
  }
  for (const Entry* entry : last_two(account.entries)) {
    evidence.push_back(CommitOf(*entry));
  }
  std::string detail =
      absl::StrCat("a write took effect ", problem, ": ", evidence.back().text);
  findings_.Report("key_write", std::move(detail), std::move(evidence));
}

std::vector<WriteLedger::Entry*> WriteLedger::Unclaimed(
    const std::string& signature, uint64_t index) {
  std::vector<Entry*> found;
  for (Entry* entry : accounts_[signature].entries) {
    if (entry->index > index && entry->call == nullptr) found.push_back(entry);
  }
  return found;
}

Evidence WriteLedger::EvidenceOf(uint64_t index, int64_t revision) const {
  auto found = std::prev(entries_.upper_bound(index));
  while (found->second.revision_before >= revision) --found;
  const Entry& entry = found->second;
  return entry.call != nullptr ? entry.call->AsEvidence() : CommitOf(entry);
}

}  // namespace jaco::sim::key_api
