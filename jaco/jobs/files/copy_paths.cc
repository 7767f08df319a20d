#include "jaco/jobs/files/copy_paths.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::jobs::files {
namespace {

absl::Status CannotCopy(absl::string_view direction, const std::string& path,
                        absl::string_view why) {
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("cannot copy ", direction, " ", path, ": ", why));
}

// Splits a path as it is written.
CopyPlace SplitCopyPath(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  const size_t start = path.rfind('/') + 1;
  const std::string name = path.substr(start);
  if (name.empty() || name == "." || name == "..") return {path, "."};
  if (start == 0) return {".", name};
  return {start == 1 ? "/" : path.substr(0, start - 1), name};
}

// Sets errno on failure.
bool ResolveLinks(std::string& path) {
  char real[PATH_MAX];
  if (realpath(path.c_str(), real) == nullptr) return false;
  path = real;
  return true;
}

// Returns the path that a symlink names, or an empty string for anything else.
std::string TargetOfLink(const CopyPlace& place) {
  const std::filesystem::path directory = place.directory;
  std::error_code error;
  const auto target = read_symlink(directory / place.name, error);
  return error ? "" : (directory / target).string();
}

// Such files have no true size, which tar needs.
bool IsGeneratedByKernel(std::string path) {
  // With cgroup v1, /sys/fs/cgroup is a tmpfs that holds the cgroups' mounts.
  if (ResolveLinks(path) && path.starts_with("/sys/")) return true;
  struct statfs info = {};
  return statfs(path.c_str(), &info) == 0 &&
         (info.f_type == PROC_SUPER_MAGIC || info.f_type == SYSFS_MAGIC ||
          info.f_type == CGROUP_SUPER_MAGIC ||
          info.f_type == CGROUP2_SUPER_MAGIC);
}

// Returns tar's option that replaces the first component of each name, except
// in the targets of symlinks. Tar cannot escape the expression's delimiter.
std::string RenameOption(const std::string& name) {
  const std::string rest = absl::StrCat("^[^/]*\\&;", name);
  std::string delimiter = "\x7f";
  while (delimiter[0] > 1 && (absl::ascii_isalnum(delimiter[0]) ||
                              absl::StrContains(rest, delimiter)))
    --delimiter[0];
  return absl::StrCat("--transform=s", delimiter, "^[^/]*", delimiter,
                      absl::StrReplaceAll(name, {{"\\", "\\\\"}, {"&", "\\&"}}),
                      delimiter, "S");
}

}  // namespace

std::string NameOfCopy(const std::string& path) {
  return SplitCopyPath(path).name;
}

absl::StatusOr<CopySource> FindCopySource(const std::string& path,
                                          bool follows_link) {
  struct stat info = {};
  std::string real = path;
  const bool follows = follows_link || path.ends_with('/');
  if ((follows && !ResolveLinks(real)) || lstat(real.c_str(), &info) != 0)
    return CannotCopy("from", path, env::ErrnoText(errno));
  if (!S_ISLNK(info.st_mode) && IsGeneratedByKernel(real))
    return CannotCopy("from", path,
                      "the copy of a file in /proc or /sys would be empty or "
                      "padded; read it with `cat`");
  CopyPlace place =
      NameOfCopy(path) == "." ? CopyPlace{real, "."} : SplitCopyPath(real);
  if (!ResolveLinks(place.directory))
    return CannotCopy("from", path, env::ErrnoText(errno));
  return CopySource{place, S_ISDIR(info.st_mode)};
}

absl::StatusOr<CopyPlace> FindCopyTarget(const std::string& path,
                                         const std::string& name,
                                         bool is_directory) {
  struct stat info = {};
  std::string real = path;
  if (!ResolveLinks(real) || stat(real.c_str(), &info) != 0) {
    if (errno != ENOENT) return CannotCopy("to", path, env::ErrnoText(errno));
    CopyPlace place = SplitCopyPath(path);
    if (!is_directory && (path.ends_with('/') || place.name == "."))
      return CannotCopy("to", path, "the directory does not exist");
    if (!ResolveLinks(place.directory))
      return CannotCopy("to", path, "its parent directory does not exist");
    // A loop of symlinks has failed above, with ELOOP.
    const std::string target = TargetOfLink(place);
    if (target.empty()) return place;
    return FindCopyTarget(target, name, is_directory);
  }
  CopyPlace place = SplitCopyPath(real);
  if (S_ISDIR(info.st_mode)) {
    place = {real, name};
    absl::StrAppend(&real, "/", name);
    if (lstat(real.c_str(), &info) != 0 || S_ISLNK(info.st_mode)) return place;
  }
  if (is_directory ? S_ISDIR(info.st_mode) : S_ISREG(info.st_mode))
    return place;
  return CannotCopy("to", real,
                    is_directory ? "a directory cannot replace a file"
                                 : "it is not a regular file");
}

std::vector<std::string> PackCommand(const std::string& source,
                                     const std::string& name) {
  std::vector<std::string> command = {"/bin/tar",
                                      "--create",
                                      "--file=-",
                                      "--format=posix",
                                      "--sparse",
                                      "--blocking-factor=128",
                                      "--numeric-owner",
                                      "--no-unquote",
                                      "--warning=no-file-ignored",
                                      "--pax-option=delete=atime,delete=ctime"};
  if (source != name) command.push_back(RenameOption(name));
  command.push_back("--add-file=" + source);
  return command;
}

std::vector<std::string> UnpackCommand(const std::string& name,
                                       bool keeps_owners) {
  std::vector<std::string> command = {
      "/bin/tar",
      "--extract",
      "--file=-",
      "--read-full-records",
      "--blocking-factor=128",
      "--preserve-permissions",
      "--numeric-owner",
      "--no-unquote",
      "--warning=no-timestamp",
      "--warning=no-unknown-keyword",
      keeps_owners ? "--same-owner" : "--no-same-owner"};
  if (name != ".") command.push_back(RenameOption(name));
  return command;
}

std::string PathOfMember(const std::string& name, absl::string_view member) {
  std::vector<absl::string_view> parts =
      absl::StrSplit(member, '/', absl::SkipEmpty());
  if (name != "." && !parts.empty()) parts[0] = name;
  return absl::StrJoin(parts, "/");
}

absl::Status CheckMemberFits(const std::string& path, bool is_directory) {
  struct stat info = {};
  if (lstat(path.c_str(), &info) != 0 || S_ISDIR(info.st_mode) == is_directory)
    return absl::OkStatus();
  return CannotCopy("to", path,
                    is_directory
                        ? "a directory cannot replace a file or a symlink"
                        : "a file cannot replace a directory");
}

}  // namespace jaco::jobs::files
