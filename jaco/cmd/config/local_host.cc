#include "jaco/cmd/config/local_host.h"

#include <sys/sysinfo.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/server_options.h"
#include "jaco/base/error.h"
#include "jaco/cli/io/file_privacy.h"
#include "jaco/cli/io/host_address.h"
#include "jaco/net/api/host_names.h"

namespace jaco::cmd {

std::string LocalHost::Name() const { return HostName(); }

absl::StatusOr<std::optional<std::string>> LocalHost::ReadFile(
    const std::string& path, size_t bytes_max) const {
  std::FILE* const file = std::fopen(path.c_str(), "re");
  int error = errno;
  if (file == nullptr && error == ENOENT) return std::nullopt;
  if (file != nullptr) {
    std::string text(bytes_max, '\0');
    text.resize(std::fread(text.data(), 1, text.size(), file));
    error = std::ferror(file) != 0 ? errno : 0;
    std::fclose(file);
    if (error == 0) return text;
  }
  const bool denied = error == EACCES || error == EPERM;
  return MakeError(
      denied ? ErrorCode::kPermissionDenied : ErrorCode::kParseFailed,
      absl::StrCat("cannot read ", path, ": ",
                   std::generic_category().message(error)));
}

absl::StatusOr<std::string> LocalHost::CheckPrivate(
    absl::string_view what, const std::string& path) const {
  return cmd::CheckPrivate(what, path);
}

absl::StatusOr<std::string> LocalHost::AbsolutePath(
    const std::string& path) const {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  if (error) return absl::InvalidArgumentError(error.message());
  return absolute.lexically_normal().string();
}

uint64_t LocalHost::DiskBytes(const std::string& path) const {
  std::error_code ignored;
  return std::filesystem::space(path, ignored).capacity;
}

// The systemd unit hides /proc/meminfo.
std::optional<int64_t> LocalHost::MemoryBytes() const {
  struct sysinfo info = {};
  if (sysinfo(&info) != 0) return std::nullopt;
  return static_cast<int64_t>(info.totalram) * info.mem_unit;
}

absl::StatusOr<std::optional<std::vector<std::string>>>
LocalHost::ListDirectory(const std::string& path) const {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::nullopt;
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator it(path, error), end;
       !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (!it->is_directory(ignored)) names.push_back(it->path().filename());
  }
  if (!error) return names;
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat("cannot read ", path, ": ", error.message()));
}

absl::StatusOr<net::TlsCredentials> ProvisionalCredentials(const Config& config,
                                                           env::Pki& pki,
                                                           absl::Time now) {
  const env::NodeNames names{
      "uninitialized", 1, "uninitialized",
      CertificateHosts(HostsOfCertificate(config, LocalHost()),
                       ListInterfaceAddresses(), env::kCertificateHostsMax)};
  const auto authority = pki.CreateAuthority(names.cluster_id, now);
  if (!authority.ok()) return authority.status();
  const auto request = pki.CreateRequest(names);
  if (!request.ok()) return request.status();
  const auto certificate = pki.Issue(*authority, request->request, names, now);
  if (!certificate.ok()) return certificate.status();
  return net::TlsCredentials{request->key, *certificate,
                             authority->certificate};
}

}  // namespace jaco::cmd
