// The persistence interface for one server's key store. After a restart, the
// store is at durable() or later, and the Raft log has the entries after that.
//
//   if (backend.WantsFlush()) {
//     Submit(backend.BeginFlush(), [&](absl::Status status) {
//       Check(backend.EndFlush(status));  // May compact the log to durable().
//     });
//   }

#ifndef JACO_KV_STORE_BACKEND_H_
#define JACO_KV_STORE_BACKEND_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/store/memory_limits.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/storage/table_checksum.h"

namespace jaco::kv {

// A point-in-time snapshot of the whole store, read in chunks for transfer to
// another server. It stays valid regardless of later changes to the store. Any
// thread may use it, but only one at a time.
class KvSnapshot {
 public:
  virtual ~KvSnapshot() = default;

  // Returns the last log index that the snapshot includes.
  virtual raft::LogIndex applied() const = 0;
  // Returns true if the chunks are for BackendFactory::receive_files.
  virtual bool has_files() const { return false; }
  // Returns the chunk that starts at `position`, which is "" or a value of
  // KvSnapshotSink::position(). Returns kInvalidArgument for any other
  // position, and propagates errors from the store.
  virtual absl::StatusOr<std::string> Read(absl::string_view position) = 0;
  // Returns the position of the chunk that follows `chunk`, or "" if `chunk` is
  // the last one. `chunk` must have come from `Read`.
  virtual std::string After(absl::string_view chunk) const = 0;
};

// Builds a store from the chunks of a KvSnapshot. Not thread-safe.
class KvSnapshotSink {
 public:
  virtual ~KvSnapshotSink() = default;

  // Returns the position at which the next chunk must start. Unless the
  // position is "", the chunk must come from the same snapshot as the earlier
  // chunks.
  virtual std::string position() const = 0;
  // Returns true once the whole snapshot has been received and is durable.
  virtual bool done() const = 0;
  // Adds the next chunk. Returns kInvalidArgument if the chunk is corrupt, out
  // of order or from another snapshot. Propagates file system errors.
  virtual absl::Status Add(absl::string_view chunk) = 0;
};

// Call all methods from one thread, and run the jobs that BeginFlush returns on
// another thread.
class Backend {
 public:
  // Must run exactly once. It shares ownership of the data that it needs.
  using FlushJob = absl::AnyInvocable<absl::Status(env::FileSystem&)>;

  virtual ~Backend() = default;

  // Returns the store, which lives as long as the backend. Write changes to it
  // only while HasRoom() is true.
  virtual Store& rows() = 0;

  // Returns false when the disk cannot keep up with writes. Committed entries
  // must then wait to be applied.
  virtual bool HasRoom() const = 0;

  // Like Store::Expect, but never reads a file. Returns true if the latest rows
  // of `keys` are in memory and their values total at most `bytes_max`. Reading
  // or writing those rows then needs no file I/O until the next flush or the
  // next call for other keys.
  virtual bool HasInMemory(absl::Span<const absl::string_view> keys,
                           size_t bytes_max) = 0;

  // Loads up to `keys_max` more keys into the index that makes counts and range
  // reads cheap. After opening the store, call this until it returns true or an
  // error. The store is usable without the index, even after such an error.
  virtual absl::StatusOr<bool> LoadIndex(int64_t /*keys_max*/) { return true; }

  // Lets later flushes store large values apart from their rows. Releases below
  // feature level 10 cannot open the store afterwards.
  virtual void AllowSeparateValues() {}

  // Returns true if enough has changed for a flush and no flush is in progress.
  virtual bool WantsFlush() const = 0;
  virtual bool flushing() const = 0;
  // Returns a job that makes all writes so far durable. Requires !flushing().
  virtual FlushJob BeginFlush() = 0;
  // Makes the flush in progress run at full speed, even if that delays writes.
  virtual void HurryFlush() {}
  // Finishes a flush. Takes the job's status and returns it. After
  // kResourceExhausted the store is still usable, but nothing more becomes
  // durable until it is reopened. Any other error is fatal.
  virtual absl::Status EndFlush(absl::Status status) = 0;

  // Returns the log index up to which the store survives a restart.
  virtual raft::LogIndex durable() const = 0;

  // Returns a snapshot of the store as of durable(). Requires !flushing().
  // Propagates errors from the store.
  virtual absl::StatusOr<std::shared_ptr<KvSnapshot>> Copy() = 0;
  // Like `Copy`, but the snapshot may consist of the backend's files.
  virtual absl::StatusOr<std::shared_ptr<KvSnapshot>> CopyFiles() {
    return Copy();
  }

  // Returns the RocksDB table files that currently hold the rows.
  virtual std::vector<storage::TableFile> TableFiles() const { return {}; }

  // Returns the approximate size of the rows and their history, including
  // unflushed data. Deleted data counts until its space has been reclaimed.
  virtual uint64_t bytes() const = 0;
  // Returns an estimate of the part of bytes() that Defragment would free.
  virtual uint64_t garbage_bytes() const { return 0; }
  // Makes the next flushes reclaim the space of deleted data, each a bounded
  // amount. Requires !flushing().
  virtual void Defragment() = 0;
  // Returns true if the next flush will not be the last of those. Requires
  // !flushing().
  virtual bool NeedsMoreDefragmentSteps() const { return false; }
};

// Creates the objects of one storage implementation. All functions return
// kDataLoss for corruption, kResourceExhausted for a full disk, and file system
// errors. The file system must outlive the returned objects.
struct BackendFactory {
  // Opens the store in `directory`, or an empty store if there is none. The
  // directory is created when it is first needed; its parent must exist.
  std::function<absl::StatusOr<std::unique_ptr<Backend>>(
      env::FileSystem&, const std::string& directory)>
      open;
  // Starts receiving a snapshot into `directory`, or resumes a partial transfer
  // there.
  std::function<absl::StatusOr<std::unique_ptr<KvSnapshotSink>>(
      env::FileSystem&, const std::string& directory)>
      receive;
  // Like `receive`, but for a snapshot of files, which cannot be resumed.
  // `directory` must not exist. Null if the backend does not support this.
  decltype(receive) receive_files = nullptr;
  // Checks whether it is safe to call `open`, which could delete intact files
  // of a corrupt store. Returns a DamageError if the store in `directory` has
  // table files, but is too corrupt to open or would open at an index before
  // `applied_min`. Changes no file. The store must not be open. The default
  // suits a backend without table files.
  std::function<absl::Status(env::FileSystem&, const std::string& directory,
                             raft::LogIndex applied_min)>
      check_before_open = [](env::FileSystem&, const std::string&,
                             raft::LogIndex) { return absl::OkStatus(); };
  // After a flush has failed on a full disk, the store is reopened only when
  // this many bytes are free.
  uint64_t free_bytes_to_open = 0;
  // By default no revision is written in parts, which a backend must support.
  MemoryLimits memory = {.part_bytes = INT64_MAX};
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_BACKEND_H_
