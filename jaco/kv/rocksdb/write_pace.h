// Decides how fast a store writes its table files. At full speed, a flush or a
// compaction delays the syncs of the Raft log by hundreds of milliseconds. So
// they start slowly, and speed up until they keep up with the writes.

#ifndef JACO_KV_ROCKSDB_WRITE_PACE_H_
#define JACO_KV_ROCKSDB_WRITE_PACE_H_

#include <cstddef>
#include <cstdint>

namespace jaco::kv {

struct WriteBacklog {
  // The size of the layers that are not durable yet, including the one that is
  // being flushed, and the size at which a flush starts.
  size_t buffered_bytes = 0;
  size_t flush_bytes = 0;
  // The number of level 0 files beyond those that start a compaction.
  size_t excess_files = 0;
  // True if a request is waiting for the flush.
  bool is_awaited = false;
};

// Returns the limit in bytes per second.
int64_t WritePace(const WriteBacklog& backlog);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_WRITE_PACE_H_
