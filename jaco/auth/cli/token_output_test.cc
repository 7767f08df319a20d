#include "jaco/auth/cli/token_output.h"

#include "gtest/gtest.h"
#include "jaco/auth/token/tokens.h"

namespace jaco::cmd {

namespace {

TEST(TokenOutputTest, Tokens) {
  EXPECT_EQ(FormatIssuedToken({"ci", "ff00", absl::UnixEpoch(), 1}),
            "Token for ci (save this; not recoverable): ff00\n");
  EXPECT_EQ(FormatRevokedToken("ci"), "Revoked token for ci\n");
  server::ListTokensResponse response;
  response.tokens = {
      {"bootstrap", absl::FromUnixMillis(999), absl::InfiniteFuture()},
      {"ci", absl::UnixEpoch(), absl::FromUnixSeconds(86'400)}};
  EXPECT_EQ(FormatTokens(response),
            "IDENTITY                       ISSUED               REVOKED\n"
            "bootstrap                      1970-01-01T00:00:00Z -\n"
            "ci                             1970-01-01T00:00:00Z "
            "1970-01-02T00:00:00Z\n");
  response.tokens[0].expires_at = absl::FromUnixSeconds(3600);
  EXPECT_EQ(
      FormatTokens(response),
      "IDENTITY                       ISSUED               REVOKED        "
      "      EXPIRES\n"
      "bootstrap                      1970-01-01T00:00:00Z -              "
      "      1970-01-01T01:00:00Z\n"
      "ci                             1970-01-01T00:00:00Z "
      "1970-01-02T00:00:00Z -\n");
  response.tokens[0].expires_at = absl::InfiniteFuture();
  response.tokens[0].allow_privileged = true;
  response.tokens[1].read_only = true;
  EXPECT_EQ(FormatTokens(response),
            "IDENTITY                       ISSUED               REVOKED"
            "              RIGHTS\n"
            "bootstrap                      1970-01-01T00:00:00Z -"
            "                    privileged\n"
            "ci                             1970-01-01T00:00:00Z "
            "1970-01-02T00:00:00Z read-only\n");
}

}  // namespace

}  // namespace jaco::cmd
