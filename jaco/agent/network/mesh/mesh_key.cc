#include "jaco/agent/network/mesh/mesh_key.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

#include "absl/strings/escaping.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr size_t kMeshKeyBytes = 32;
constexpr char kMeshKeyFile[] = "/mesh.key";

unsigned char* KeyBytesOf(std::string& key) {
  return reinterpret_cast<unsigned char*>(key.data());
}

}  // namespace

absl::StatusOr<MeshKey> LoadOrCreateMeshKey(const std::string& root) {
  if (auto key = LoadMeshKey(root); key.ok()) return key;
  const std::string path = root + kMeshKeyFile;
  const env::Descriptor file =
      env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
  std::string secret(kMeshKeyBytes, '\0');
  if (!file.ok() || getentropy(secret.data(), secret.size()) != 0 ||
      !env::WriteAll(file.get(), absl::Base64Escape(secret)) ||
      fsync(file.get()) != 0) {
    return env::ErrnoStatus("write", path, errno);
  }
  return LoadMeshKey(root);
}

absl::StatusOr<MeshKey> LoadMeshKey(const std::string& root) {
  const std::string path = root + kMeshKeyFile;
  std::string secret, point(kMeshKeyBytes, '\0');
  if (!absl::Base64Unescape(ReadOrEmpty(path), &secret) ||
      secret.size() != kMeshKeyBytes) {
    return absl::FailedPreconditionError(
        path + " is missing or corrupt; restart the agent to replace it");
  }
  // WireGuard stores the key with these bits fixed, as in RFC 7748. Any other
  // form could count as a new key at each update, and end all sessions.
  secret.front() = static_cast<char>(secret.front() & 248);
  secret.back() = static_cast<char>((secret.back() & 127) | 64);
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, KeyBytesOf(secret),
                                   secret.size()),
      EVP_PKEY_free);
  size_t size = point.size();
  if (key == nullptr ||
      EVP_PKEY_get_raw_public_key(key.get(), KeyBytesOf(point), &size) != 1) {
    return absl::UnimplementedError("OpenSSL does not offer X25519");
  }
  return MeshKey{absl::Base64Escape(secret), absl::Base64Escape(point)};
}

bool IsWireGuardKey(const std::string& text) {
  std::string bytes;
  return absl::Base64Unescape(text, &bytes) && bytes.size() == kMeshKeyBytes &&
         absl::Base64Escape(bytes) == text;
}

}  // namespace jaco::agent
