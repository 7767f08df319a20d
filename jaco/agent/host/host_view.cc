#include "jaco/agent/host/host_view.h"

#include <algorithm>
#include <climits>
#include <cstdlib>

namespace jaco::agent {
namespace {

constexpr const char* kSharedDirectories[] = {"/etc/alternatives",
                                              "/etc/default", "/etc/pki",
                                              "/etc/ssl", "/etc/ssl/certs"};

std::string DirectoryOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == path.npos ? "." : path.substr(0, slash);
}

bool IsAmongHostPrograms(const std::string& directory) {
  return std::ranges::any_of(kHostPrograms, [&](const std::string& top) {
    return (directory + "/").starts_with(top + "/");
  });
}

bool IsSharedDirectory(const std::string& directory) {
  const std::string above = DirectoryOf(directory);
  return above.empty() || above == "/usr" || above == "/usr/local" ||
         std::ranges::count(kSharedDirectories, directory) > 0;
}

}  // namespace

std::string RealPath(const std::string& path) {
  char real[PATH_MAX];
  return realpath(path.c_str(), real) == nullptr ? "" : real;
}

HiddenPaths HiddenPathsFor(const std::string& file) {
  if (file.empty()) return {};
  HiddenPaths cover = {{file}};
  for (const std::string& directory :
       {RealPath(DirectoryOf(file)), DirectoryOf(RealPath(file))}) {
    if (!IsAmongHostPrograms(directory)) continue;
    if (IsSharedDirectory(directory)) {
      cover.lasts = false;
    } else if (directory != cover.hidden.back()) {
      cover.hidden.push_back(directory);
    }
  }
  return cover;
}

}  // namespace jaco::agent
