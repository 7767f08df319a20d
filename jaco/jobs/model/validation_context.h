// Internals of job validation. Only the files that implement validate.h include
// this header.

#ifndef JACO_JOBS_MODEL_VALIDATION_CONTEXT_H_
#define JACO_JOBS_MODEL_VALIDATION_CONTEXT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs {

// Collects validation errors and prefixes each with its location in the job.
struct ValidationContext {
  static constexpr size_t kProblemsMax = 20;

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

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_VALIDATION_CONTEXT_H_
