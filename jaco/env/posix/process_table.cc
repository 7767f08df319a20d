#include "jaco/env/posix/process_table.h"

#include <fcntl.h>
#include <unistd.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::env {
namespace {

constexpr size_t kStatBytesMax = 4096;

}  // namespace

std::vector<std::string> StatFields(int process) {
  const std::string text = ReadAt(process, "stat", kStatBytesMax).value_or("");
  std::vector<std::string> fields =
      absl::StrSplit(text.substr(text.rfind(')') + 1), ' ', absl::SkipEmpty());
  fields.resize(kThreadsField + 1);
  return fields;
}

std::vector<pid_t> Children() {
  const std::string self = absl::StrCat(getpid());
  std::vector<pid_t> children;
  const Descriptor all = OpenDirectoryAt(AT_FDCWD, "/proc");
  for (const std::string& name : NamesIn(all.get())) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(name, &pid)) continue;
    const Descriptor process = OpenDirectoryAt(all.get(), name);
    if (process.ok() && StatFields(process.get())[kParentField] == self)
      children.push_back(pid);
  }
  return children;
}

}  // namespace jaco::env
