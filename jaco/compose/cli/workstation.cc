#include "jaco/compose/cli/workstation.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/jobs/cli/job_input_files.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose::cli {
namespace {

using compose::PathKind;

bool HasOnlyPlaceholders(const std::string& path) {
  DIR* const directory = opendir(path.c_str());
  if (directory == nullptr) return false;
  const dirent* entry = readdir(directory);
  while (entry != nullptr &&
         jobs::file::IsListed(entry->d_name,
                              "., .., .gitkeep, .gitignore, .keep")) {
    entry = readdir(directory);
  }
  const bool is_empty = entry == nullptr;
  closedir(directory);
  return is_empty;
}

PathKind KindOfPath(const std::string& path) {
  struct stat info = {};
  if (stat(path.c_str(), &info) != 0) {
    // A path that cannot be examined may hold data. Packing it reports why.
    return errno == ENOENT || errno == ENOTDIR ? PathKind::kMissing
                                               : PathKind::kDirectory;
  }
  if (S_ISREG(info.st_mode)) return PathKind::kFile;
  if (!S_ISDIR(info.st_mode)) return PathKind::kSpecial;
  return HasOnlyPlaceholders(path) ? PathKind::kEmptyDirectory
                                   : PathKind::kDirectory;
}

bool IsSymbolicLink(const std::string& path) {
  struct stat info = {};
  return lstat(path.c_str(), &info) == 0 && S_ISLNK(info.st_mode);
}

}  // namespace

Workstation WorkstationOf(const cmd::CliWorld& world) {
  const auto files =
      std::make_shared<std::map<std::string, absl::StatusOr<std::string>>>();
  Workstation workstation{
      .read =
          [files, in = world.in](const std::string& path) {
            const auto [file, is_new] = files->try_emplace(path);
            if (is_new)
              file->second =
                  cmd::ReadInput(path, jobs::kSubmissionBytesMax, in);
            return file->second;
          },
      .working_directory =
          jobs::cli::JobInputFiles("").WorkingDirectory().value_or("/"),
      .home_directory = world.environment("HOME").value_or(""),
      .kind_of = KindOfPath,
      .is_link = IsSymbolicLink};
  // CliWorld cannot tell an empty variable from an unset one, as ${A-b} must.
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::pair<std::string, std::string> variable =
        absl::StrSplit(*entry, absl::MaxSplits('=', 1));
    workstation.environment.insert(variable);
  }
  return workstation;
}

}  // namespace jaco::compose::cli
