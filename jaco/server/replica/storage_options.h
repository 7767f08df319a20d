// Options of a replica's snapshots and state store.

#ifndef JACO_SERVER_REPLICA_STORAGE_OPTIONS_H_
#define JACO_SERVER_REPLICA_STORAGE_OPTIONS_H_

#include <cstdint>

#include "jaco/base/time.h"
#include "jaco/server/replica/snapshot_sender.h"

namespace jaco::server {

struct SnapshotOptions {
  // A snapshot is taken at every log index that is a multiple of `entries`, and
  // after `log_bytes` bytes of entries (see SnapshotRhythm). Servers need equal
  // settings to take their snapshots at the same indexes.
  uint64_t entries = 8192;
  uint64_t log_bytes = uint64_t{16} << 20;
  // The number of entries before the snapshot that the log keeps, limited to
  // `log_bytes` and to `trailing_bytes` in size. If a reachable follower needs
  // them, it keeps kTrailingForLive times `trailing_entries` and `log_bytes`.
  uint64_t trailing_entries = 1024;
  uint64_t trailing_bytes = uint64_t{8} << 20;
  // A transfer starts over if the log that it holds back has grown by this much
  // more than the transfer has sent.
  uint64_t transfer_log_bytes = uint64_t{256} << 20;
  SnapshotSender::Options sending;
};

struct StoreOptions {
  // The store is flushed after this many entries, which bounds the log replay
  // at restart.
  uint64_t flush_entries = 8192;
  // The delay before the store is rebuilt after running out of disk space. It
  // doubles with each attempt, up to retry_max.
  Duration retry = Seconds(1);
  Duration retry_max = Seconds(300);
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_STORAGE_OPTIONS_H_
