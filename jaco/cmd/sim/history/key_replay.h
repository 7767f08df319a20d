// Replays a recorded history into the key-value checkers, in time order.

#ifndef JACO_CMD_SIM_HISTORY_KEY_REPLAY_H_
#define JACO_CMD_SIM_HISTORY_KEY_REPLAY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "jaco/cmd/sim/history/history_file.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/history/key_history.h"
#include "jaco/sim/cluster/kv/history/watch_history.h"

namespace jaco::sim {

class KeyReplay {
 public:
  // Checks `history` and returns the first violation, if any. Ignores token
  // operations. Call at most once.
  std::optional<Violation> Run(const std::vector<PastOperation>& history);

 private:
  // The client, key, range end and prev_kv flag of a watch.
  using WatchId = std::tuple<std::string, std::string, std::string, bool>;
  using Answer = std::pair<const PastOperation*, KeyHistory::CallNumber>;

  std::vector<Answer> ReplayCalls(const std::vector<PastOperation>& history);
  void OnAnswer(const Answer& answer);
  void OnWatch(const PastOperation& operation);
  // Reports the changes of each revision to keys_. They are taken from the
  // first watch that covers all keys and requests previous values.
  void OnAudit(const PastOperation& operation);

  KeyHistory keys_;
  std::map<WatchId, WatchHistory> watches_;
  std::optional<WatchId> auditor_;
  Findings findings_;
};

// The calls and revisions that a violation found by KeyReplay refers to.
class KeySubjects {
 public:
  explicit KeySubjects(const Violation& violation);

  // Returns true if the violation refers to `operation`. `call` is the position
  // of the operation among the calls in the history.
  bool Has(const PastOperation& operation, size_t call) const;

 private:
  std::set<size_t> calls_;
  std::set<int64_t> revisions_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_HISTORY_KEY_REPLAY_H_
