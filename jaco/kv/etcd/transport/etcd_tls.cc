#include "jaco/kv/etcd/transport/etcd_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::net {
namespace {

namespace ssl = boost::asio::ssl;

absl::Status Refuse(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("TLS for etcd clients: ", why));
}

// The length-prefixed ALPN protocols, in order of preference. Clients that
// offer both, such as curl, get the JSON gateway. gRPC clients offer only `h2`.
constexpr absl::string_view kProtocols = "\x08http/1.1\x02h2";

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

}  // namespace

absl::Status CheckAuthorities(absl::string_view pem) {
  return ParseCertificates(pem).status();
}

absl::StatusOr<std::shared_ptr<ssl::context>> MakeEtcdTls(
    const EtcdTlsFiles& files) {
  auto made = std::make_shared<ssl::context>(ssl::context::tls_server);
  SSL_CTX* const context = made->native_handle();
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_alpn_select_cb(context, SelectProtocol, nullptr);
  absl::Status status = UseCertificate(context, files);
  if (status.ok() && !files.client_authorities.empty()) {
    status = DemandCertificates(context, files.client_authorities);
  }
  ERR_clear_error();
  if (!status.ok()) return status;
  return made;
}

}  // namespace jaco::net
