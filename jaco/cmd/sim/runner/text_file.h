// Reading and writing of the commands' text files.

#ifndef JACO_CMD_SIM_RUNNER_TEXT_FILE_H_
#define JACO_CMD_SIM_RUNNER_TEXT_FILE_H_

#include <cstdio>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {

// Returns the contents of a file. Errors include the path.
absl::StatusOr<std::string> LoadText(const std::string& path);

enum class Place {
  kFree,    // Nothing exists at the path.
  kFile,    // A regular file, whose contents can be replaced.
  kStream,  // Standard output, a pipe or a device. Writes cannot be undone.
};
// Returns what `path` refers to. "-" means standard output, as does any path
// that resolves to it, such as /dev/stdout.
Place PlaceOf(const std::string& path);

// Returns the stream for a command's messages when its main output goes to
// `path`: standard output, or standard error if `path` is standard output.
std::FILE* MessageStreamFor(const std::string& path);

// Returns an error if SaveText is already known to fail for `path`. Call this
// before a long run.
absl::Status CheckSavable(const std::string& path);

// Writes `text` to a file or stream. An existing file keeps its mode and owner.
// It is replaced atomically unless a temporary file cannot be created in its
// directory. Errors include the path.
absl::Status SaveText(absl::string_view text, const std::string& path);

// Saves `text` under an unused name and returns the path. Tries `stem` +
// `ending`, and then inserts "-2", "-3" and so on between them. Reuses an
// existing file with the same contents. Errors include the path.
absl::StatusOr<std::string> SaveAsNew(absl::string_view text,
                                      const std::string& stem,
                                      const std::string& ending);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_TEXT_FILE_H_
