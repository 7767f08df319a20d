// Normalizes paths in a task's directory.

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/file/assembly.h"

namespace jaco::jobs::file {
namespace {

std::vector<absl::string_view> FirstPathParts(absl::string_view part) {
  if (part == "${NOMAD_TASK_DIR}") return {"local"};
  if (part == "${NOMAD_SECRETS_DIR}") return {"secrets"};
  if (part == "${NOMAD_ALLOC_DIR}") return {"..", "alloc"};
  return {part};
}

}  // namespace

std::string DestinationPath(const std::string& written) {
  if (written.empty()) return "";
  std::vector<absl::string_view> parts;
  for (const absl::string_view part : absl::StrSplit(written, '/')) {
    if (part.empty() || part == ".") continue;
    if (parts.empty()) {
      parts = FirstPathParts(part);
    } else if (part == ".." && parts.back() != ".." &&
               !absl::StrContains(parts.back(), '}')) {
      parts.pop_back();
    } else {
      parts.push_back(part);
    }
  }
  return parts.empty() ? "." : absl::StrJoin(parts, "/");
}

std::string SourcePath(const std::string& written) {
  return written.starts_with("/") ? written : DestinationPath(written);
}

}  // namespace jaco::jobs::file
