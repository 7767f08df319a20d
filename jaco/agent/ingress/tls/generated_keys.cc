#include "jaco/agent/ingress/tls/generated_keys.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstddef>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/certificates/openssl_objects.h"

namespace jaco::agent {
namespace {

constexpr size_t kCoordinateBytes = 32;
constexpr int64_t kSelfSignedSeconds = int64_t{3650} * 24 * 3600;

const unsigned char* OctetsOf(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string Sha256Bytes(const std::string& text) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(OctetsOf(text), text.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

// Wraps the scalar in an ECPrivateKey of RFC 5915 that names the curve P-256.
// OpenSSL computes the public key when it parses that.
jobs::OwnedKey KeyOfScalar(const std::string& scalar) {
  const std::string der =
      absl::StrCat(absl::HexStringToBytes("30310201010420"), scalar,
                   absl::HexStringToBytes("a00a06082a8648ce3d030107"));
  const unsigned char* next = OctetsOf(der);
  jobs::OwnedKey key(
      d2i_PrivateKey(EVP_PKEY_EC, nullptr, &next, std::ssize(der)));
  JACO_CHECK(key != nullptr);
  return key;
}

std::string ThumbprintOf(const EVP_PKEY& key) {
  std::string point(1 + 2 * kCoordinateBytes, '\0');  // A tag, x and y.
  const int result = EVP_PKEY_get_octet_string_param(
      &key, OSSL_PKEY_PARAM_PUB_KEY,
      reinterpret_cast<unsigned char*>(point.data()), point.size(), nullptr);
  JACO_CHECK(result == 1);
  return absl::WebSafeBase64Escape(Sha256Bytes(absl::StrCat(
      R"({"crv":"P-256","kty":"EC","x":")",
      absl::WebSafeBase64Escape(point.substr(1, kCoordinateBytes)),
      R"(","y":")",
      absl::WebSafeBase64Escape(point.substr(1 + kCoordinateBytes)), R"("})")));
}

}  // namespace

AcmeAccount DeriveAcmeAccount(absl::string_view seed, absl::string_view email) {
  std::string scalar = Sha256Bytes(absl::StrCat(email, "\n", seed));
  scalar[0] &= 0x7f;  // Keeps it below the order of the curve.
  const jobs::OwnedKey key = KeyOfScalar(scalar);
  return {jobs::PemOf(*key), ThumbprintOf(*key)};
}

TlsKeyPair SelfSignedPair(const std::string& name) {
  const jobs::OwnedKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const jobs::OwnedX509 owned(X509_new());
  JACO_CHECK(key != nullptr && owned != nullptr);
  X509* const certificate = owned.get();
  X509_set_version(certificate, X509_VERSION_3);
  // Browsers reject two certificates with the same issuer and serial number.
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate),
                          Murmur3(ThumbprintOf(*key)).low);
  X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate), kSelfSignedSeconds);
  X509_NAME* const subject = X509_get_subject_name(certificate);
  X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, OctetsOf(name), -1,
                             -1, 0);
  X509_set_issuer_name(certificate, subject);
  X509_set_pubkey(certificate, key.get());
  X509_sign(certificate, key.get(), EVP_sha256());
  return {jobs::PemOf(*certificate), jobs::PemOf(*key)};
}

SigningRequest NewSigningRequest(const std::string& domain) {
  const jobs::OwnedKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const jobs::OwnedRequest request(X509_REQ_new());
  X509_EXTENSION* const names = X509V3_EXT_conf_nid(
      nullptr, nullptr, NID_subject_alt_name, ("DNS:" + domain).c_str());
  JACO_CHECK(key != nullptr && request != nullptr && names != nullptr);
  if (domain.size() <= ub_common_name) {
    X509_NAME_add_entry_by_txt(X509_REQ_get_subject_name(request.get()), "CN",
                               MBSTRING_ASC, OctetsOf(domain), -1, -1, 0);
  }
  X509_EXTENSIONS* const extensions = sk_X509_EXTENSION_new_null();
  sk_X509_EXTENSION_push(extensions, names);
  X509_REQ_add_extensions(request.get(), extensions);
  sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
  X509_REQ_set_pubkey(request.get(), key.get());
  X509_REQ_sign(request.get(), key.get(), EVP_sha256());
  return {jobs::PemOf(*request), jobs::PemOf(*key)};
}

}  // namespace jaco::agent
