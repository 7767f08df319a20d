// The part of the host that isolated tasks without an image see.

#ifndef JACO_ENV_POSIX_HOST_VIEW_H_
#define JACO_ENV_POSIX_HOST_VIEW_H_

#include <string>
#include <vector>

namespace jaco::env {

inline constexpr const char* kHostPrograms[] = {
    "/bin", "/etc", "/lib", "/lib32", "/lib64", "/opt", "/sbin", "/usr"};

// The path without links; empty if nothing is there.
std::string RealPath(const std::string& path);

// The mask of a file is gone once the host replaces that file, so its directory
// is hidden too, and that of a link's target. The file need not exist yet.
struct Cover {
  std::vector<std::string> hidden;
  bool lasts = true;  // false: tasks need one of those directories, and see it
};
Cover CoverOf(const std::string& file);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_HOST_VIEW_H_
