// Calls between the services of different regions. Each has a name, and a
// request and a response that are usually serialized messages. The other region
// may run an older or a newer build.

#ifndef JACO_JACO_REGIONS_REGION_CALLS_H_
#define JACO_JACO_REGIONS_REGION_CALLS_H_

#include <map>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/regions/federation_state.h"
#include "jaco/server/api.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/region_peer.h"
#include "jaco/server/service.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class RegionCalls final : public server::Service {
 public:
  static constexpr absl::string_view kName = "region_calls";
  // The limit for a call that does not wait for a change. A frozen region fails
  // a call within 4 s, whatever its timeout is.
  static constexpr Duration kTimeout = Seconds(15);

  using Reply = server::Reply<std::string>;
  // `from` and `payload` are valid until the handler returns. The handler may
  // run `reply` before it returns.
  using Handler = absl::AnyInvocable<void(
      const Region& from, absl::string_view payload, Reply reply)>;
  // Likewise, for a caller of which only the key is known.
  using OpenHandler = absl::AnyInvocable<void(
      const std::string& key, absl::string_view payload, Reply reply)>;

  // `node` must outlive this object.
  explicit RegionCalls(server::NodeHandle* node) : node_(node) {}

  const FederationState& state() const {
    return node_->state().Get<FederationState>();
  }
  // Returns the name under which the other regions know this one, or else the
  // `region` setting, which may be empty.
  const std::string& region() const;

  // Sets the handler of the call `name`, which only members may make.
  void Handle(std::string name, Handler handler);
  // Sets the handler of a call that any region may make.
  void HandleOpenly(std::string name, OpenHandler handler);
  // Runs the handler for a region that has proved to have `key`. Fails with
  // peer_untrusted if it is no member, and not_found if there is no handler.
  void Serve(const std::string& key, const std::string& name,
             absl::string_view payload, Reply reply);

  // Calls any server of the member `region`, not necessarily its leader. See
  // RegionPeer::Call for the errors.
  void Call(absl::string_view region, const std::string& name,
            std::string payload, Duration timeout, Reply reply);
  // Likewise, for a region that need not be a member.
  void Call(const server::RegionAddress& to, const std::string& name,
            std::string payload, Duration timeout, Reply reply);

  // ---- For the links. These use nothing but the state.

  // Returns where to find the member `region`, or NoPathToRegion.
  absl::StatusOr<server::RegionAddress> Find(absl::string_view region) const;
  // Returns the key with which this server may open links, or an empty string.
  // A region that has left keeps its key in order to tell the others.
  std::string own_key() const;
  // Returns the signature of `message` by own_key().
  absl::StatusOr<std::string> SignWithOwnKey(absl::string_view message) const;

 private:
  server::NodeHandle* const node_;
  std::map<std::string, OpenHandler> handlers_;
};

server::RegionAddress AddressOf(const Region& region);

// Parses the request or response of a call. Fails with validation_failed.
absl::Status ParsePayload(absl::string_view payload,
                          google::protobuf::Message* message);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_REGION_CALLS_H_
