#include "jaco/cmd/daemon/ops/browser_tls.h"

#include <openssl/x509v3.h>

#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/base/error.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/net/pki/openssl_handles.h"
#include "jaco/net/pki/openssl_pki.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {

struct BrowserChain {
  X509* leaf() const { return certificates.front().get(); }

  // Replaces the certificate of `connection`. Returns false on an error.
  bool UseOn(SSL* connection) const {
    SSL_certs_clear(connection);
    bool ok =
        SSL_use_cert_and_key(connection, leaf(), key.get(), nullptr, 1) == 1;
    for (size_t i = 1; ok && i < certificates.size(); ++i) {
      ok = SSL_add1_chain_cert(connection, certificates[i].get()) == 1;
    }
    return ok;
  }

  std::vector<net::CertificatePtr> certificates;
  net::KeyPtr key;
};

namespace {

using LoadedChain = absl::StatusOr<std::shared_ptr<const BrowserChain>>;

constexpr Duration kBrowserPoll = Seconds(5);
// Used from the arrival of a node certificate until the state has its CA.
constexpr Duration kBrowserCaPoll = Milliseconds(100);

LoadedChain ParseBrowserChain(const std::string& certificates_pem,
                              const std::string& key_pem) {
  auto certificates = net::ParseCertificates(certificates_pem);
  if (!certificates.ok()) return certificates.status();
  auto key = net::ParseKey(key_pem);
  if (!key.ok()) return key.status();
  const int type = EVP_PKEY_id(key->get());
  if (type != EVP_PKEY_EC && type != EVP_PKEY_RSA) {
    return absl::InvalidArgumentError("browsers need an ECDSA or RSA key");
  }
  auto chain = std::make_shared<const BrowserChain>(
      BrowserChain{*std::move(certificates), *std::move(key)});
  // This finds a wrong or weak key before it can fail a handshake.
  const std::unique_ptr<SSL_CTX, net::FreeWith<SSL_CTX_free>> context(
      SSL_CTX_new(TLS_server_method()));
  const net::SslPtr trial(SSL_new(context.get()));
  if (trial != nullptr && chain->UseOn(trial.get())) return chain;
  return absl::InvalidArgumentError(net::TakeOpenSslError());
}

// Returns null if the operator has set no certificate.
LoadedChain ReadBrowserChain(env::FileSystem& fs, const Config& config) {
  if (config.ui_key_file.empty()) return nullptr;
  const auto certificates = storage::ReadFile(fs, config.ui_cert_file);
  const auto key = storage::ReadFile(fs, config.ui_key_file);
  absl::Status status = certificates.status();
  status.Update(key.status());
  LoadedChain chain =
      status.ok() ? ParseBrowserChain(*certificates, *key) : status;
  if (chain.ok()) return chain;
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("cannot use ui_cert_file ", config.ui_cert_file,
                                " with ui_key_file ", config.ui_key_file, ": ",
                                chain.status().message()));
}

bool OffersEd25519(SSL* connection) {
  int algorithm = 0;
  for (int i = 0; SSL_get_sigalgs(connection, i, &algorithm, nullptr, nullptr,
                                  nullptr, nullptr) != 0;
       ++i) {
    if (algorithm == NID_ED25519) return true;
  }
  return false;
}

bool HasRequestedName(X509* certificate, const SSL* connection) {
  const char* name = SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name);
  return name != nullptr &&
         X509_check_host(certificate, name, 0, 0, nullptr) == 1;
}

}  // namespace

absl::Status CheckBrowserFiles(const Config& config) {
  env::PosixFileSystem files;
  return ReadBrowserChain(files, config).status();
}

BrowserTls::BrowserTls(const Config* config,
                       const env::Environment& environment, app::App* app)
    : config_(config),
      env_(environment),
      app_(app),
      disk_(environment.loop, &files_) {}

void BrowserTls::Start() {
  const LoadedChain chain = ReadBrowserChain(files_, *config_);
  custom_ = chain.value_or(nullptr);
  custom_status_ = chain.status();
  Poll();
}

void BrowserTls::Attach(SSL_CTX* context) {
  SSL_CTX_set_cert_cb(context, SelectCertificate, this);
  node_certificate_ = net::ToPem(SSL_CTX_get0_certificate(context));
  env_.loop->Post([this] { RefreshUntilIssued(); });
}

// Every client that can verify the node certificate still gets it.
int BrowserTls::SelectCertificate(SSL* connection, void* self) {
  const auto& tls = *static_cast<const BrowserTls*>(self);
  const auto& chain = tls.custom_ ? tls.custom_ : tls.issued_;
  if (chain == nullptr) return 1;
  const bool needs_chain =
      !OffersEd25519(connection) ||
      (HasRequestedName(chain->leaf(), connection) &&
       !HasRequestedName(SSL_get_certificate(connection), connection));
  return !needs_chain || chain->UseOn(connection) ? 1 : 0;
}

void BrowserTls::Poll() {
  env_.loop->After(kBrowserPoll, [this] { Poll(); });
  Refresh();
  if (config_->ui_key_file.empty() || std::exchange(is_reading_, true)) return;
  const auto chain = std::make_shared<LoadedChain>();
  disk_.Submit(
      env::Lane::kCompute,
      [chain, config = config_](env::FileSystem& fs) {
        *chain = ReadBrowserChain(fs, *config);
        return chain->status();
      },
      [this, chain](const absl::Status& status) {
        is_reading_ = false;
        custom_ = chain->value_or(custom_);
        custom_status_ = status;
        Refresh();
      });
}

void BrowserTls::RefreshUntilIssued() {
  Refresh();
  if (issued_ != nullptr || !reported_.error.empty()) return;
  env_.loop->After(kBrowserCaPoll, [this] { RefreshUntilIssued(); });
}

absl::Status BrowserTls::IssueIfChanged() {
  if (node_certificate_.empty()) return absl::OkStatus();
  const auto signer =
      app_->inside().server().Get<server::Certificates>().SigningAuthority();
  // The server is still starting, or reports the cause itself.
  if (!signer.ok()) return absl::OkStatus();
  const net::OpenSslPki pki(env_.entropy);
  if (signer->certificate != cluster_ca_) {
    const auto derived = pki.DeriveBrowserAuthority(*signer);
    if (!derived.ok()) return derived.status();
    browser_ca_ = *derived;
    cluster_ca_ = signer->certificate;
    issued_for_.clear();
  }
  if (issued_for_ == node_certificate_) return absl::OkStatus();
  const auto leaf = pki.IssueForBrowsers(browser_ca_, node_certificate_);
  if (!leaf.ok()) return leaf.status();
  const LoadedChain chain = ParseBrowserChain(leaf->certificate, leaf->key);
  if (!chain.ok()) return chain.status();
  issued_ = *chain;
  issued_for_ = node_certificate_;
  return absl::OkStatus();
}

void BrowserTls::Refresh() {
  absl::Status status = IssueIfChanged();
  status.Update(custom_status_);
  server::BrowserTlsStatus now{.root = browser_ca_.certificate,
                               .error = std::string(status.message())};
  if (custom_) now.expiry = net::ToTime(X509_get0_notAfter(custom_->leaf()));
  if (now == reported_) return;
  if (!status.ok())
    env_.logger->Write(LogLevel::kError, "certificates", now.error);
  reported_ = now;
  app_->Report(now);
}

}  // namespace jaco::cmd
