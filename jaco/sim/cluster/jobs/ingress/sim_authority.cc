#include "jaco/sim/cluster/jobs/ingress/sim_authority.h"

#include "absl/strings/str_cat.h"

namespace jaco::sim {

void SimAuthority::Heal() {
  fails_one_in = 0;
  lifetime = Seconds(int64_t{90} * 24 * 3600);
}

void SimAuthority::IssueNearlyExpired() {
  lifetime = Seconds(60);
  age_ = Seconds(150);
}

void SimAuthority::OnOrderStart(const std::string& domain, Instant now) {
  ++orders_;
  const auto [last, is_first] = ends_.try_emplace(domain);
  if (is_first) return;
  // The shortest pause is a quarter of the timeout, on a clock that may drift.
  if (!last->second) {
    Fail(domain, "two nodes are ordering at once");
  } else if (now - *last->second < kOrderTimeout / 5) {
    Fail(domain, "an order follows the last one without a pause");
  }
  last->second.reset();
}

void SimAuthority::OnOrderEnd(const std::string& domain, Instant now) {
  ends_[domain] = now;
}

absl::StatusOr<agent::IssuedCertificate> SimAuthority::Issue(
    const std::string& domain, int64_t now_unix_ms) {
  if (fails_one_in != 0 && orders_ % fails_one_in == 0)
    return absl::UnavailableError("the challenge failed");
  const agent::TlsKeyPair pair = {absl::StrCat(domain, " ", issued_.size()),
                                  absl::StrCat("private key ", issued_.size())};
  const int64_t end_unix_ms = now_unix_ms + lifetime.milliseconds();
  issued_[pair.chain] = {pair.key, absl::FromUnixMillis(end_unix_ms)};
  return agent::IssuedCertificate{pair, now_unix_ms - age_.milliseconds(),
                                  end_unix_ms};
}

void SimAuthority::OnServed(const agent::IngressSecrets& secrets) {
  for (const auto& [domain, pair] : secrets.certificates) {
    const auto issued = issued_.find(pair.chain);
    if (issued == issued_.end() || issued->second.key != pair.key ||
        !pair.chain.starts_with(domain + " ")) {
      Fail(domain, "a node serves a pair that was not issued for it");
    }
  }
}

void SimAuthority::Fail(const std::string& domain, absl::string_view what) {
  findings_.Report("ingress_certificate", absl::StrCat(domain, ": ", what));
}

}  // namespace jaco::sim
