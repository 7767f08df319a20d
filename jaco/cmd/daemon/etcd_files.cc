#include "jaco/cmd/daemon/etcd_files.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/cmd/daemon/peer_tls.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/etcd/transport/client_verifier.h"
#include "jaco/kv/etcd/transport/etcd_tls.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

absl::Status In(absl::string_view setting, const absl::Status& status) {
  if (status.ok()) return status;
  return MakeError(CodeOf(status),
                   absl::StrCat(setting, ": ", status.message()));
}

// Reads `path` into `out`, and validates the contents if `check` is set.
absl::Status ReadNamed(absl::string_view setting, const std::string& path,
                       std::string* out,
                       absl::Status (*check)(absl::string_view) = nullptr) {
  env::PosixFileSystem files;
  auto text = storage::ReadFile(files, path);
  if (!text.ok()) return In(setting, text.status());
  *out = *std::move(text);
  if (check == nullptr) return absl::OkStatus();
  return In(setting, In(path, check(*out)));
}

absl::Status ReadTlsFiles(const EtcdConfig& config, net::EtcdTlsFiles* files) {
  absl::Status status;
  if (config.client_cert_auth) {
    status.Update(ReadNamed("etcd_trusted_ca_file", config.trusted_ca_file,
                            &files->client_authorities, net::CheckAuthorities));
  }
  if (!config.client_crl_file.empty()) {
    status.Update(ReadNamed("etcd_client_crl_file", config.client_crl_file,
                            &files->revocation_lists,
                            net::CheckRevocationLists));
  }
  if (!config.cert_file.empty()) {
    status.Update(
        ReadNamed("etcd_cert_file", config.cert_file, &files->certificates));
    status.Update(ReadNamed("etcd_key_file", config.key_file, &files->key));
  }
  return status;
}

net::EtcdTlsPolicy TlsPolicyOf(const EtcdConfig& config) {
  return {.allows_tls12 = config.tls_min_version == TlsVersion::k12,
          .allows_tls13 = config.tls_max_version == TlsVersion::k13,
          .cipher_suites = config.cipher_suites,
          .client_hostnames = config.client_hostnames};
}

}  // namespace

absl::StatusOr<std::shared_ptr<boost::asio::ssl::context>> ReadEtcdTls(
    const EtcdConfig& config, const std::optional<server::Credentials>& own) {
  net::EtcdTlsFiles files;
  const absl::Status status = ReadTlsFiles(config, &files);
  if (!status.ok()) return status;
  if (config.cert_file.empty()) {
    if (!own.has_value()) return nullptr;
    files.key = own->key;
    files.certificates = own->certificates;
  }
  auto tls = net::MakeEtcdTls(files, TlsPolicyOf(config));
  if (tls.ok() || config.cert_file.empty()) return tls;
  return In("etcd_cert_file, etcd_key_file", tls.status());
}

absl::Status CheckEtcdFiles(const EtcdConfig& config) {
  const absl::Status peers = CheckPeerFiles(config.peers);
  if (!peers.ok() || config.listeners.empty()) return peers;
  const absl::Status policy = net::CheckTlsPolicy(TlsPolicyOf(config));
  if (!policy.ok()) return In("etcd_cipher_suites", policy);
  return ReadEtcdTls(config, std::nullopt).status();
}

}  // namespace jaco::cmd
