#include "jaco/jobs/certificates/key_pair.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/jobs/certificates/limits.h"
#include "jaco/jobs/certificates/openssl_objects.h"

namespace jaco::jobs {
namespace {

// Debian's OpenSSL refuses to serve anything weaker.
constexpr int kSecurityBitsMin = 112;

absl::Status Unusable(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

// Without this, OpenSSL would prompt on the terminal.
int NoPassphrase(char* /*buffer*/, int /*size*/, int /*writes*/,
                 void* /*data*/) {
  return -1;
}

OwnedBio BioOver(absl::string_view text) {
  return OwnedBio(BIO_new_mem_buf(text.empty() ? "" : text.data(),
                                  static_cast<int>(text.size())));
}

// Returns no certificates if one of them is malformed.
std::vector<OwnedX509> ReadChain(absl::string_view text) {
  const OwnedBio bio = BioOver(text);
  std::vector<OwnedX509> chain;
  while (X509* const one =
             PEM_read_bio_X509(bio.get(), nullptr, NoPassphrase, nullptr)) {
    chain.emplace_back(one);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    chain.clear();
  return chain;
}

bool IsStrong(const OwnedX509& certificate) {
  const EVP_PKEY* const key = X509_get0_pubkey(certificate.get());
  int signature_bits = 0;
  X509_get_signature_info(certificate.get(), nullptr, nullptr, &signature_bits,
                          nullptr);
  const bool is_self_signed =
      (X509_get_extension_flags(certificate.get()) & EXFLAG_SS) != 0;
  return key != nullptr &&
         EVP_PKEY_get_security_bits(key) >= kSecurityBitsMin &&
         (is_self_signed || signature_bits >= kSecurityBitsMin);
}

int64_t UnixMsOf(const ASN1_TIME* time) {
  tm fields = {};
  if (ASN1_TIME_to_tm(time, &fields) != 1) return 0;
  return absl::ToUnixMillis(absl::FromTM(fields, absl::UTCTimeZone()));
}

absl::Status CheckPair(const std::string& domain,
                       const std::vector<OwnedX509>& chain,
                       const EVP_PKEY* key) {
  if (chain.empty())
    return Unusable("the chain is not a list of certificates in PEM format");
  if (key == nullptr)
    return Unusable("the key is not an unencrypted private key in PEM format");
  if (EVP_PKEY_is_a(key, "RSA") != 1 && EVP_PKEY_is_a(key, "EC") != 1)
    return Unusable("the key must be an RSA or ECDSA key");
  if (X509_check_private_key(chain[0].get(), key) != 1)
    return Unusable("the key does not belong to the chain's first certificate");
  if (X509_check_host(chain[0].get(), domain.data(), domain.size(),
                      X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr) != 1 &&
      X509_check_ip_asc(chain[0].get(), domain.c_str(), 0) != 1) {
    return Unusable(absl::StrCat("the certificate is not valid for ", domain));
  }
  if (!std::ranges::all_of(chain, IsStrong)) {
    return Unusable(
        "the chain has a weak key or signature; RSA keys need 2048 bits, and "
        "signatures need SHA-256");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ingress::Certificate> ReadKeyPair(const std::string& domain,
                                                 absl::string_view chain,
                                                 absl::string_view key) {
  if (std::max(chain.size(), key.size()) > kPemBytesMax) {
    return Unusable(absl::StrCat("a chain or a key can be at most ",
                                 kPemBytesMax >> 10, " KiB"));
  }
  // The thread's TLS connections share the queue of errors.
  const absl::Cleanup clear = [] { ERR_clear_error(); };
  const std::vector<OwnedX509> certificates = ReadChain(chain);
  const OwnedKey private_key(PEM_read_bio_PrivateKey(
      BioOver(key).get(), nullptr, NoPassphrase, nullptr));
  const absl::Status status =
      CheckPair(domain, certificates, private_key.get());
  if (!status.ok()) return status;
  ingress::Certificate result;
  result.set_domain(domain);
  for (const OwnedX509& one : certificates)
    result.mutable_chain()->append(PemOf(*one));
  result.set_key(PemOf(*private_key));
  const X509* const first = certificates[0].get();
  result.set_not_before_unix_ms(UnixMsOf(X509_get0_notBefore(first)));
  result.set_not_after_unix_ms(UnixMsOf(X509_get0_notAfter(first)));
  return result;
}

}  // namespace jaco::jobs
