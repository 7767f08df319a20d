// What the leader of a following region knows of the authoritative region's
// rows. It is kept in memory, and a new leader fetches it again.

#ifndef JACO_JACO_REGIONS_AUTHORITY_MIRROR_H_
#define JACO_JACO_REGIONS_AUTHORITY_MIRROR_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "jaco/regions/authority/authority.pb.h"

namespace jaco::regions {

struct Mirror {
  // Applies a response of the region `source.key()`. Adds the keys that must be
  // compared again to `changed`, and sets `all_changed` if that is not enough.
  // Fails with validation_failed, and then changes nothing, unless the response
  // is full or continues the previous one.
  absl::Status Take(const CopyResponse& response,
                    std::set<std::string>& changed, bool& all_changed);
  // Returns the request for what has changed since the last response.
  CopyRequest NextRequest(const Following& following) const;
  // Returns whether the authority still has what `following` has copied.
  // `following` is that of the last request, or has copied the response.
  CopyResponse::Continuity ContinuityOf(const Following& following) const;

  Source source;
  uint64_t index = 0;  // 0 before the first response
  uint64_t digest = 0;
  CopyResponse::Continuity continuity = CopyResponse::CONTINUITY_UNKNOWN;
  // Only valid rows without unknown fields, by key. A policy that this build
  // does not fully understand is replaced by one that denies everything.
  std::map<std::string, CopiedRow> rows;
  // The keys of the rows that this build does not fully understand.
  std::set<std::string> unsupported;
  std::map<std::string, Revocation> revocations;  // by key
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_MIRROR_H_
