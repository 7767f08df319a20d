#include "jaco/cmd/daemon/peer_tls.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/etcd/transport/client_verifier.h"
#include "jaco/net/peer/client_hello.h"
#include "jaco/net/pki/openssl_handles.h"
#include "jaco/net/pki/verify_error.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

int PeerTlsIndex() {
  static const int kIndex =
      SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return kIndex;
}

absl::Status BadPeerFile(absl::string_view setting, absl::string_view path,
                         absl::string_view why = net::TakeOpenSslError()) {
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("etcd_peer_", setting, ": cannot use ", path, ": ", why));
}

std::string TextOfAsn1(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<size_t>(ASN1_STRING_length(text))};
}

// As in Go, the last of several common names counts.
std::string CommonNameOf(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  std::string name;
  for (int i = X509_NAME_get_index_by_NID(subject, NID_commonName, -1); i >= 0;
       i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) {
    name =
        TextOfAsn1(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, i)));
  }
  return name;
}

// Returns the subject alternative names of the type GEN_DNS or GEN_IPADD.
std::vector<std::string> AlternativeNames(const X509* certificate, int type) {
  const net::GeneralNamesPtr all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int found = 0;
    const void* const value =
        GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &found);
    if (found != type) continue;
    names.push_back(TextOfAsn1(static_cast<const ASN1_STRING*>(value)));
  }
  return names;
}

bool IsValidForAny(X509* certificate, const std::vector<std::string>& hosts) {
  constexpr unsigned kFlags = X509_CHECK_FLAG_NEVER_CHECK_SUBJECT |
                              X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
  return std::ranges::any_of(hosts, [certificate](const std::string& host) {
    return X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
           X509_check_host(certificate, host.data(), host.size(), kFlags,
                           nullptr) == 1;
  });
}

}  // namespace

PeerTls::PeerTls(EtcdPeerConfig config, Side side,
                 std::vector<std::string> hosts, OnRejected on_rejected)
    : config_(std::move(config)),
      side_(side),
      hosts_(std::move(hosts)),
      on_rejected_(std::move(on_rejected)),
      context_(boost::asio::ssl::context::tlsv13) {
  SSL_CTX* const context = context_.native_handle();
  JACO_CHECK(SSL_CTX_set_ex_data(context, PeerTlsIndex(), this) == 1);
  SSL_CTX_set_info_callback(context, OnEvent);
  // A resumed session would be mistaken for proof of the bootstrap key.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  // Never ask for a key's password on the terminal.
  SSL_CTX_set_default_passwd_cb(context,
                                [](char*, int, int, void*) { return -1; });
  SSL_CTX_set_alpn_protos(
      context,
      reinterpret_cast<const unsigned char*>(net::kPeerCertificateAlpn.data()),
      net::kPeerCertificateAlpn.size());
}

absl::StatusOr<std::shared_ptr<PeerTls>> PeerTls::Create(
    const EtcdPeerConfig& config, Side side, std::vector<std::string> hosts,
    OnRejected on_rejected) {
  // jaco-etcd replaces localhost in peer URLs by this address.
  if (std::ranges::count(hosts, "127.0.0.1") > 0)
    hosts.emplace_back("localhost");
  std::shared_ptr<PeerTls> tls(
      new PeerTls(config, side, std::move(hosts), std::move(on_rejected)));
  absl::Status status = tls->LoadCertificate();
  if (status.ok()) status = tls->LoadTrust();
  if (!status.ok()) return status;
  return tls;
}

absl::Status PeerTls::LoadCertificate() {
  SSL_CTX* const context = context_.native_handle();
  const bool is_separate =
      side_ == Side::kClient && !config_.client_cert_file.empty();
  const std::string& certificate =
      is_separate ? config_.client_cert_file : config_.cert_file;
  const std::string& key =
      is_separate ? config_.client_key_file : config_.key_file;
  if (SSL_CTX_use_certificate_chain_file(context, certificate.c_str()) != 1) {
    return BadPeerFile(is_separate ? "client_cert_file" : "cert_file",
                       certificate);
  }
  if (SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) !=
          1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return BadPeerFile(is_separate ? "client_key_file" : "key_file", key);
  }
  return absl::OkStatus();
}

absl::Status PeerTls::LoadTrust() {
  if (side_ == Side::kServer && !config_.verifies_clients())
    return absl::OkStatus();
  SSL_CTX* const context = context_.native_handle();
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     Verify);
  // Trust each CA directly, even if it is an intermediate CA.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context),
                              X509_V_FLAG_PARTIAL_CHAIN);
  const std::string& authorities = config_.trusted_ca_file;
  if (authorities.empty()) {
    SSL_CTX_set_default_verify_dir(context);
  } else if (SSL_CTX_load_verify_file(context, authorities.c_str()) != 1) {
    return BadPeerFile("trusted_ca_file", authorities);
  }
  if (config_.crl_file.empty()) return absl::OkStatus();
  env::PosixFileSystem files;
  const auto lists = storage::ReadFile(files, config_.crl_file);
  absl::Status status =
      lists.ok() ? net::CheckRevocationLists(*lists) : lists.status();
  if (status.ok()) status = net::RestrictClients(context, *lists, {});
  return status.ok()
             ? status
             : BadPeerFile("crl_file", config_.crl_file, status.message());
}

PeerTls& PeerTls::Of(const SSL* connection) {
  return *static_cast<PeerTls*>(
      SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), PeerTlsIndex()));
}

// OpenSSL calls this for each certificate of the chain, and for each error.
int PeerTls::Verify(int is_trusted, X509_STORE_CTX* store) {
  PeerTls& self = Of(static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx())));
  if (is_trusted != 1) {
    self.on_rejected_(net::DescribeVerifyError(store));
    return 0;
  }
  if (X509_STORE_CTX_get_error_depth(store) > 0) return 1;
  const std::string why = self.CheckNames(X509_STORE_CTX_get0_cert(store));
  if (why.empty()) return 1;
  X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
  self.on_rejected_(
      absl::StrCat(self.side_ == Side::kServer ? "client" : "server",
                   " certificate authentication failed: ", why));
  return 0;
}

// The text for a received alert is etcd's, which operators search for.
void PeerTls::OnEvent(const SSL* connection, int event, int alert) {
  if (event == SSL_CB_READ_ALERT && alert >> 8 == SSL3_AL_FATAL) {
    Of(connection)
        .on_rejected_(absl::StrCat("remote error: tls: ",
                                   SSL_alert_desc_string_long(alert)));
  } else if (event == SSL_CB_WRITE_ALERT &&
             (alert & 0xff) == SSL_AD_CERTIFICATE_REVOKED) {
    Of(connection).on_rejected_("its certificate is revoked");
  }
}

std::string PeerTls::CheckNames(X509* certificate) {
  const auto& common_names = config_.allowed_common_names;
  if (!common_names.empty() &&
      std::ranges::count(common_names, CommonNameOf(certificate)) == 0) {
    return "its common name is not allowed";
  }
  if (!config_.allowed_hostnames.empty() &&
      !IsValidForAny(certificate, config_.allowed_hostnames)) {
    return "it is valid for no allowed hostname";
  }
  if (IsValidForAny(certificate, hosts_)) return "";
  if (side_ == Side::kServer) {
    if (config_.skip_address_check) return "";
    unverified_names_ = AlternativeNames(certificate, GEN_DNS);
    // As in etcd, a certificate that names no host is valid from any address.
    if (!unverified_names_.empty() ||
        AlternativeNames(certificate, GEN_IPADD).empty())
      return "";
  }
  return "it is not valid for that address";
}

absl::Status CheckPeerFiles(const EtcdPeerConfig& config) {
  absl::Status status;
  if (config.cert_file.empty()) return status;
  for (const auto side : {PeerTls::Side::kServer, PeerTls::Side::kClient}) {
    status.Update(PeerTls::Create(config, side, {}, nullptr).status());
  }
  return status;
}

}  // namespace jaco::cmd
