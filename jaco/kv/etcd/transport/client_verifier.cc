#include "jaco/kv/etcd/transport/client_verifier.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <climits>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::net {
namespace {

using CrlPtr = std::unique_ptr<X509_CRL, FreeWith<X509_CRL_free>>;

struct ClientRules {
  std::vector<CrlPtr> lists;
  std::vector<std::string> hostnames;
};

// Keeps OpenSSL from asking for a password on the terminal.
int NoCrlPassword(char* /*buffer*/, int /*size*/, int /*writing*/,
                  void* /*unused*/) {
  return -1;
}

absl::StatusOr<std::vector<CrlPtr>> ParseCrls(absl::string_view bytes) {
  const absl::Status invalid =
      MakeError(ErrorCode::kValidationFailed,
                "not a certificate revocation list in PEM or DER format");
  if (bytes.empty() || bytes.size() > INT_MAX) return invalid;
  const BioPtr input(
      BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  std::vector<CrlPtr> lists;
  bool is_complete = false;
  if (absl::StrContains(bytes, "-----BEGIN ")) {
    while (X509_CRL* list = PEM_read_bio_X509_CRL(input.get(), nullptr,
                                                  NoCrlPassword, nullptr)) {
      lists.emplace_back(list);
    }
    is_complete = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  } else if (X509_CRL* list = d2i_X509_CRL_bio(input.get(), nullptr)) {
    lists.emplace_back(list);
    is_complete = BIO_ctrl_pending(input.get()) == 0;
  }
  ERR_clear_error();
  if (lists.empty() || !is_complete) return invalid;
  return lists;
}

bool IsRevoked(const ClientRules& rules, const X509* certificate) {
  return std::ranges::any_of(rules.lists, [certificate](const CrlPtr& list) {
    return X509_CRL_get0_by_serial(list.get(), nullptr,
                                   X509_get0_serialNumber(certificate)) == 1;
  });
}

bool HasAllowedName(const ClientRules& rules, X509* certificate) {
  constexpr unsigned kFlags = X509_CHECK_FLAG_NEVER_CHECK_SUBJECT |
                              X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
  for (const std::string& name : rules.hostnames) {
    if (X509_check_ip_asc(certificate, name.c_str(), 0) == 1 ||
        X509_check_host(certificate, name.data(), name.size(), kFlags,
                        nullptr) == 1) {
      return true;
    }
  }
  return rules.hostnames.empty();
}

// Returns 1 to accept the client. Runs on the handshake thread.
int VerifyClient(X509_STORE_CTX* store, void* argument) {
  if (X509_verify_cert(store) != 1) return 0;
  const auto& rules = *static_cast<const ClientRules*>(argument);
  X509* const own = X509_STORE_CTX_get0_cert(store);
  bool is_revoked = IsRevoked(rules, own);
  const auto* const presented = X509_STORE_CTX_get0_untrusted(store);
  for (int i = 0; i < sk_X509_num(presented); ++i) {
    is_revoked = is_revoked || IsRevoked(rules, sk_X509_value(presented, i));
  }
  if (!is_revoked && HasAllowedName(rules, own)) return 1;
  X509_STORE_CTX_set_error(store, is_revoked ? X509_V_ERR_CERT_REVOKED
                                             : X509_V_ERR_HOSTNAME_MISMATCH);
  return 0;
}

void FreeClientRules(void* /*context*/, void* rules, CRYPTO_EX_DATA* /*data*/,
                     int /*index*/, long /*unused*/, void* /*unused*/) {
  delete static_cast<ClientRules*>(rules);
}

}  // namespace

absl::Status CheckRevocationLists(absl::string_view bytes) {
  return ParseCrls(bytes).status();
}

absl::Status RestrictClients(SSL_CTX* context,
                             absl::string_view revocation_lists,
                             std::vector<std::string> hostnames) {
  auto rules = std::make_unique<ClientRules>();
  rules->hostnames = std::move(hostnames);
  if (!revocation_lists.empty()) {
    auto lists = ParseCrls(revocation_lists);
    if (!lists.ok()) return lists.status();
    rules->lists = *std::move(lists);
  }
  SSL_CTX_set_cert_verify_callback(context, VerifyClient, rules.get());
  // The context owns the rules, because a handshake may outlast a reload.
  static const int kIndex =
      SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, FreeClientRules);
  JACO_CHECK(SSL_CTX_set_ex_data(context, kIndex, rules.release()) == 1);
  return absl::OkStatus();
}

}  // namespace jaco::net
