// Makes a browser session of a global token work in other regions. The region
// that has the session gives the others a short-lived copy, which the web UI
// renews. A copy stands for the other region's own copy of the token, so a
// revocation there also ends it.

#ifndef JACO_JACO_REGIONS_REGION_SESSIONS_H_
#define JACO_JACO_REGIONS_REGION_SESSIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/session/session_service.h"
#include "jaco/net/api/route.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/api.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class RegionSessions final : public server::Service {
 public:
  static constexpr absl::string_view kName = "region_sessions";

  // The arguments must outlive this object.
  RegionSessions(server::NodeHandle* node, RegionCalls* calls,
                 server::SessionService* sessions);

  // Makes the caller's secret work in `region`. Fails with permission_denied if
  // it does not stand for a global token that `region` has, and with the errors
  // of RegionCalls::Call.
  void Share(const server::Caller& caller, const std::string& region,
             RegionCalls::Reply reply);

 private:
  const fsm::BrowserSession* FindSession(const std::string& hash) const;
  void EndCopies(const fsm::BrowserSession& session);
  void ServeCopy(const Region& from, absl::string_view payload,
                 RegionCalls::Reply reply);
  void ServeEnd(const Region& from, absl::string_view hash,
                RegionCalls::Reply reply);
  void Propose(const std::string& identity, const fsm::SessionChange& change,
               RegionCalls::Reply reply);

  server::NodeHandle* const node_;
  RegionCalls& calls_;
};

net::RouteList RegionSessionRoutes();

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_REGION_SESSIONS_H_
