#include "jaco/agent/checks/task_probes_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "absl/strings/str_cat.h"
#include "jaco/base/ip_address.h"

namespace jaco::agent {
namespace {

constexpr unsigned char kHttp2Protocol[] = {2, 'h', '2'};

bool SetProbeServerName(SSL* ssl, std::string name) {
  if (!IpBytes(name).empty()) {
    return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str()) ==
           1;
  }
  return SSL_set1_host(ssl, name.c_str()) == 1 &&
         SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                  name.data()) == 1;
}

}  // namespace

std::shared_ptr<SSL_CTX> ProbeTls::NewContext() {
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()),
                                   SSL_CTX_free);
  if (context != nullptr) SSL_CTX_set_default_verify_paths(context.get());
  return context;
}

ProbeTls::ProbeTls(SSL_CTX* context, const Probe& probe)
    : ssl_(SSL_new(context), SSL_free) {
  SSL* const ssl = ssl_.get();
  if (ssl == nullptr) return;
  SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(ssl);
  if (!probe.tls_skip_verify) SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  if (probe.kind == Probe::Kind::kGrpc) {
    SSL_set_alpn_protos(ssl, kHttp2Protocol, sizeof(kHttp2Protocol));
  }
  const std::string& name = probe.tls_server_name;
  if (!SetProbeServerName(ssl, name.empty() ? probe.address : name))
    ssl_.reset();
}

// Reading also drives the handshake.
absl::Status ProbeTls::Decrypt(absl::string_view bytes, std::string& plain) {
  ERR_clear_error();
  if (ssl_ == nullptr) return absl::UnknownError("invalid server name");
  BIO_write(SSL_get_rbio(ssl_.get()), bytes.data(),
            static_cast<int>(bytes.size()));
  char piece[4096];
  size_t size = 0;
  while (SSL_read_ex(ssl_.get(), piece, sizeof(piece), &size) == 1) {
    plain.append(piece, size);
  }
  return SSL_get_error(ssl_.get(), 0) == SSL_ERROR_SSL ? LastError()
                                                       : absl::OkStatus();
}

std::string ProbeTls::Encrypt(absl::string_view plain) {
  if (ssl_ == nullptr) return "";
  absl::StrAppend(&unsent_, plain);
  size_t size = 0;
  if (!unsent_.empty() && SSL_is_init_finished(ssl_.get()) == 1 &&
      SSL_write_ex(ssl_.get(), unsent_.data(), unsent_.size(), &size) == 1) {
    unsent_.clear();
  }
  BIO* const out = SSL_get_wbio(ssl_.get());
  std::string bytes(BIO_ctrl_pending(out), '\0');
  BIO_read_ex(out, bytes.data(), bytes.size(), &size);
  return bytes;
}

absl::Status ProbeTls::LastError() const {
  const auto error = ERR_peek_last_error();
  ERR_clear_error();
  if (ERR_GET_REASON(error) == SSL_R_CERTIFICATE_VERIFY_FAILED) {
    return absl::UnknownError(absl::StrCat(
        X509_verify_cert_error_string(SSL_get_verify_result(ssl_.get())),
        "; see tls_server_name and tls_skip_verify"));
  }
  return absl::UnknownError(
      absl::NullSafeStringView(ERR_reason_error_string(error)));
}

}  // namespace jaco::agent
