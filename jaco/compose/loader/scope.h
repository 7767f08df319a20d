// What the relative paths and variables of a compose file refer to.

#ifndef JACO_COMPOSE_LOADER_SCOPE_H_
#define JACO_COMPOSE_LOADER_SCOPE_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/compose/loader/document.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::compose {

// Returns the directory part of `path`, which is empty for a bare name.
std::string DirectoryOf(const std::string& path);
// Returns the path of `name` in `directory`, or `name` if that is absolute. The
// result is never "-", which stands for standard input.
std::string PathIn(absl::string_view directory, absl::string_view name);
using jobs::WithoutDots;
std::string AbsolutePath(const Reading& reading, absl::string_view path);
// Returns true for a URL or the address of a Git repository.
bool IsRemote(absl::string_view path);

struct Scope {
  // Returns the path in `value` as seen from the working directory. Replaces a
  // leading ~ with the home directory.
  std::string PathOf(const Value& value) const;

  const Document& document;
  const Environment& variables;
  std::string directory;
};

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_SCOPE_H_
