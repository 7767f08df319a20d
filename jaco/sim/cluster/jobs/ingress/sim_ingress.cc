#include "jaco/sim/cluster/jobs/ingress/sim_ingress.h"

#include "absl/time/time.h"
#include "jaco/base/check.h"

namespace jaco::sim {

void SimIngress::OnAgentStart(const env::Clock& clock, env::EventLoop& loop) {
  clock_ = &clock;
  loop_ = &loop;
}

std::string SimIngress::MissingCertificate() const {
  for (const agent::ProxyRoute& route : spec_.routes) {
    if (route.tls == agent::ProxyRoute::Tls::kAcme &&
        !secrets_.certificates.contains(route.domain)) {
      return "a node has no certificate for " + route.domain;
    }
  }
  return "";
}

void SimIngress::AddInUse(Credentials& credentials) const {
  for (const agent::ProxyRoute& route : spec_.routes) {
    const auto served = secrets_.certificates.find(route.domain);
    if (served == secrets_.certificates.end()) continue;
    credentials.push_back({"the certificate of " + route.domain,
                           authority_->ExpiryOf(served->second.chain)});
  }
}

void SimIngress::SetSpec(agent::IngressSpec spec) {
  spec_ = std::move(spec);
  if (spec_.routes.empty() && spec_.ports.empty()) secrets_ = {};
}

void SimIngress::SetSecrets(agent::IngressSecrets secrets) {
  secrets_ = std::move(secrets);
  if (authority_ != nullptr) authority_->OnServed(secrets_);
}

Duration SimIngress::OrderTimeout() const {
  return authority_ == nullptr ? Duration() : SimAuthority::kOrderTimeout;
}

void SimIngress::Order(
    agent::AcmeOrder order,
    absl::AnyInvocable<void(absl::StatusOr<agent::IssuedCertificate>)> done) {
  JACO_CHECK(!is_ordering());
  ordered_ = std::move(order.domain);
  authority_->OnOrderStart(ordered_, world_.now());
  loop_->After(prng_.Between(order.timeout / 4, order.timeout),
               [this, done = std::move(done)]() mutable {
                 auto issued = authority_->Issue(
                     ordered_, absl::ToUnixMillis(clock_->WallNow()));
                 EndOrder();
                 done(std::move(issued));
               });
}

void SimIngress::EndOrder() {
  if (is_ordering())
    authority_->OnOrderEnd(std::exchange(ordered_, ""), world_.now());
}

}  // namespace jaco::sim
