// The output of `jaco token`. Scripts parse it, so it must stay as documented.

#ifndef JACO_AUTH_CLI_TOKEN_OUTPUT_H_
#define JACO_AUTH_CLI_TOKEN_OUTPUT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/auth/token/tokens.h"

namespace jaco::cmd {

std::string FormatIssuedToken(const server::IssueTokenResponse& response);
std::string FormatRevokedToken(absl::string_view identity);
std::string FormatTokens(const server::ListTokensResponse& response);

}  // namespace jaco::cmd

#endif  // JACO_AUTH_CLI_TOKEN_OUTPUT_H_
