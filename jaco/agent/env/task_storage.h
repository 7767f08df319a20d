#ifndef JACO_AGENT_ENV_TASK_STORAGE_H_
#define JACO_AGENT_ENV_TASK_STORAGE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

// A job's artifact block, with its variables replaced.
struct ArtifactSpec {
  std::string source;
  // Relative to the task's directory, even with a leading slash. It may begin
  // with "../alloc". Empty means "local".
  std::string destination;
  std::string mode;  // "file" or "dir". Empty means any.
  std::vector<std::pair<std::string, std::string>> options;
  std::vector<std::pair<std::string, std::string>> headers;
  bool insecure = false;  // If true, certificates are not verified.
  bool confined = false;  // If true, loopback and the mesh are refused.
};

// The directory of a dynamic or named volume.
struct VolumeSpec {
  std::string id;  // A valid directory name.
  // These apply only when the directory is created.
  uint32_t mode = 0755;
  uint32_t uid = 0;
  uint32_t gid = 0;
};

// Files or an image that a client has stored in the cluster.
struct UploadSpec {
  bool is_image = false;
  // The "sha256:HEX" of a tar archive, or of an image's manifest and its blobs.
  std::vector<std::string> digests;
  std::string destination;  // Relative to the task's directory.
  std::string name_space;   // Images share layers only within a namespace.
};

// A part of a blob, or of the archive of an allocation's disk.
struct DiskChunk {
  uint64_t offset = 0;
  std::string bytes;
  bool last = false;
};

// How full the file system with the allocations is, from 0 to 100.
struct DiskUsage {
  uint32_t bytes_percent = 0;
  uint32_t inodes_percent = 0;
};

// Manages the files of tasks, in the directories of `Processes`. An
// allocation's disk consists of alloc/data and each task's local/.
//
// Every operation may be repeated after a crash, creates the directories that
// it needs, and never follows a task's symlinks. The caller must wait for an
// allocation's operations before it calls Processes::Remove, which also deletes
// their temporary files. Errors are meant for users and contain no credentials.
//
// Must be used on the loop thread. Callbacks run on the loop, never before the
// call that received them returns, and never after this object is destroyed.
class TaskStorage {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;
  template <typename T>
  using Result = absl::AnyInvocable<void(absl::StatusOr<T>)>;

  virtual ~TaskStorage() = default;

  // Downloads, verifies and unpacks an artifact, and only then moves it to its
  // destination. The files belong to the agent's user. Fails with
  // kInvalidArgument if a retry cannot succeed.
  virtual void Fetch(const std::string& allocation, const std::string& task,
                     ArtifactSpec artifact, Done done) = 0;
  // Makes the task's pending fetches finish soon, normally with kCancelled.
  virtual void CancelFetch(const std::string& allocation,
                           const std::string& task) = 0;

  // Returns true if the node has the blob. The blob then stays until the
  // allocation is removed.
  virtual void PinBlob(const std::string& allocation, const std::string& digest,
                       Result<bool> done) = 0;
  // Stores the next chunk of a blob. Offset 0 starts over. The last chunk adds
  // the blob to the node and pins it, or fails with kDataLoss if the digest
  // does not match.
  virtual void WriteBlob(const std::string& allocation,
                         const std::string& digest, DiskChunk chunk,
                         Done done) = 0;
  // Durably unpacks files as `Fetch` does, or sets the image that the task
  // starts from. The blobs must be pinned. CancelFetch also applies to this.
  virtual void InstallUpload(const std::string& allocation,
                             const std::string& task, UploadSpec upload,
                             Done done) = 0;

  // Reads a regular file. `path` is like ArtifactSpec::destination. Fails if
  // the file is larger than `bytes_max`.
  virtual void ReadFile(const std::string& allocation, const std::string& task,
                        const std::string& path, size_t bytes_max,
                        Result<std::string> done) = 0;

  // Returns the absolute path of a volume, whether or not the volume exists.
  virtual std::string VolumePath(absl::string_view id) const = 0;
  // Durably creates a volume unless it exists. Operations on volumes run in the
  // order of the calls.
  virtual void MakeVolume(VolumeSpec volume, Done done) = 0;
  // Deletes a volume and its data. Succeeds if there is no such volume.
  virtual void DeleteVolume(const std::string& id, Done done) = 0;

  // Moves the disk of `from`, whose tasks have all exited, to `to`, whose tasks
  // have not started. Directories that `from` does not have are skipped.
  virtual void TakeOver(const std::string& from, const std::string& to,
                        std::vector<std::string> tasks, Done done) = 0;
  // Reads from an archive of the disk of an allocation whose tasks have all
  // exited. The first call writes the archive, which may take minutes. Fails
  // with kNotFound if the allocation has no disk on this node.
  virtual void Export(const std::string& allocation,
                      std::vector<std::string> tasks, uint64_t offset,
                      size_t bytes_max, Result<DiskChunk> done) = 0;
  // Stores the next chunk from `Export`. Offset 0 starts over. The last chunk
  // replaces the disk of `allocation`, whose tasks must not have started.
  virtual void Import(const std::string& allocation, DiskChunk chunk,
                      Done done) = 0;

  virtual void Usage(Result<DiskUsage> done) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_TASK_STORAGE_H_
