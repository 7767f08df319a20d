// The values of a job file, checked against the table of keys.

#ifndef JACO_JOBS_FILE_SETTINGS_H_
#define JACO_JOBS_FILE_SETTINGS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/file/tree.h"

namespace jaco::jobs::file {

enum class Form { kHcl, kJson, kYaml };

inline constexpr size_t kWarningsMax = 20;

// A key that is set, with a value of its type. All texts are UTF-8.
struct Setting {
  // These look at the members of a block. Block gives an empty one for a key
  // that is not set.
  const Setting* Find(absl::string_view member) const;
  std::vector<const Setting*> All(absl::string_view member) const;
  const Setting& Block(absl::string_view member) const;
  std::string Text(absl::string_view member,
                   absl::string_view otherwise = "") const;
  // Whether it has nothing but zeros and empty texts, at any depth.
  bool IsEmpty() const;

  absl::string_view key;  // the name of its Key
  int line = 0;
  std::string path;    // without a line, as "Job.TaskGroups[0].Count"
  std::string text;    // also the label of a block
  int64_t number = 0;  // a count, nanoseconds, or 1 for true
  std::vector<std::string> texts;
  std::map<std::string, std::string> pairs;
  std::vector<Setting> members;  // each of several blocks is one
};

// The settings of `job`; all that is unknown or not supported fails `source`.
Setting CheckJob(Source& source, const Value& job, Form form,
                 std::vector<std::string>& warnings);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_SETTINGS_H_
