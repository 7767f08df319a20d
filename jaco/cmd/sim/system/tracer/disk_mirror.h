// Connects a node's /data to its simulated disk. The files lie in a tmpfs, so
// that the kernel serves reads and mappings. Every change is repeated in the
// SimFileSystem, which injects faults and decides what a power loss keeps.
// Paths are those that the node sees. Errors are errno values.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_DISK_MIRROR_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_DISK_MIRROR_H_

#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

class DiskMirror {
 public:
  // Fills /data below `root` with what `files` has. With `strict_names`, a name
  // is durable only after a sync of its directory. Otherwise any sync makes all
  // names durable, much as on ext4.
  DiskMirror(SimFileSystem& files, int root, bool strict_names);
  ~DiskMirror() { CopyMappedFiles(); }
  DiskMirror(const DiskMirror&) = delete;
  DiskMirror& operator=(const DiskMirror&) = delete;

  static bool Holds(absl::string_view path);
  // Returns true if an operation has failed because of a fault.
  // A disk that a program has seen to be full counts while it stays so.
  bool has_failed() const { return has_failed_ || (is_seen_ && IsFilled()); }
  uint64_t free_bytes() const { return files_.free_bytes(); }
  // Notes that a program has asked for the free space.
  void OnSpaceSeen() { is_seen_ = IsFilled(); }

  // Counts an operation before the kernel executes it. Returns 0 or the error
  // that a fault causes.
  int Attempt(const char* operation, absl::string_view path, uint64_t size = 0);

  // These record a change that the kernel has made. `Add` copies a name that
  // the mirror lacks, with its contents.
  void Add(const std::string& path);
  void Remove(const std::string& path);
  void Rename(const std::string& from, const std::string& to);
  void CopyMode(const std::string& path);
  void CopySize(int fd);

  // These change an open file in both places. `Write` returns the number of
  // bytes written, or an error as a negative number.
  long Write(int fd, uint64_t offset, absl::string_view data);
  int Resize(int fd, uint64_t size);
  // Makes an open file or directory durable.
  int Sync(int fd);
  // Makes everything durable, without faults.
  void SyncEverything();

  // Notes that a program may change the file through a mapping. Such files are
  // compared with the mirror at each sync and at the end.
  void OnMapped(int fd);
  // Only mprotect could let a program write through these.
  void OnMappedReadOnly() { has_read_only_mappings_ = true; }
  bool has_read_only_mappings() const { return has_read_only_mappings_; }
  // Returns a descriptor of such a file, or -1.
  int MappedFile(ino_t inode) const;

 private:
  // Returns the names of an open file. An unlinked file has none.
  std::vector<std::string> PathsOf(int fd, const struct stat& status) const;
  void FindLinks(const std::string& directory, ino_t inode,
                 std::vector<std::string>& paths) const;
  // Calls `change` for each of `paths`, without faults.
  template <typename Change>
  void ChangeFiles(const std::vector<std::string>& paths, Change change);
  bool IsFilled() const { return free_bytes() < uint64_t{1} << 40; }
  void CopyLink(int fd, env::File& file);
  void NoteWrite(const struct stat& before, uint64_t offset);
  void CopyContents(int fd);
  void CopyMappedFiles();
  void RestoreDirectory(const std::string& directory);
  void RestoreFile(const std::string& path, uint32_t mode);
  void SyncTree(const std::string& path);
  int ErrorOf(const absl::Status& status);

  SimFileSystem& files_;
  const int root_;
  const bool strict_names_;
  bool has_unsynced_names_ = true;
  bool has_failed_ = false;
  bool is_seen_ = false;
  // For each file with unsynced writes, the size up to which it is as it was
  // synced, or nullopt if it was overwritten.
  std::map<ino_t, std::optional<uint64_t>> synced_sizes_;
  std::map<ino_t, env::Descriptor> mapped_;
  size_t mapped_size_to_prune_ = 0;  // Deleted files are then removed.
  bool has_read_only_mappings_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_DISK_MIRROR_H_
