// Parsers for manifests and for the responses of registries. All of this input
// is untrusted.

#ifndef JACO_AGENT_IMAGES_MANIFEST_TEXT_H_
#define JACO_AGENT_IMAGES_MANIFEST_TEXT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::agent {

// Returns the SHA-256 digest of `text` in hexadecimal digits.
std::string HexDigestOf(absl::string_view text);

// Returns the digests that stand for the image with this configuration: its
// own, then those of the manifest and the index that `manifests` has for it.
std::vector<std::string> DigestsOfImage(
    absl::string_view config, const std::vector<std::string>& manifests);

// Returns the hexadecimal digests of the uncompressed layers that `config`
// lists, or nullopt if it is malformed.
std::optional<std::vector<std::string>> LayersOfConfig(
    absl::string_view config);

// Returns a manifest for `config` and the result of LayersOfConfig.
std::string UncompressedManifest(absl::string_view config,
                                 const std::vector<std::string>& layers);

struct RegistryHeaders {
  std::string digest;  // Only set if it is valid and the status is 200.
  bool wants_login = false;
  std::string realm, service;  // Where to get a token, if one is needed.
};
// Parses the last of the HTTP headers in `text`.
RegistryHeaders ParseRegistryHeaders(absl::string_view text);

// Returns the token in a token server's response, or an empty string.
std::string ParseRegistryToken(absl::string_view text);

// Returns true if a registries.conf may redirect or block `registry`.
bool ConfiguresRegistry(absl::string_view text, absl::string_view registry);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_MANIFEST_TEXT_H_
