#ifndef JACO_AGENT_VOLUMES_ARTIFACT_HTTP_URL_H_
#define JACO_AGENT_VOLUMES_ARTIFACT_HTTP_URL_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

struct HttpUrl {
  bool tls = false;
  std::string credentials;  // USER:PASSWORD, decoded, or empty.
  std::string host;         // In lower case, without brackets.
  uint16_t port = 0;
  std::string path;   // Encoded. Begins with a slash.
  std::string query;  // Encoded, without the question mark.

  // Returns the scheme, the host, and the port unless it is the default.
  std::string Origin() const;
  // Returns the URL without its credentials.
  std::string Text() const;
};

// Parses an http:// or https:// URL. Refuses any spelling in which curl or git
// could find a different host. The error does not quote the URL, which may
// contain secrets.
absl::StatusOr<HttpUrl> ParseHttpUrl(absl::string_view text);

// Returns true if the numeric `address` is link-local or is otherwise used for
// a cloud's metadata service, which hands out the node's credentials.
bool IsMetadataAddress(absl::string_view address);

}  // namespace jaco::agent

#endif  // JACO_AGENT_VOLUMES_ARTIFACT_HTTP_URL_H_
