// Stores the certificates of the ingress, passes them to the nodes, and leases
// ACME orders to the nodes.

#ifndef JACO_JOBS_SERVICE_INGRESS_SERVICE_H_
#define JACO_JOBS_SERVICE_INGRESS_SERVICE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"
#include "jaco/jobs/certificates/ingress_state.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/service/order_schedule.h"
#include "jaco/server/no_leader_retry.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// Any member serves these calls. They can fail like proposals and reads.
// Callers must check permissions. Must be used on the event loop thread.
class IngressService {
 public:
  // `node` must outlive this object.
  explicit IngressService(NodeHandle* node)
      : node_(node), schedule_(node), hold_(node) {}

  const fsm::IngressState& state() const;
  int64_t NowUnixMs() const;

  // The next three reply with the index of the change. ingress.proto lists
  // further errors.

  // Fails with validation_failed if the certificate is unusable or expired.
  void Put(const Caller& caller, const std::string& domain,
           absl::string_view chain, absl::string_view key,
           Reply<uint64_t> reply);
  void Remove(const Caller& caller, const std::string& domain,
              Reply<uint64_t> reply);
  // Requests an order regardless of backoff and of the certificate's age. Fails
  // with validation_failed unless the domain gets its certificate by ACME.
  void Renew(const Caller& caller, const std::string& domain,
             Reply<uint64_t> reply);

  // Handles an agent's call, whose secret must already be hashed.
  void Serve(const jobs::AgentCall& call, Reply<jobs::Work> reply);

  void EndWaits() { hold_.End(); }
  void Collect(Metrics* metrics) const;

 private:
  absl::Status SealKey(ingress::Certificate& certificate) const;
  void Propose(const Caller& caller, const ingress::Command& command,
               Reply<uint64_t> reply);
  void Change(const Caller& caller, ingress::Command command,
              Reply<uint64_t> reply);
  void TakeResult(const jobs::Host& host, ingress::OrderResult result,
                  Reply<jobs::Work> reply);
  void Sync(const jobs::Host& host, const ingress::SyncRequest& request,
            Reply<jobs::Work> reply);
  absl::Status AddSecrets(const ingress::SyncRequest& request,
                          const HttpsDomains& domains,
                          ingress::SyncResponse& response) const;
  void Lease(const ingress::Claim& claim, ingress::SyncResponse response,
             Reply<jobs::Work> reply);
  void NoteProblems(const jobs::Host& host,
                    const ingress::SyncRequest& request);
  void CollectGarbage(const HttpsDomains& domains);

  NodeHandle* const node_;
  OrderSchedule schedule_;
  NoLeaderRetry hold_;
  // Many nodes call at once. These keep them from proposing the same command.
  bool is_leasing_ = false;
  bool is_collecting_ = false;
};

}  // namespace jaco::server

#endif  // JACO_JOBS_SERVICE_INGRESS_SERVICE_H_
