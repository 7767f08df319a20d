// Sits between the connection code and the service. It checks what the service
// receives against what the client sent, and records what the service sends.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_CALL_TAP_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_CALL_TAP_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/sim/cluster/world/etcd/wire_server.h"

namespace jaco::sim::etcd_wire {

// Something that the server owes is reported after this many reviews. Reviews
// are timers of the server, so a pause counts as one.
inline constexpr int kOverdueReviews = 8;
inline constexpr Duration kReviewInterval = Milliseconds(250);

// What the two ends of one call have done. Messages are serialized.
struct CallRecord {
  // Reports a violation by this call.
  void Report(const Site& site, absl::string_view invariant,
              absl::string_view what) const;

  const etcd::Method* method = nullptr;
  server::CallMetadata metadata;
  Instant started;
  bool uses_gateway = false;

  std::deque<std::string> requests;  // Sent, but not yet received.
  bool is_half_closed = false;
  bool is_client_gone = false;

  bool has_begun = false;
  bool got_half_close = false;
  bool awaits_resume = false;
  std::deque<std::string> responses;  // Sent, but not yet received.
  std::optional<absl::Status> status;
  uint64_t deliveries = 0;  // How many requests have reached the service.
};

class CallTap final : public server::CallSource {
 public:
  // `service` must outlive the tap.
  CallTap(const Site& site, server::CallSource* service)
      : site_(site), service_(service), open_{.clock = &site.clock} {}

  // Announces a call, and returns the token that the client must send. Where
  // calls could be confused, the token has a suffix, which the tap removes.
  std::string Expect(std::shared_ptr<CallRecord> record);
  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override;

  // Reports calls that outlive their clients or deadlines.
  void Review();
  bool idle() const { return open_.calls.empty(); }
  size_t gateway_calls() const { return gateway_calls_; }

 private:
  class TappedCall;

  const Site site_;
  server::CallSource* const service_;
  // The calls that have not begun, by method number and token.
  std::map<std::pair<int, std::string>, std::shared_ptr<CallRecord>> expected_;
  uint64_t last_suffix_ = 0;
  server::OpenCalls open_;
  server::CallCounts counts_;
  size_t gateway_calls_ = 0;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_CALL_TAP_H_
