// Matches the writes of clients with the entries of the committed log. Equal
// requests cannot be told apart, so the ledger counts them: a request must not
// take effect more often than it was sent and not refused.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_WRITE_LEDGER_H_
#define JACO_SIM_CLUSTER_KV_MODEL_WRITE_LEDGER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/types/span.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

class WriteLedger {
 public:
  // A committed command. The commands of a group share their index.
  struct Entry {
    uint64_t index = 0;
    Instant committed;
    MessagePtr command;
    Outcome outcome;
    // True if only a call can have caused the entry, and it had an effect.
    bool needs_call = false;
    int64_t revision_before = 0;
    CallPtr call = nullptr;  // The call that got this entry's response.
  };

  explicit WriteLedger(Findings& findings) : findings_(findings) {}

  void OnCall(const CallPtr& call);
  // Records an error that promises that `call` has no effect.
  void OnRefused(const CallRecord& call);
  // Returns the calls that may have caused `entry`, oldest first. The result is
  // valid until the ledger is used again.
  absl::Span<const CallPtr> OnEntry(const std::string& signature, Entry entry);

  // Returns the entries after `index` that no response has claimed yet.
  std::vector<Entry*> Unclaimed(const std::string& signature, uint64_t index);
  // Returns the call that wrote the entry at `index`, or else the entry.
  // In a group, that is the command that created `revision`.
  Evidence EvidenceOf(uint64_t index, int64_t revision = INT64_MAX) const;

 private:
  struct Account {
    std::vector<CallPtr> calls;
    std::vector<Entry*> entries;
    int64_t balance = 0;  // How many more effects are allowed.
  };

  void Withdraw(Account& account);

  Findings& findings_;
  std::multimap<uint64_t, Entry> entries_;              // By index.
  absl::flat_hash_map<std::string, Account> accounts_;  // By signature.
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_WRITE_LEDGER_H_
