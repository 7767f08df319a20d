// Notices extended attributes and ACLs that a backup or a restore has not kept.
// restic 0.14 reports no error for them.

#ifndef JACO_AGENT_COPIER_ATTRIBUTE_DIGEST_H_
#define JACO_AGENT_COPIER_ATTRIBUTE_DIGEST_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace jaco::agent::copier {

struct AttributeDigest {
  uint64_t count = 0;
  uint64_t hash = 0;  // Of the files' relative paths, and the names and values.
  // Describes one attribute that restic cannot store, if there is any.
  std::string unstorable = {};
};

// Covers the directory `path` and everything in it that a backup holds.
absl::StatusOr<AttributeDigest> DigestAttributes(const std::string& path);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_ATTRIBUTE_DIGEST_H_
