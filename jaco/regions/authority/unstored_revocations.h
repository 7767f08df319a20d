// Every server fetches the revocations of the regions that have the same
// authority as its own, and keeps those that its state lacks until it has
// stored them. A region thus refuses revoked tokens even if it cannot write, as
// on a full disk, or if the authority is down.

#ifndef JACO_JACO_REGIONS_AUTHORITY_UNSTORED_REVOCATIONS_H_
#define JACO_JACO_REGIONS_AUTHORITY_UNSTORED_REVOCATIONS_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/env/event_loop.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/regions/authority/authority.pb.h"
#include "jaco/regions/authority/change_feed.h"
#include "jaco/regions/region_calls.h"
#include "jaco/regions/region_monitor.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class UnstoredRevocations {
 public:
  // The pointers must outlive this object. `on_progress` is called when the
  // result of HasAllOf may have changed.
  UnstoredRevocations(server::NodeHandle* node, RegionCalls* calls,
                      std::function<void()> on_progress)
      : node_(node), calls_(*calls), on_progress_(std::move(on_progress)) {}
  ~UnstoredRevocations() { node_->env().loop->Cancel(timer_); }
  UnstoredRevocations(const UnstoredRevocations&) = delete;
  UnstoredRevocations& operator=(const UnstoredRevocations&) = delete;

  // Fetches what `region` has revoked since this server last asked.
  void OnContact(const Region& region, const RegionStatus& status);

  // See TokenService::IsWithdrawn.
  bool IsWithdrawn(const fsm::Token& token, const std::string& hash) const;
  // Returns true if the state is known to have the revocations of a region.
  bool HasAllOf(const RegionView& view) const;

 private:
  struct Cursor {
    FeedPosition fetched;
    bool calling = false;
  };

  bool SharesTokens(const Region& region, const RegionStatus& status) const;
  bool IsNews(const Revocation& row) const;
  void OnResponse(const std::string& key,
                  const absl::StatusOr<std::string>& payload);
  void StoreLater();
  void Store();

  server::NodeHandle* const node_;
  RegionCalls& calls_;
  const std::function<void()> on_progress_;
  std::map<std::string, Revocation> rows_;  // By hash.
  std::map<std::string, Cursor> cursors_;   // By the region's key.
  env::TimerId timer_ = 0;
  bool storing_ = false;  // A timer or proposal will continue the work.
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_UNSTORED_REVOCATIONS_H_
