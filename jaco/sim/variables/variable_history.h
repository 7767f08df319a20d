// The checker of variables: it compares what clients were told with the changes
// that were committed.

#ifndef JACO_SIM_VARIABLES_VARIABLE_HISTORY_H_
#define JACO_SIM_VARIABLES_VARIABLE_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Each commit is told before any answer that follows from it.
class VariableHistory {
 public:
  // `findings` outlive this.
  explicit VariableHistory(Findings& findings) : findings_(findings) {}

  // ---- Commits.

  // The variable has another modify_index from `index` on, or is gone.
  void OnVersion(const std::string& path, uint64_t index, bool exists);
  // An empty id stands for no lock.
  void OnLock(const std::string& before, const std::string& after, Instant now);

  // ---- Answers.

  // Every later read has to see the path as of this index at least.
  uint64_t Floor(const std::string& path) const;
  void OnWritten(const std::string& path, uint64_t index,
                 std::optional<uint64_t> if_index);
  // `index` is 0 where there was no variable. `floor` is as of the call.
  void OnRead(const std::string& path, uint64_t floor, uint64_t index);
  // Somebody has written or read this value at this modify_index.
  void OnValue(uint64_t index, const std::string& value);
  // The holder may count on the lock until then, by true time.
  void OnHeld(const std::string& lock_id, Instant until);
  // The holder is about to give it up.
  void OnReleasing(const std::string& lock_id) {
    locks_[lock_id].released = true;
  }
  // A server has these indexes for streams, and says that no other one in
  // (after, until] has changed a variable.
  void OnEvents(uint64_t after, uint64_t until,
                const std::set<uint64_t>& indexes);

 private:
  struct Lock {
    Instant until;
    Instant ended = Instant::Never();
    bool released = false;
  };

  void CheckLock(const std::string& id);

  Findings& findings_;
  std::map<std::string, std::map<uint64_t, bool>>
      versions_;                // whether it exists
  std::set<uint64_t> indexes_;  // of all versions
  std::map<std::string, uint64_t> floors_;
  std::map<uint64_t, std::string> values_;
  std::map<std::string, Lock> locks_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_VARIABLES_VARIABLE_HISTORY_H_
