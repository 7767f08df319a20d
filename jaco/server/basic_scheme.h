// Distinguishes Basic credentials (user name and password) from tokens.

#ifndef JACO_SERVER_BASIC_SCHEME_H_
#define JACO_SERVER_BASIC_SCHEME_H_

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace jaco::server {

// A user's credentials start with this case-insensitive prefix (RFC 7617). All
// other credentials are tokens.
inline constexpr absl::string_view kBasicScheme = "basic ";
inline bool IsBasic(absl::string_view credentials) {
  return absl::StartsWithIgnoreCase(credentials, kBasicScheme);
}

}  // namespace jaco::server

#endif  // JACO_SERVER_BASIC_SCHEME_H_
