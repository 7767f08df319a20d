// A simulation of one node's ingress.

#ifndef JACO_SIM_CLUSTER_JOBS_INGRESS_SIM_INGRESS_H_
#define JACO_SIM_CLUSTER_JOBS_INGRESS_SIM_INGRESS_H_

#include <string>
#include <utility>
#include <vector>

#include "jaco/agent/env/task_ingress.h"
#include "jaco/base/prng.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/sim/cluster/jobs/expiry.h"
#include "jaco/sim/cluster/jobs/ingress/sim_authority.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

class SimIngress final : public agent::TaskIngress {
 public:
  // `world` must outlive this object.
  SimIngress(const World& world, Prng prng) : world_(world), prng_(prng) {}

  // Without an authority, the node orders no certificates.
  void set_authority(SimAuthority* authority) { authority_ = authority; }
  void set_problems(std::vector<std::string> problems) {
    report_.problems = std::move(problems);
  }
  void OnAgentStart(const env::Clock& clock, env::EventLoop& loop);
  void OnAgentExit() { EndOrder(); }
  void LosePower() { SetSpec({}); }

  const agent::IngressSpec& spec() const { return spec_; }
  const agent::IngressSecrets& secrets() const { return secrets_; }
  bool is_ordering() const { return !ordered_.empty(); }
  // Describes an ACME route without a certificate, or returns an empty string.
  std::string MissingCertificate() const;
  void AddInUse(Credentials& credentials) const;

  void SetSpec(agent::IngressSpec spec) override;
  void SetSecrets(agent::IngressSecrets secrets) override;
  const agent::IngressReport& Report() const override { return report_; }
  bool OrdersWildcards() const override { return false; }
  Duration OrderTimeout() const override;
  void Order(agent::AcmeOrder order,
             absl::AnyInvocable<void(absl::StatusOr<agent::IssuedCertificate>)>
                 done) override;

 private:
  void EndOrder();

  const World& world_;
  Prng prng_;
  SimAuthority* authority_ = nullptr;
  const env::Clock* clock_ = nullptr;
  env::EventLoop* loop_ = nullptr;
  agent::IngressSpec spec_;
  agent::IngressSecrets secrets_;
  agent::IngressReport report_;
  std::string ordered_;  // The domain of the order in progress.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_INGRESS_SIM_INGRESS_H_
