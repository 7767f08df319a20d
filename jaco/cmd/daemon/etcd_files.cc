#include "jaco/cmd/daemon/etcd_files.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/etcd/transport/etcd_tls.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

absl::Status In(absl::string_view setting, const absl::Status& status) {
  if (status.ok()) return status;
  return MakeError(CodeOf(status),
                   absl::StrCat(setting, ": ", status.message()));
}

absl::StatusOr<std::string> ReadNamed(absl::string_view setting,
                                      const std::string& path) {
  env::PosixFileSystem files;
  auto text = storage::ReadFile(files, path);
  if (!text.ok()) return In(setting, text.status());
  return text;
}

}  // namespace

absl::StatusOr<std::string> ReadClientAuthorities(const EtcdConfig& config) {
  constexpr absl::string_view kSetting = "etcd_trusted_ca_file";
  if (!config.client_cert_auth) return "";
  auto text = ReadNamed(kSetting, config.trusted_ca_file);
  if (!text.ok()) return text;
  const absl::Status certificates = net::CheckAuthorities(*text);
  if (certificates.ok()) return text;
  return In(kSetting, MakeError(CodeOf(certificates),
                                absl::StrCat(config.trusted_ca_file, ": ",
                                             certificates.message())));
}

absl::StatusOr<std::shared_ptr<boost::asio::ssl::context>> ReadEtcdTls(
    const EtcdConfig& config) {
  if (config.cert_file.empty()) return nullptr;
  const auto certificates = ReadNamed("etcd_cert_file", config.cert_file);
  if (!certificates.ok()) return certificates.status();
  const auto key = ReadNamed("etcd_key_file", config.key_file);
  if (!key.ok()) return key.status();
  const auto authorities = ReadClientAuthorities(config);
  if (!authorities.ok()) return authorities.status();
  auto tls = net::MakeEtcdTls({*key, *certificates, *authorities});
  if (!tls.ok()) return In("etcd_cert_file, etcd_key_file", tls.status());
  return tls;
}

absl::Status CheckEtcdFiles(const EtcdConfig& config) {
  if (config.listeners.empty()) return absl::OkStatus();
  const absl::Status authorities = ReadClientAuthorities(config).status();
  return authorities.ok() ? ReadEtcdTls(config).status() : authorities;
}

}  // namespace jaco::cmd
