// Checks the values of a job file against the key table in keys.h.

#ifndef JACO_JOBS_FILE_SETTINGS_H_
#define JACO_JOBS_FILE_SETTINGS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/hcl/tree.h"

namespace jaco::jobs::file {

enum class Form { kHcl, kJson, kYaml };

inline constexpr size_t kWarningsMax = 20;

// A key that is set in the file, with its type-checked value. All strings are
// valid UTF-8.
struct Setting {
  // These look up the members of a block. `Block` returns an empty setting if
  // the key is not set.
  const Setting* Find(absl::string_view member) const;
  std::vector<const Setting*> All(absl::string_view member) const;
  const Setting& Block(absl::string_view member) const;
  std::string Text(absl::string_view member,
                   absl::string_view otherwise = "") const;
  // Returns the member's text, or an empty string if the text is `usual`.
  std::string TextUnless(absl::string_view member,
                         absl::string_view usual) const;
  bool Flag(absl::string_view member) const {
    return Block(member).number != 0;
  }
  uint32_t Count(absl::string_view member) const {
    return static_cast<uint32_t>(Block(member).number);
  }
  // Returns true if the setting and all its members hold only zeros and empty
  // strings.
  bool IsEmpty() const;

  absl::string_view key;  // The `name` of the `Key`.
  int line = 0;
  // The location if there is no line number, such as "Job.TaskGroups[0].Count".
  std::string path;
  std::string text;    // For a block, this is the label.
  int64_t number = 0;  // A count, nanoseconds, or 1 for true.
  std::vector<std::string> texts;
  std::map<std::string, std::string> pairs;
  // A repeated block has one entry per occurrence.
  std::vector<Setting> members;
};

// Returns true if `word` is in a list such as "a, b".
bool IsListed(absl::string_view word, absl::string_view list);

// Parses a size such as "1024", "64m" or "1GB". Units are powers of 1024.
std::optional<int64_t> ParseBytes(absl::string_view text);

// Returns the settings of `job`. Records an error in `source` for anything
// unknown or unsupported.
Setting CheckJob(hcl::Source& source, const hcl::Value& job, Form form,
                 std::vector<std::string>& warnings);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_SETTINGS_H_
