// Variables, their locks and their encryption keys in the replicated state.

#ifndef JACO_VARIABLES_VARIABLE_STATE_H_
#define JACO_VARIABLES_VARIABLE_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"
#include "jaco/variables/variable_state.pb.h"

namespace jaco::fsm {

template <>
struct RowTraits<Variable> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "var/v/";
  static Key KeyOf(const Variable& row) { return row.path(); }
};
template <>
struct RowTraits<VariableLock> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "var/l/";
  static Key KeyOf(const VariableLock& row) { return row.path(); }
};
template <>
struct RowTraits<VariableKey> {
  using Key = uint64_t;
  static constexpr absl::string_view kPrefix = "var/k/";
  static Key KeyOf(const VariableKey& row) { return row.create_index(); }
};
template <>
struct RowTraits<VariableMark> {
  using Key = NoKey;
  static constexpr absl::string_view kPrefix = "var/m";
  static Key KeyOf(const VariableMark& /*row*/) { return {}; }
};

// Variables by path. Also tracks their total size and the encryption keys in
// use.
class VariableTable final : public Table<Variable> {
 public:
  using PathsByKey = std::map<std::string, std::set<std::string>>;

  explicit VariableTable(Tables* tables)
      : Table(tables, OnRestore::kReplaced) {}

  size_t bytes() const { return bytes_; }
  const PathsByKey& by_key() const { return by_key_; }

  void TakeFrom(AnyTable& other) override;

 private:
  void OnPut(const Variable& variable) override;
  void OnRemove(const Variable& variable) override;

  size_t bytes_ = 0;  // total size of the encrypted items
  PathsByKey by_key_;
};

// Returns validation_failed unless `path` has 1 to 128 letters, digits and
// "-_~/".
absl::Status CheckVariablePath(absl::string_view path);

// Returns the path under which a variable is stored. Outside the default
// namespace, it begins with the namespace and a character that no valid path
// contains. Such variables require Feature::kContainers.
std::string QualifiedPath(absl::string_view name_space, absl::string_view path);

// The inverse of QualifiedPath. `qualified` must outlive the object.
struct VariableName {
  explicit VariableName(absl::string_view qualified);

  absl::string_view name_space = "default";
  absl::string_view path;
};

class VariableState final : public Resource {
 public:
  static constexpr absl::string_view kName = "variable";
  // The field number of VariableCommand in a `Command`.
  static constexpr int kCommand = 1005;
  static constexpr size_t kVariablesMax = 100'000;
  // The maximum total size of all variables.
  static constexpr size_t kBytesMax = size_t{128} << 20;
  static constexpr size_t kKeysMax = 16;

  VariableState(Tables* tables, const StateLimits& /*limits*/)
      : variables_(tables),
        locks_(tables, OnRestore::kStays),
        keys_(tables, OnRestore::kReplaced),
        mark_(tables, OnRestore::kStays) {}

  const VariableTable& variables() const { return variables_; }
  const Table<VariableLock>& locks() const { return locks_; }
  const std::map<uint64_t, VariableKey>& keys() const { return keys_.rows(); }
  // Returns the active encryption key, or null before the first variable is
  // written.
  const VariableKey* newest_key() const {
    return keys().empty() ? nullptr : &keys().rbegin()->second;
  }
  // Returns the index of the last removal. A variable that is absent now has
  // been absent at least since then.
  uint64_t remove_index() const {
    return mark_.row() ? mark_.row()->remove_index() : 0;
  }
  // Returns the index of the last restore, which may have changed any variable
  // regardless of its modify_index.
  uint64_t restore_index() const {
    return mark_.row() ? mark_.row()->restore_index() : 0;
  }

  VariableMark mark() const { return mark_.row().value_or(VariableMark()); }
  // Returns true if a namespace other than the default one has variables.
  bool HasNamespace(absl::string_view name_space) const;

  void AddCommands(Commands* commands) override;
  void OnRestored(raft::LogIndex index, RestoredFrom from) override;

 private:
  using Verdict = VariableOutcome::Verdict;

  absl::StatusOr<VariableOutcome> Run(const CommandContext& context,
                                      const VariableCommand& command);
  absl::StatusOr<VariableOutcome> OutcomeAt(
      const std::string& path, absl::StatusOr<Verdict> verdict) const;
  Verdict CheckWrite(const VariableWrite& write) const;
  absl::Status CheckSpace(const VariableWrite& write) const;
  absl::StatusOr<Verdict> Write(const CommandContext& context,
                                const VariableWrite& write);
  Verdict Remove(const CommandContext& context, const VariableWrite& write);
  absl::StatusOr<Verdict> UseLock(const CommandContext& context,
                                  const VariableWrite& write, bool release);
  void Unlock(const CommandContext& context, const std::string& path);
  absl::Status AddKey(const CommandContext& context, VariableKey key);
  void RotateSigningKey(const std::string& salt);
  void SetIssuer(const CommandContext& context, const std::string& issuer);
  void KeepUp(const CommandContext& context, const VariableUpkeep& upkeep);
  void ForgetUnusedKeys();

  VariableTable variables_;
  Table<VariableLock> locks_;
  Table<VariableKey> keys_;
  SingleRow<VariableMark> mark_;
};

}  // namespace jaco::fsm

#endif  // JACO_VARIABLES_VARIABLE_STATE_H_
