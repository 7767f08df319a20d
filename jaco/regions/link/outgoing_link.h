// The end of a link that has dialed, and sends requests.

#ifndef JACO_JACO_REGIONS_LINK_OUTGOING_LINK_H_
#define JACO_JACO_REGIONS_LINK_OUTGOING_LINK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/regions/link/link.h"
#include "jaco/regions/link/remote_call.h"

namespace jaco::regions {

class OutgoingLink final : public Link {
 public:
  // Receives OK when the link is established, or why it never will be.
  using Dialed = absl::AnyInvocable<void(const absl::Status&)>;

  OutgoingLink(LinkHost* host, std::string key, Dialed dialed);

  void Dial(LinkDialer& dialer, const std::string& address);

  // Returns true if the link should get new requests.
  bool is_usable() const { return established() && !closed() && !retired_; }
  // Returns true if the server has been without a leader for some seconds.
  bool is_leaderless() const { return leaderless_heartbeats_ >= 3; }
  // Closes the link once its requests have finished.
  void Retire() { retired_ = true; }

  // Sends the request of `call`, which the link does not keep alive.
  void Start(const std::shared_ptr<RemoteCall>& call);
  // Tells the other side that the call is no longer wanted, unless it has
  // ended.
  void Cancel(uint64_t id);

 private:
  void OnPreface() override;
  void OnFrame(LinkFrame& frame) override;
  void OnHello(const LinkFrame& frame);
  void OnTick() override;
  void OnClosed(const absl::Status& why) override;

  const std::string key_;
  Dialed dialed_;
  std::map<uint64_t, std::weak_ptr<RemoteCall>> calls_;
  uint64_t last_id_ = 0;
  int idle_ticks_ = 0;
  int leaderless_heartbeats_ = 0;
  bool retired_ = false;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_OUTGOING_LINK_H_
