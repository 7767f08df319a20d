// Checks that the key-value store is strictly serializable: a single copy of
// the keys could have produced every response that clients received, including
// those of transactions.
//
// Every response carries the revision of the state that produced it, and every
// write has its own revision. So the checker needs no search. It uses these
// rules:
// - A response's revision is at least the highest revision seen before the
//   call. A write's revision is higher.
// - A watch on all keys reports what each revision changed.
// - The changes and the response must match what KeyState computes for the
//   request at that revision.
// - A change that matches no response must come from an earlier call that got
//   no response, or from the end of a lease.
//
// Clients never put the same value twice, so a value identifies the call that
// put it. Keys under kLocks belong to the Lock service, which writes them
// itself.

#ifndef JACO_SIM_CLUSTER_KV_HISTORY_KEY_HISTORY_H_
#define JACO_SIM_CLUSTER_KV_HISTORY_KEY_HISTORY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_state.h"

namespace jaco::sim {

class KeyHistory {
 public:
  // A point in time, given as the number of a simulation event.
  using Moment = uint64_t;
  using CallNumber = uint32_t;
  // The prefix of all lock names.
  static constexpr absl::string_view kLocks = "lock";

  // `clock` supplies the times in the evidence of violations.
  explicit KeyHistory(std::function<Instant()> clock = [] { return Instant(); })
      : clock_(std::move(clock)) {}

  // Records a client call, which may take effect from `now` on, and returns its
  // number. A single put, delete or read is passed as a transaction with one
  // operation. A read of an old revision must be alone in its transaction.
  CallNumber OnCall(etcdserverpb::TxnRequest request, Moment now,
                    std::string track = "client");
  // Records the response to `call`. The header of `response` holds the
  // revision.
  void OnAnswer(CallNumber call, etcdserverpb::TxnResponse response, Moment now,
                Findings& findings);
  // Records that `call` was rejected and will never take effect.
  void OnRefused(CallNumber call);

  // Records all changes of `revision`, as reported by a watch on all keys. Must
  // be called once for each revision, in order.
  void OnChanges(int64_t revision, KeyChanges changes, Moment now,
                 Findings& findings);

  // Records that a client has observed `revision`.
  void OnSeen(int64_t revision, Moment now,
              const std::string& track = "auditor");

  // seen() returns the highest revision that any client has observed. told()
  // returns the highest revision passed to OnChanges.
  int64_t seen() const { return marks_.empty() ? 1 : marks_.back().revision; }
  int64_t told() const { return static_cast<int64_t>(changes_.size()) + 1; }
  const KeyChanges& ChangesOf(int64_t revision) const {
    return changes_[static_cast<size_t>(revision - 2)].changes;
  }

  // Returns the call that wrote `revision`, or else the changes of that
  // revision. Returns nothing if neither is known yet.
  std::vector<Evidence> WriteOf(int64_t revision) const;

  // Compares all responses with all changes. Requires told() >= seen().
  void Check(Findings& findings) const;

 private:
  enum class Fate : uint8_t { kUnknown, kAnswered, kRefused };
  struct Call {
    etcdserverpb::TxnRequest request;
    etcdserverpb::TxnResponse response = {};
    int64_t revision = 0;  // Revision of the response.
    Moment called = 0;
    Fate fate = Fate::kUnknown;
    bool writes = false;  // True if the response shows a write.
    Evidence span = {};   // Has no text.
  };
  struct Mark {
    Moment at;
    int64_t revision;  // Highest revision seen by `at`.
    Instant time;
    std::string track;
  };
  struct Told {
    KeyChanges changes;
    Moment at;
    Instant time;
  };
  class Sweep;

  int64_t SeenBefore(Moment moment) const;
  Evidence EvidenceOf(const Call& call) const;
  // Returns the write of `revision`, followed by `call`.
  std::vector<Evidence> Conflict(int64_t revision, const Call& call) const;

  std::function<Instant()> clock_;
  std::vector<Call> calls_;
  // Maps each value to the call that put it.
  std::map<std::string, CallNumber> writers_;
  std::vector<Mark> marks_;
  // The changes of each revision, starting at revision 2.
  std::vector<Told> changes_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_HISTORY_KEY_HISTORY_H_
