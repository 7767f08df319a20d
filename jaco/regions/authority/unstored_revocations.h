// The revocations that a server has heard of, but that its region's state
// lacks. A region that cannot write, as on a full disk, still refuses those
// tokens.

#ifndef JACO_JACO_REGIONS_AUTHORITY_UNSTORED_REVOCATIONS_H_
#define JACO_JACO_REGIONS_AUTHORITY_UNSTORED_REVOCATIONS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/regions/authority/authority.pb.h"
#include "jaco/regions/authority/change_feed.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class UnstoredRevocations {
 public:
  // The arguments must outlive this object.
  UnstoredRevocations(server::NodeHandle* node, RegionCalls* calls)
      : node_(node), calls_(*calls) {}

  // Fetches the revocations of the authoritative region, if `region` is that
  // one and has changes that this server has not seen.
  void OnContact(const Region& region, const RegionStatus& status);
  void Remember(const Revocation& row);

  // See TokenService::IsWithdrawn.
  bool IsWithdrawn(const fsm::Token& token, const std::string& hash) const;

 private:
  bool IsNews(const Revocation& row) const;
  void OnResponse(const absl::StatusOr<std::string>& payload);

  server::NodeHandle* const node_;
  RegionCalls& calls_;
  std::map<std::string, Revocation> rows_;  // By hash.
  bool calling_ = false;
  // How far this server has fetched.
  Source source_;
  FeedPosition fetched_;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_UNSTORED_REVOCATIONS_H_
