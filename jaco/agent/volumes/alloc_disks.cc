#include "jaco/agent/volumes/alloc_disks.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/volumes/chunk_file.h"
#include "jaco/agent/volumes/file_tree.h"
#include "jaco/agent/volumes/storage_options.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr char kExportFile[] = "/.disk-export";
constexpr char kImportFile[] = "/.disk-import";

// Returns the directories of the disk that exist below `top`.
std::vector<AllocPath> DiskParts(const std::string& top,
                                 const std::vector<std::string>& tasks) {
  std::vector<AllocPath> parts = {{"alloc", "data"}};
  for (const std::string& task : tasks) {
    if (IsPlainName(task) && task != "alloc") parts.push_back({task, "local"});
  }
  std::erase_if(parts, [&](const AllocPath& part) {
    const absl::Status status = OpenAllocPath(top, part).status();
    return absl::IsNotFound(status) || absl::IsFailedPrecondition(status);
  });
  return parts;
}

absl::Status MoveDisk(const std::string& from, const std::string& to,
                      const std::vector<std::string>& tasks) {
  for (const AllocPath& part : DiskParts(from, tasks)) {
    const auto source = OpenAllocPath(from, {part[0]});
    if (!source.ok()) return source.status();
    const auto target = MakeAllocPath(to, {part[0]});
    if (!target.ok()) return target.status();
    const std::string path = absl::StrJoin(part, "/");
    const char* const name = part[1].c_str();
    if (!RemoveTree(absl::StrCat(to, "/", path)) ||
        renameat(source->get(), name, target->get(), name) != 0 ||
        fsync(target->get()) != 0) {
      return env::ErrnoStatus("move", path, errno);
    }
  }
  return absl::OkStatus();
}

// Removes what would let another node give privileges to a task on this one.
absl::Status StripPrivileges(const TreeEntry& entry) {
  const mode_t mode = entry.info.st_mode;
  int result = 0;
  if (S_ISCHR(mode) || S_ISBLK(mode)) {
    result = unlinkat(entry.parent, entry.name.c_str(), 0);
  } else if (S_ISREG(mode) && (mode & (S_ISUID | S_ISGID)) != 0) {
    result = fchmodat(entry.parent, entry.name.c_str(), mode & 0777, 0);
  }
  return result == 0 ? absl::OkStatus()
                     : env::ErrnoStatus("import", entry.name, errno);
}

}  // namespace

absl::Status AllocDisks::TakeOver(const std::string& from,
                                  const std::string& to,
                                  const std::vector<std::string>& tasks) const {
  if (from == to) return absl::OkStatus();
  return MoveDisk(FilesOf(from), FilesOf(to), tasks);
}

absl::StatusOr<DiskChunk> AllocDisks::Export(
    const std::string& allocation, const std::vector<std::string>& tasks,
    uint64_t offset, size_t bytes_max) const {
  const std::string archive = RecordsOf(allocation) + kExportFile;
  if (offset == 0 && access(archive.c_str(), F_OK) != 0) {
    const absl::Status packed = Pack(allocation, tasks);
    if (!packed.ok()) return packed;
  }
  return ReadChunk(archive, offset, bytes_max);
}

absl::Status AllocDisks::Import(const std::string& allocation,
                                const DiskChunk& chunk) const {
  const std::string archive = RecordsOf(allocation) + kImportFile;
  absl::Status status = MakePrivateDirectory(RecordsOf(allocation));
  if (status.ok()) status = WriteChunk(archive, chunk);
  if (status.ok() && chunk.last) status = Unpack(allocation);
  if (!status.ok() || chunk.last) unlink(archive.c_str());
  return status;
}

std::string AllocDisks::FilesOf(const std::string& allocation) const {
  return absl::StrCat(root_, "/alloc/", allocation);
}

std::string AllocDisks::RecordsOf(const std::string& allocation) const {
  return absl::StrCat(root_, "/tasks/", allocation);
}

absl::Status AllocDisks::Pack(const std::string& allocation,
                              const std::vector<std::string>& tasks) const {
  const std::vector<AllocPath> parts = DiskParts(FilesOf(allocation), tasks);
  if (parts.empty()) {
    return absl::NotFoundError(
        absl::StrCat("allocation ", allocation, " has no disk on this node"));
  }
  const std::string draft = root_ + kScratchDirectory + "/export";
  const absl::Cleanup remove_draft = [&] { unlink(draft.c_str()); };
  // bsdtar would normalize UTF-8 names, which renames and even merges files.
  std::vector<std::string> arguments = {"-cf", draft, "--zstd",
                                        "--options=hdrcharset=BINARY",
                                        "--one-file-system"};
  for (const AllocPath& part : parts)
    arguments.push_back("./" + absl::StrJoin(part, "/"));
  absl::Status status = MakePrivateDirectory(root_ + kScratchDirectory);
  if (status.ok()) status = Tar(FilesOf(allocation), std::move(arguments));
  if (status.ok()) status = MakePrivateDirectory(RecordsOf(allocation));
  if (!status.ok()) return status;
  const std::string archive = RecordsOf(allocation) + kExportFile;
  const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, draft, O_RDONLY);
  if (!file.ok() || fsync(file.get()) != 0 ||
      rename(draft.c_str(), archive.c_str()) != 0) {
    return env::ErrnoStatus("write", archive, errno);
  }
  return absl::OkStatus();
}

absl::Status AllocDisks::Unpack(const std::string& allocation) const {
  const std::string draft = root_ + kScratchDirectory + "/import";
  const absl::Cleanup remove_draft = [&] { RemoveTree(draft); };
  const auto top = MakeAllocPath(root_ + kScratchDirectory, {"import"});
  if (!top.ok()) return top.status();
  absl::Status status =
      Tar(draft, {"-xpf", RecordsOf(allocation) + kImportFile});
  if (status.ok()) status = WalkTree(top->get(), StripPrivileges);
  if (!status.ok()) return status;
  if (syncfs(top->get()) != 0) return env::ErrnoStatus("sync", draft, errno);
  return MoveDisk(draft, FilesOf(allocation), env::NamesIn(top->get()));
}

absl::Status AllocDisks::Tar(const std::string& directory,
                             std::vector<std::string> arguments) const {
  // These follow the mode and the archive, because -p would override them.
  arguments.insert(arguments.begin() + 2, {"--numeric-owner", "--no-acls",
                                           "--no-fflags", "--no-xattrs"});
  arguments.insert(arguments.begin(), "bsdtar");
  const auto watch = [this] {
    return cancelled_ ? absl::CancelledError("the agent is exiting")
                      : absl::OkStatus();
  };
  return RunWatchedTool(
             {.arguments = std::move(arguments), .directory = directory}, watch)
      .status();
}

}  // namespace jaco::agent
