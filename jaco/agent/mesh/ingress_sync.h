// Keeps the node's ingress supplied with certificates, carries out the ACME
// orders that servers lease to the node, and reports the proxy's problems.

#ifndef JACO_AGENT_MESH_INGRESS_SYNC_H_
#define JACO_AGENT_MESH_INGRESS_SYNC_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/agent/env/task_ingress.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/agent/server_selector.h"
#include "jaco/base/time.h"
#include "jaco/jobs/certificates/ingress.pb.h"

namespace jaco::agent {

// Has at most one call in flight, and makes none while the cluster has no
// routes and ports. Must be used on the event loop thread.
class IngressSync {
 public:
  // Both arguments must outlive this object.
  IngressSync(const RunnerContext& context, ServerSelector& servers)
      : outside_(context.outside), servers_(servers) {}

  // Passes `spec` to the node's ingress. Does nothing if the node has none.
  void SetSpec(IngressSpec spec);

 private:
  void SyncAfter(Duration pause);
  void SyncSoon();
  void Sync();
  ingress::SyncRequest NextRequest() const;
  void TakeSecrets(const ingress::SyncResponse& response);
  void StartOrder(const ingress::SyncResponse& response, Instant deadline);
  void OnOrdered(ingress::OrderResult result,
                 const absl::StatusOr<IssuedCertificate>& issued);

  const AgentDeps& outside_;
  ServerSelector& servers_;
  bool is_used_ = false;
  // The ACME contact of each domain with HTTPS.
  std::map<std::string, std::string> emails_;
  std::map<std::string, uint64_t> marks_;  // Of the certificates in `secrets_`.
  IngressSecrets secrets_;
  bool secrets_changed_ = true;  // Since they were passed on.
  bool is_calling_ = false;
  bool calls_again_ = false;  // Without a pause after the current call.
  bool is_ordering_ = false;
  std::optional<ingress::OrderResult> result_;  // Until a server has it.
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_MESH_INGRESS_SYNC_H_
