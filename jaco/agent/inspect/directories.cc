#include "jaco/agent/inspect/directories.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "absl/strings/string_view.h"

namespace jaco::agent {

env::Descriptor OpenEntry(int directory, const char* name, int flags) {
  open_how how = {};
  how.flags = static_cast<unsigned>(flags | O_NOFOLLOW | O_CLOEXEC);
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS;
  return env::Descriptor(static_cast<int>(
      syscall(SYS_openat2, directory, name, &how, sizeof(how))));
}

bool ForEachEntry(
    int parent, const char* name,
    absl::FunctionRef<bool(int directory, const char* entry)> visit) {
  env::Descriptor opened = OpenEntry(parent, name, O_RDONLY | O_DIRECTORY);
  DIR* const stream = opened.ok() ? fdopendir(opened.get()) : nullptr;
  if (stream == nullptr) return false;
  const int directory = opened.Release();
  while (const dirent* entry = readdir(stream)) {
    const absl::string_view text = entry->d_name;
    if (text != "." && text != ".." && !visit(directory, entry->d_name)) break;
  }
  closedir(stream);
  return true;
}

}  // namespace jaco::agent
