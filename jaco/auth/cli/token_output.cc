#include "jaco/auth/cli/token_output.h"

#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/printable.h"

namespace jaco::cmd {

namespace {

std::string Rfc3339(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d%ET%H:%M:%SZ", time, absl::UTCTimeZone());
}

std::string TimeOrNever(absl::Time time) {
  return time == absl::InfiniteFuture() ? "-" : Rfc3339(time);
}

// Returns the token's permissions, named as in the options of `jaco token
// issue`.
std::string PermissionsOf(const server::TokenInfo& token) {
  if (!token.node_pool.empty())
    return "agent,pool:" + Printable(token.node_pool);
  if (token.agent) return "agent";
  std::vector<std::string> words;
  if (token.allow_privileged) words.emplace_back("privileged");
  if (token.read_only) words.emplace_back("read-only");
  for (const std::string& role : token.roles) words.push_back(Printable(role));
  for (const std::string& policy : token.policies) {
    words.push_back("policy:" + Printable(policy));
  }
  return words.empty() ? "operator" : absl::StrJoin(words, ",");
}

std::string PermissionsAndReachOf(const server::TokenInfo& token) {
  return absl::StrCat(PermissionsOf(token), token.global ? ",global" : "",
                      token.suspended ? ",suspended" : "");
}

}  // namespace

std::string FormatIssuedToken(const server::IssueTokenResponse& response) {
  return absl::StrCat("Token for ", response.identity,
                      " (save this; not recoverable): ", response.token, "\n");
}

std::string FormatRevokedToken(absl::string_view identity) {
  return absl::StrCat("Revoked token for ", identity, "\n");
}

std::string FormatTokens(const server::ListTokensResponse& response) {
  // The expiry and permission columns appear only if some token needs them, so
  // that the table otherwise keeps the format that scripts expect.
  bool expire = false, differ = false;
  for (const server::TokenInfo& token : response.tokens) {
    expire = expire || token.expires_at != absl::InfiniteFuture();
    differ = differ || PermissionsAndReachOf(token) != "operator";
  }
  std::string out;
  const auto line = [&](absl::string_view identity, absl::string_view issued,
                        absl::string_view revoked, absl::string_view expires,
                        absl::string_view rights) {
    std::string row =
        absl::StrFormat("%-30s %-20s %-20s", identity, issued, revoked);
    if (expire) absl::StrAppendFormat(&row, " %-20s", expires);
    if (differ) absl::StrAppend(&row, " ", rights);
    absl::StrAppend(&out, absl::StripTrailingAsciiWhitespace(row), "\n");
  };
  line("IDENTITY", "ISSUED", "REVOKED", "EXPIRES", "RIGHTS");
  for (const server::TokenInfo& token : response.tokens) {
    line(token.identity, Rfc3339(token.issued_at),
         TimeOrNever(token.revoked_at), TimeOrNever(token.expires_at),
         PermissionsAndReachOf(token));
  }
  return out;
}

}  // namespace jaco::cmd
