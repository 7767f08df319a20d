#include "jaco/agent/ingress/tls/secret_files.h"

#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/ingress/tls/generated_keys.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/certificates/key_pair.h"

namespace jaco::agent {

std::string SecretFiles::PathOf(const std::string& domain) const {
  return absl::StrCat(Folder(), "/", domain, ".pem");
}

std::vector<std::string> SecretFiles::StoredDomains() const {
  std::vector<std::string> domains;
  for (absl::string_view name : NamesInPath(Folder())) {
    if (absl::ConsumeSuffix(&name, ".pem")) domains.emplace_back(name);
  }
  return domains;
}

IngressSecrets SecretFiles::Read() const {
  IngressSecrets secrets = {ReadOrEmpty(directory_ + "/seed")};
  for (const std::string& domain : StoredDomains()) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(ReadOrEmpty(PathOf(domain)), "\n\n");
    secrets.certificates[domain] = {parts.first, parts.second};
  }
  return secrets;
}

absl::Status SecretFiles::WritePair(const std::string& domain,
                                    const TlsKeyPair& pair) {
  if (written_.contains(domain) && written_[domain].first == pair)
    return absl::OkStatus();
  const auto checked = jobs::ReadKeyPair(domain, pair.chain, pair.key);
  if (!checked.ok()) return checked.status();
  const absl::Status status =
      ReplaceContents(PathOf(domain), checked->chain() + "\n" + checked->key());
  if (status.ok()) written_[domain] = {pair, Murmur3(checked->chain()).low};
  return status;
}

absl::Status SecretFiles::Write(const IngressSecrets& secrets) {
  problems_.clear();
  thumbprints_.clear();
  seed_ = secrets.account_seed;
  absl::Status status = MakePrivateDirectory(Folder());
  status.Update(ReplaceContents(directory_ + "/seed", seed_));
  const std::string fallback = directory_ + "/fallback.pem";
  if (access(fallback.c_str(), F_OK) != 0) {
    const TlsKeyPair pair = SelfSignedPair("jaco ingress: no certificate");
    status.Update(ReplaceContents(fallback, pair.chain + pair.key));
  }
  // The first line is the default. The filters keep a certificate from serving
  // the other names that it has.
  std::string list = fallback + " !*\n";
  for (const auto& [domain, pair] : secrets.certificates) {
    const absl::Status one = WritePair(domain, pair);
    if (one.ok()) {
      absl::StrAppend(&list, "# ", written_[domain].second, "\n",
                      PathOf(domain), " ", domain, "\n");
    } else {
      problems_.push_back(absl::StrCat("cannot use the certificate of ", domain,
                                       ": ", one.message()));
    }
  }
  mark_ = Murmur3(list).low;
  status.Update(ReplaceContents(ListPath(), list));
  for (const std::string& domain : StoredDomains()) {
    if (secrets.certificates.contains(domain)) continue;
    unlink(PathOf(domain).c_str());
    written_.erase(domain);
  }
  return status;
}

std::map<std::string, std::string> SecretFiles::Thumbprints(
    const std::vector<ProxyRoute>& routes) {
  std::map<std::string, std::string> by_domain;
  for (const ProxyRoute& route : routes) {
    if (route.tls != ProxyRoute::Tls::kAcme || seed_.empty()) continue;
    std::string& thumbprint = thumbprints_[route.acme_email];
    if (thumbprint.empty())
      thumbprint = DeriveAcmeAccount(seed_, route.acme_email).thumbprint;
    by_domain.try_emplace(route.domain, thumbprint);
  }
  return by_domain;
}

}  // namespace jaco::agent
