// The state identifies a job by one string, its key. In the default namespace
// the key is the job's ID. Otherwise it is the namespace, a control character
// that no ID contains, and the ID. Users never see a key.

#ifndef JACO_JOBS_MODEL_JOB_KEY_H_
#define JACO_JOBS_MODEL_JOB_KEY_H_

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs {

inline constexpr absl::string_view kDefaultNamespace = "default";
inline constexpr absl::string_view kJobKeySeparator = "\x1f";

// An empty `name_space` means the default one. The caller must refuse an `id`
// that contains the separator, because it would name another namespace.
inline std::string JobKey(absl::string_view name_space, absl::string_view id) {
  if (name_space.empty() || name_space == kDefaultNamespace) {
    return std::string(id);
  }
  return absl::StrCat(name_space, kJobKeySeparator, id);
}

inline absl::string_view NamespaceOf(absl::string_view key) {
  const size_t end = key.find(kJobKeySeparator);
  return end == absl::string_view::npos ? kDefaultNamespace
                                        : key.substr(0, end);
}

inline absl::string_view JobIdOf(absl::string_view key) {
  const size_t end = key.find(kJobKeySeparator);
  return end == absl::string_view::npos ? key : key.substr(end + 1);
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_JOB_KEY_H_
