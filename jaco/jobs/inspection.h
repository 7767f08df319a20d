// The search for the problems of a job. Only validate.h's files include this.

#ifndef JACO_JOBS_INSPECTION_H_
#define JACO_JOBS_INSPECTION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/limits.h"

namespace jaco::jobs {

// Collects problems, each with the place where it is.
struct Inspection {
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
  int patterns = 0;  // regular expressions so far
  std::vector<std::string> problems;
};

// validate_placement.cc has these three, which are about constraints,
// affinities and spreads.
void CheckPlacement(const Job& job, Inspection& inspection);
void CheckPlacement(const Job& job, const Group& group, Inspection& inspection);
void CheckPlacement(const Job& job, const Task& task, Inspection& inspection);

// validate_kinds.cc has these two, which are about what depends on the type.
void CheckKind(const Job& job, Inspection& inspection);
void CheckKind(const Job& job, const Group& group, Inspection& inspection);

// validate_services.cc has these three.
void CheckFeedback(const Job& job, Inspection& inspection);
void CheckServices(const Group& group, Inspection& inspection);
void CheckFiles(const Task& task, Inspection& inspection);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_INSPECTION_H_
