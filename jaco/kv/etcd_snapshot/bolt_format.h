// The layout of a bbolt database that a little-endian machine has written.

#ifndef JACO_KV_ETCD_SNAPSHOT_BOLT_FORMAT_H_
#define JACO_KV_ETCD_SNAPSHOT_BOLT_FORMAT_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace jaco::kv::bolt {

using PageId = uint64_t;

inline constexpr uint32_t kMagic = 0xED0CDAED;
inline constexpr uint32_t kFormatVersion = 2;
// Pages 0 and 1 are meta pages.
inline constexpr PageId kMetaPages = 2;

inline constexpr size_t kPageHeaderBytes = 16;
inline constexpr size_t kElementBytes = 16;
inline constexpr size_t kBucketHeaderBytes = 16;
// The size of a meta record. Its last 8 bytes are the checksum of the others.
inline constexpr size_t kMetaBytes = 64;

inline constexpr uint16_t kBranchPage = 0x01;
inline constexpr uint16_t kLeafPage = 0x02;
inline constexpr uint16_t kMetaPage = 0x04;
inline constexpr uint16_t kFreelistPage = 0x10;
// Marks a leaf element whose value describes a bucket.
inline constexpr uint32_t kBucketElement = 0x01;

// Returns the 64-bit FNV-1a hash of `bytes`.
inline uint64_t MetaChecksum(absl::string_view bytes) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) {
    hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  }
  return hash;
}

}  // namespace jaco::kv::bolt

#endif  // JACO_KV_ETCD_SNAPSHOT_BOLT_FORMAT_H_
