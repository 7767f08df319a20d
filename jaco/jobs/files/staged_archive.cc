#include "jaco/jobs/files/staged_archive.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <random>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/files/copy_paths.h"

namespace jaco::jobs::files {

StagedArchive::StagedArchive(std::string name)
    : name_(std::move(name)),
      stage_(absl::StrCat(
          ".jaco-cp-", absl::Hex(std::random_device()(), absl::kZeroPad8))) {}

StagedArchive::~StagedArchive() {
  for (const std::string& parent : parents_) {
    const std::string path = parent + stage_;
    const env::Descriptor stage = env::OpenDirectoryAt(AT_FDCWD, path);
    if (!stage.ok()) continue;
    for (const std::string& name : env::NamesIn(stage.get()))
      unlinkat(stage.get(), name.c_str(), 0);
    rmdir(path.c_str());
  }
}

// Translate appends the stage to a name, so that the UnpackCommand can still
// replace the first component. The first option then swaps the last two
// components, and the second one makes hard links follow.
std::vector<std::string> StagedArchive::TarOptions() const {
  return {absl::StrCat(R"(--transform=s,\([^/]*\)/\)", stage_, "$,", stage_,
                       R"(/\1,SH)"),
          absl::StrCat("--transform=s,[^/]*$,", stage_, "/&,RS")};
}

absl::Status StagedArchive::Translate(absl::string_view block,
                                      std::string& output) {
  absl::Status status =
      scanner_.Scan(block, [&](const std::string& member, bool is_directory) {
        const std::string path = PathOfMember(name_, member);
        absl::Status fits = CheckMemberFits(path, is_directory);
        if (!fits.ok() || is_directory) return fits;
        parents_.insert("./" + path.substr(0, path.rfind('/') + 1));
        output += scanner_.BlocksToRename(absl::StrCat(member, "/", stage_));
        return fits;
      });
  if (status.ok()) absl::StrAppend(&output, block);
  return status;
}

absl::Status StagedArchive::Feed(int input, int tar) {
  constexpr size_t kChunkBytes = 128 * TarScanner::kBlockBytes;
  while (true) {
    const std::string chunk = env::ReadRest(input, kChunkBytes);
    // Tar would complain unless it gets the members before a refused one whole.
    std::string output;
    absl::Status status;
    for (size_t at = 0; status.ok() && at < chunk.size();
         at += TarScanner::kBlockBytes) {
      status = Translate(
          absl::string_view(chunk).substr(at, TarScanner::kBlockBytes), output);
    }
    if (!env::WriteAll(tar, output) || !status.ok() ||
        chunk.size() < kChunkBytes)
      return status;
  }
}

absl::Status StagedArchive::Install() {
  absl::Status status;
  const auto fail = [&status](const std::string& path) {
    status.Update(MakeError(ErrorCode::kValidationFailed,
                            absl::StrCat("cannot copy to ", path.substr(2),
                                         ": ", env::ErrnoText(errno))));
  };
  for (const std::string& parent : parents_) {
    const std::string path = parent + stage_;
    const env::Descriptor stage = env::OpenDirectoryAt(AT_FDCWD, path);
    struct stat info = {};
    if (!stage.ok() || stat(parent.c_str(), &info) != 0) {
      // An archive can have two names for one directory.
      if (errno != ENOENT) fail(parent);
      continue;
    }
    for (const std::string& name : env::NamesIn(stage.get())) {
      const std::string target = parent + name;
      if (renameat(stage.get(), name.c_str(), AT_FDCWD, target.c_str()) != 0)
        fail(target);
    }
    rmdir(path.c_str());
    // Tar has given the directory the time that it has in the archive.
    const timespec times[] = {info.st_atim, info.st_mtim};
    utimensat(AT_FDCWD, parent.c_str(), times, 0);
  }
  return status;
}

}  // namespace jaco::jobs::files
