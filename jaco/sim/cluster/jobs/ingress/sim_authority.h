// A simulated ACME server, which checks how the nodes use it.

#ifndef JACO_SIM_CLUSTER_JOBS_INGRESS_SIM_AUTHORITY_H_
#define JACO_SIM_CLUSTER_JOBS_INGRESS_SIM_AUTHORITY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/agent/env/task_ingress.h"
#include "jaco/base/time.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Reports ingress_certificate if two orders of a domain overlap or lack a pause
// between them, or if a node serves a pair that was not issued for the domain.
class SimAuthority {
 public:
  static constexpr Duration kOrderTimeout = Seconds(2);

  // `findings` must outlive this object.
  explicit SimAuthority(Findings& findings) : findings_(findings) {}

  // Makes all later orders succeed, with certificates that outlast the run.
  void Heal();
  // Makes later certificates due at once. They last a minute, which is enough
  // for the pauses between orders.
  void IssueNearlyExpired();

  void OnOrderStart(const std::string& domain, Instant now);
  // Is also called if the node dies.
  void OnOrderEnd(const std::string& domain, Instant now);
  absl::StatusOr<agent::IssuedCertificate> Issue(const std::string& domain,
                                                 int64_t now_unix_ms);
  void OnServed(const agent::IngressSecrets& secrets);

  // Returns when the certificate with this chain expires.
  absl::Time ExpiryOf(const std::string& chain) const {
    return issued_.at(chain).expiry;
  }
  int orders() const { return orders_; }

  int fails_one_in = 3;  // 0 means never.
  Duration lifetime = Seconds(6);

 private:
  void Fail(const std::string& domain, absl::string_view what);

  Findings& findings_;
  // When each domain's last order ended, or nullopt while one is in progress.
  std::map<std::string, std::optional<Instant>> ends_;
  struct Issued {
    std::string key;
    absl::Time expiry;
  };
  std::map<std::string, Issued> issued_;  // By chain.
  int orders_ = 0;
  Duration age_;  // Of a new certificate.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_INGRESS_SIM_AUTHORITY_H_
