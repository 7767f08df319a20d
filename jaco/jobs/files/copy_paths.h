// The path rules of `docker cp`, and the commands with which GNU tar follows
// them. The client and the node use the same rules, each in its own root
// directory. All functions block.

#ifndef JACO_JOBS_FILES_COPY_PATHS_H_
#define JACO_JOBS_FILES_COPY_PATHS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs::files {

// The name "." stands for the contents of the directory.
struct CopyPlace {
  std::string directory;  // Absolute, and without symlinks.
  std::string name;
};

// Returns the name that a copy of `path` gets in a directory: the last
// component, or "." for a path such as "/" or "data/.".
std::string NameOfCopy(const std::string& path);

struct CopySource : CopyPlace {
  bool is_directory = false;
};
// Follows a final symlink only if `follows_link` is true or a slash follows it.
absl::StatusOr<CopySource> FindCopySource(const std::string& path,
                                          bool follows_link);

// Returns the place for a file or a directory whose NameOfCopy is `name`.
// Fails if it would replace the other kind or a special file, or if the parent
// directory does not exist.
absl::StatusOr<CopyPlace> FindCopyTarget(const std::string& path,
                                         const std::string& name,
                                         bool is_directory);

// Returns the command that writes `source`, which is in the working directory,
// to standard output, with `name` as its name in the archive.
std::vector<std::string> PackCommand(const std::string& source,
                                     const std::string& name);
// Returns the command that unpacks standard input into the working directory.
// Unless `name` is ".", it replaces the first component of every path.
std::vector<std::string> UnpackCommand(const std::string& name,
                                       bool keeps_owners);

// Returns the relative path that the UnpackCommand for `name` gives a member.
std::string PathOfMember(const std::string& name, absl::string_view member);
// Fails if unpacking a member to `path` would replace a directory with
// something else, or the reverse.
absl::Status CheckMemberFits(const std::string& path, bool is_directory);

// Tar's exit code if it has packed a file that was changing.
inline constexpr int kTarFileChanged = 1;

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_COPY_PATHS_H_
