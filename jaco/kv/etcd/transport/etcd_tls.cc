#include "jaco/kv/etcd/transport/etcd_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/kv/etcd/transport/client_verifier.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::net {
namespace {

namespace ssl = boost::asio::ssl;

absl::Status Refuse(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("TLS for etcd clients: ", why));
}

// The length-prefixed ALPN protocols, in order of preference. HTTP/2 comes
// first because only it carries both gRPC and the JSON gateway.
constexpr absl::string_view kProtocols = "\x02h2\x08http/1.1";

int SelectProtocol(SSL* /*connection*/, const unsigned char** out,
                   unsigned char* out_size, const unsigned char* offered,
                   unsigned int offered_size, void* /*unused*/) {
  const int selected = SSL_select_next_proto(
      const_cast<unsigned char**>(out), out_size,
      reinterpret_cast<const unsigned char*>(kProtocols.data()),
      kProtocols.size(), offered, offered_size);
  return selected == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK
                                            : SSL_TLSEXT_ERR_NOACK;
}

absl::Status UseCertificate(SSL_CTX* context, const EtcdTlsFiles& files) {
  const auto chain = ParseCertificates(files.certificates);
  if (!chain.ok()) return chain.status();
  const auto key = ParseKey(files.key);
  if (!key.ok()) return key.status();
  if (SSL_CTX_use_certificate(context, chain->front().get()) != 1 ||
      SSL_CTX_use_PrivateKey(context, key->get()) != 1) {
    return Refuse(TakeOpenSslError());
  }
  for (size_t i = 1; i < chain->size(); ++i) {
    SSL_CTX_add1_chain_cert(context, (*chain)[i].get());
  }
  return absl::OkStatus();
}

absl::Status DemandCertificates(SSL_CTX* context, absl::string_view pem) {
  const auto authorities = ParseCertificates(pem);
  if (!authorities.ok()) return authorities.status();
  for (const CertificatePtr& authority : *authorities) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get());
    SSL_CTX_add_client_CA(context, authority.get());
  }
  // Trust each of these CAs directly, even if it is an intermediate CA.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context),
                              X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     nullptr);
  return absl::OkStatus();
}

// Suites that etcd accepts but OpenSSL no longer offers. Skipping them only
// makes a list stricter.
constexpr absl::string_view kObsoleteSuites[] = {
    "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
    "TLS_ECDHE_RSA_WITH_RC4_128_SHA", "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
    "TLS_RSA_WITH_RC4_128_SHA"};

// Returns the TLS 1.2 suites among `names` in OpenSSL's notation.
absl::StatusOr<std::string> CipherList(const std::vector<std::string>& names) {
  std::string list;
  for (std::string name : names) {
    if (std::ranges::count(kObsoleteSuites, absl::string_view(name)) > 0) {
      continue;
    }
    // Go also has names without the hash for these suites.
    if (name.ends_with("_CHACHA20_POLY1305")) name += "_SHA256";
    const absl::string_view suite = OPENSSL_cipher_name(name.c_str());
    if (suite == "(NONE)" || absl::StrContains(name, "_NULL_") ||
        absl::StrContains(name, "_anon_")) {
      return Refuse(absl::StrCat("unsupported cipher suite ", name));
    }
    if (absl::StrContains(name, "_WITH_")) absl::StrAppend(&list, suite, ":");
  }
  return list;
}

absl::Status UsePolicy(SSL_CTX* context, const EtcdTlsPolicy& policy) {
  const auto list = CipherList(policy.cipher_suites);
  if (!list.ok()) return list.status();
  const bool tls12 =
      policy.allows_tls12 && (policy.cipher_suites.empty() || !list->empty());
  if (!tls12 && !policy.allows_tls13) {
    return Refuse("the TLS versions and cipher suites allow no connection");
  }
  SSL_CTX_set_min_proto_version(context,
                                tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  if (!policy.allows_tls13) {
    SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
  }
  if (!list->empty() && SSL_CTX_set_cipher_list(context, list->c_str()) != 1) {
    return Refuse(TakeOpenSslError());
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckTlsPolicy(const EtcdTlsPolicy& policy) {
  ssl::context context(ssl::context::tls_server);
  return UsePolicy(context.native_handle(), policy);
}

absl::Status CheckAuthorities(absl::string_view pem) {
  return ParseCertificates(pem).status();
}

absl::StatusOr<std::shared_ptr<ssl::context>> MakeEtcdTls(
    const EtcdTlsFiles& files, const EtcdTlsPolicy& policy) {
  const bool restricts =
      !files.revocation_lists.empty() || !policy.client_hostnames.empty();
  JACO_CHECK(!restricts || !files.client_authorities.empty());
  auto made = std::make_shared<ssl::context>(ssl::context::tls_server);
  SSL_CTX* const context = made->native_handle();
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_alpn_select_cb(context, SelectProtocol, nullptr);
  absl::Status status = UsePolicy(context, policy);
  if (status.ok()) status = UseCertificate(context, files);
  if (status.ok() && !files.client_authorities.empty()) {
    status = DemandCertificates(context, files.client_authorities);
  }
  if (status.ok() && restricts) {
    status = RestrictClients(context, files.revocation_lists,
                             policy.client_hostnames);
  }
  ERR_clear_error();
  if (!status.ok()) return status;
  return made;
}

}  // namespace jaco::net
