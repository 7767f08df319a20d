// Checks variables by comparing the responses that clients received with the
// committed changes.

#ifndef JACO_SIM_CLUSTER_API_VARIABLES_VARIABLE_HISTORY_H_
#define JACO_SIM_CLUSTER_API_VARIABLES_VARIABLE_HISTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Each commit must be recorded before any response that depends on it.
class VariableHistory {
 public:
  // `findings` must outlive this object.
  explicit VariableHistory(Findings& findings) : findings_(findings) {}

  // ---- Commits.

  // Records that the variable was modified or deleted at `index`.
  void OnVersion(const std::string& path, uint64_t index, bool exists);
  // Records a change of lock ID. An empty ID means no lock.
  void OnLock(const std::string& before, const std::string& after, Instant now);

  // ---- Responses.

  // Returns the lowest index of `path` that a later read may see.
  uint64_t Floor(const std::string& path) const;
  void OnWritten(const std::string& path, uint64_t index,
                 std::optional<uint64_t> if_index);
  // Checks a read. `index` is 0 if the variable did not exist. `floor` is the
  // result of `Floor` when the call was made.
  void OnRead(const std::string& path, uint64_t floor, uint64_t index);
  // Records that a client wrote or read `value` at the modify_index `index`.
  void OnValue(uint64_t index, const std::string& value);
  // Records that the holder may rely on the lock until `until`, in real time.
  void OnHeld(const std::string& lock_id, Instant until);
  // Records that the holder is about to release the lock.
  void OnReleasing(const std::string& lock_id) {
    locks_[lock_id].released = true;
  }
  // Checks a server's event stream, which claims that `indexes` are the only
  // variable changes in (after, until].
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
      versions_;  // By path and index: true if the variable exists.
  std::set<uint64_t> indexes_;  // The indexes of all versions.
  std::map<std::string, uint64_t> floors_;
  std::map<uint64_t, std::string> values_;
  std::map<std::string, Lock> locks_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_API_VARIABLES_VARIABLE_HISTORY_H_
