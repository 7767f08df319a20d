// How etcd arranges its data in a bbolt database.

#ifndef JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_SCHEMA_H_
#define JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_SCHEMA_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/kv/etcd_snapshot/records.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

struct EtcdAuth {
  bool enabled = false;
  uint64_t revision = 1;
  std::map<std::string, EtcdUser> users;  // By name.
  std::map<std::string, EtcdRole> roles;  // By name.
};

namespace schema {

inline constexpr char kKeyBucket[] = "key";
inline constexpr char kMetaBucket[] = "meta";
inline constexpr char kLeaseBucket[] = "lease";
inline constexpr char kAuthBucket[] = "auth";
inline constexpr char kUserBucket[] = "authUsers";
inline constexpr char kRoleBucket[] = "authRoles";

inline constexpr char kFinishedCompaction[] = "finishedCompactRev";
inline constexpr char kScheduledCompaction[] = "scheduledCompactRev";
inline constexpr char kConsistentIndex[] = "consistent_index";
inline constexpr char kDescription[] = "jacoMeta";
inline constexpr char kAuthEnabled[] = "authEnabled";
inline constexpr char kAuthRevision[] = "authRevision";

// Numbers are 8 bytes in big-endian order. Decoders return nullopt for invalid
// input.
std::string EncodeNumber(uint64_t number);
std::optional<uint64_t> DecodeNumber(absl::string_view bytes);

// Identifies a change in the key bucket.
struct RevisionKey {
  Revision revision = 0;
  uint64_t order = 0;  // The position within the revision.
  bool is_tombstone = false;
};
std::string EncodeRevisionKey(const RevisionKey& key);
std::optional<RevisionKey> DecodeRevisionKey(absl::string_view bytes);

}  // namespace schema

}  // namespace jaco::kv

#endif  // JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_SCHEMA_H_
