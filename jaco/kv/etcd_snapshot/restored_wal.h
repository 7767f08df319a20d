#ifndef JACO_KV_ETCD_SNAPSHOT_RESTORED_WAL_H_
#define JACO_KV_ETCD_SNAPSHOT_RESTORED_WAL_H_

#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/etcd_snapshot/records.pb.h"

namespace jaco::kv {

// The members that `etcdutl snapshot restore` was given.
struct RestoredMembers {
  EtcdMemberRecord self;
  std::vector<EtcdMemberRecord> others;
};

// The log of a restore has only this file, and ends within this many bytes.
inline constexpr char kFirstWalName[] = "0000000000000000-0000000000000000.wal";
inline constexpr size_t kRestoredWalBytesMax = size_t{1} << 20;

// Parses the start of the first file of etcd's write-ahead log. Returns
// conflict unless the log is exactly as a restore leaves it, and data_loss if
// it is corrupt.
absl::StatusOr<RestoredMembers> ParseRestoredWal(absl::string_view bytes);

}  // namespace jaco::kv

#endif  // JACO_KV_ETCD_SNAPSHOT_RESTORED_WAL_H_
