// The host directories that are visible to isolated tasks without an image.

#ifndef JACO_AGENT_HOST_HOST_VIEW_H_
#define JACO_AGENT_HOST_HOST_VIEW_H_

#include <string>
#include <vector>

namespace jaco::agent {

inline constexpr const char* kHostPrograms[] = {
    "/bin", "/etc", "/lib", "/lib32", "/lib64", "/opt", "/sbin", "/usr"};

// Returns `path` with symlinks resolved, or an empty string if it does not
// exist.
std::string RealPath(const std::string& path);

// The paths to hide so that tasks cannot read a file. A mask on the file alone
// disappears when the host replaces the file, so its directory is hidden too,
// as is the directory of a symlink's target. The file need not exist yet.
struct HiddenPaths {
  std::vector<std::string> hidden;
  // True if the file stays hidden after the host replaces it. False if one of
  // the directories must stay visible because tasks need it.
  bool lasts = true;
};
HiddenPaths HiddenPathsFor(const std::string& file);

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_HOST_VIEW_H_
