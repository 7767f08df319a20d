// Internals of job validation. Only the files that implement validate.h and
// requirements.h include this header.

#ifndef JACO_JOBS_MODEL_VALIDATION_CONTEXT_H_
#define JACO_JOBS_MODEL_VALIDATION_CONTEXT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs {

// Returns true if `word` is in a list such as "a, b".
inline bool IsInList(absl::string_view word, absl::string_view list) {
  for (const absl::string_view listed : absl::StrSplit(list, ", ")) {
    if (word == listed) return true;
  }
  return false;
}

// Returns true for a name of letters, digits and `punctuation`.
bool IsPlainName(absl::string_view name, absl::string_view punctuation);
// Returns true for a relative path below the directory where it starts.
bool StaysWithin(absl::string_view path);
// Like StaysWithin, but also allows a path below ../alloc.
bool StaysInAllocation(absl::string_view path);
bool HasPortLabel(const Group& group, absl::string_view label);
// Returns true if `update` has a setting that only deployments implement.
bool NeedsDeployments(const Rolling& update);
// Returns how the policy contradicts itself, or an empty string.
std::string RestartConflictOf(const RestartPolicy& policy);

// Collects validation errors and prefixes each with its location in the job.
struct ValidationContext {
  static constexpr size_t kProblemsMax = 20;
  static constexpr size_t kPathBytesMax = 1024;

  template <typename... Words>
  void Want(bool fine, const Words&... words) {
    if (fine || problems.size() == kProblemsMax) return;
    problems.push_back(absl::StrCat(place, words...));
  }

  void CheckName(absl::string_view what, absl::string_view name) {
    Want(name.size() <= kNameBytesMax, what, " is longer than ", kNameBytesMax,
         " bytes");
    Want(!HasControl(name), what, " contains a control character");
  }

  void CheckTime(absl::string_view what, int64_t ns,
                 Duration max = kDurationMax) {
    Want(ns >= 0, what, " is negative");
    Want(ns <= max.nanoseconds(), what, " is longer than ",
         max.milliseconds() / 1000, "s");
  }

  void CheckText(absl::string_view what, absl::string_view text) {
    Want(!absl::StrContains(text, '\0'), what, " contains a null character");
  }

  void CheckWord(absl::string_view what, absl::string_view word) {
    Want(!HasControl(word) && !absl::StrContains(word, ' '), what,
         " must not contain spaces or control characters");
  }

  void CheckPath(absl::string_view what, absl::string_view path) {
    Want(!path.empty() && path.size() <= kPathBytesMax && !HasControl(path),
         what, " must have 1 to ", kPathBytesMax,
         " bytes and no control character");
  }

  // Requires `value` to be empty or in `list`.
  void CheckChoice(absl::string_view what, absl::string_view value,
                   absl::string_view list) {
    Want(value.empty() || IsInList(value, list), what, " \"", value,
         "\" is not supported; it can be: ", list);
  }

  void CheckCount(absl::string_view what, int count, int max) {
    Want(count <= max, "More than ", max, " ", what);
  }

  template <typename Owner>
  void CheckCommand(const Owner& owner) {
    CheckText("command", owner.command());
    for (const std::string& arg : owner.args()) CheckText("args", arg);
  }

  void CheckPairs(absl::string_view what, const Pairs& pairs) {
    for (int i = 0; i < pairs.size(); ++i) {
      const std::string& key = pairs[i].key();
      Want(!key.empty() && !absl::StrContains(key, '=') && !HasControl(key),
           what, " has a key that is empty, or has `=` or a control character");
      Want(i == 0 || pairs[i - 1].key() < key, what, " is not sorted by key");
      CheckText(what, pairs[i].value());
    }
  }

  std::string place;
  int patterns = 0;  // The number of regular expressions seen so far.
  std::vector<std::string> problems;
};

// These check constraints, affinities and spreads. They are defined in
// validate_placement.cc.
void CheckPlacement(const Job& job, ValidationContext& inspection);
void CheckPlacement(const Job& job, const Group& group,
                    ValidationContext& inspection);
void CheckPlacement(const Job& job, const Task& task,
                    ValidationContext& inspection);

// These check the rules that depend on the job type. They are defined in
// validate_kinds.cc.
void CheckKind(const Job& job, ValidationContext& inspection);
void CheckKind(const Job& job, const Group& group,
               ValidationContext& inspection);

// These check services and templates. They are defined in validate_services.cc.
void CheckFeedback(const Job& job, ValidationContext& inspection);
void CheckServices(const Group& group, ValidationContext& inspection);
void CheckFiles(const Task& task, ValidationContext& inspection);
void CheckHeaders(const Pairs& headers, ValidationContext& inspection);

// These are defined in validate_container.cc.
void CheckContainer(const Group& group, const Task& task,
                    ValidationContext& inspection);
void CheckMountTarget(const std::string& target, const std::string& propagation,
                      ValidationContext& inspection);

// These check networks, volumes, artifacts, tokens and actions. They are
// defined in validate_setup.cc.
void CheckSetup(const Job& job, const Group& group,
                ValidationContext& inspection);
void CheckSetup(const Group& group, const Task& task,
                ValidationContext& inspection);
void CheckDns(const Dns& dns, ValidationContext& inspection);

// These are defined in validate_mesh.cc and validate_dependencies.cc. Those
// that take a job require each of its groups to be valid.
void CheckMesh(const Group& group, ValidationContext& inspection);
void CheckIngress(const Job& job, ValidationContext& inspection);
void CheckDependencies(const Job& job, ValidationContext& inspection);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_VALIDATION_CONTEXT_H_
