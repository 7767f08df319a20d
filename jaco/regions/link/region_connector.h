// Keeps a link open to one of the servers of a region.

#ifndef JACO_JACO_REGIONS_LINK_REGION_CONNECTOR_H_
#define JACO_JACO_REGIONS_LINK_REGION_CONNECTOR_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/env/reactor.h"
#include "jaco/regions/link/link_host.h"
#include "jaco/regions/link/outgoing_link.h"
#include "jaco/regions/link/remote_call.h"
#include "jaco/server/region_peer.h"

namespace jaco::regions {

// Tries the servers in turn, without waiting for one to fail, and uses the
// first that proves its identity. Must be used on the event loop thread.
class RegionConnector {
 public:
  struct Context {
    LinkHost* host;
    LinkDialer* dialer;
    env::Reactor* reactor;
    // Takes a new link, in order to tick it and keep it alive.
    std::function<void(std::shared_ptr<Link>)> add;
  };

  // Requests that wait for a link fail after this time.
  static constexpr Duration kDialTimeout = Seconds(4);

  explicit RegionConnector(Context context);
  ~RegionConnector();
  RegionConnector(const RegionConnector&) = delete;
  RegionConnector& operator=(const RegionConnector&) = delete;

  // Starts `call` as soon as there is a link, or fails it with NoPathToRegion.
  // Runs none of its callbacks before it returns.
  void Send(const server::RegionAddress& to,
            const std::shared_ptr<RemoteCall>& call);

  // Returns true if there is no link, and none is being opened.
  bool is_idle() const;

 private:
  void StartDialing();
  void DialNext();
  void OnDialed(size_t attempt, const absl::Status& status);
  void StopDialing();
  void GiveUp();

  const Context context_;
  const std::unique_ptr<env::Timer> next_timer_, deadline_;
  server::RegionAddress to_;
  std::shared_ptr<OutgoingLink> link_;
  std::string link_address_;
  std::string link_own_key_;

  bool is_dialing_ = false;
  std::vector<std::string> order_;  // The addresses of this round.
  std::vector<std::shared_ptr<OutgoingLink>> attempts_;
  size_t failures_ = 0;
  std::string error_;
  std::vector<std::weak_ptr<RemoteCall>> waiting_;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_REGION_CONNECTOR_H_
