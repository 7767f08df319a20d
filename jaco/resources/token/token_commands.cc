#include "jaco/resources/token/token_commands.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cmd/cli_output.h"
#include "jaco/cmd/cli_session.h"
#include "jaco/cmd/time_argument.h"
#include "jaco/net/sansio/api_json.h"
#include "jaco/net/sansio/query.h"
#include "jaco/resources/token/token_json.h"

namespace jaco::cmd {
namespace {

struct Options {
  std::string identity;
  bool allow_privileged = false;
  bool read_only = false;
  bool agent = false;
  std::string expires;
  std::vector<std::string> roles;
  std::vector<std::string> policies;
  std::string grace;
};

CliSession::Outcome Ask(CliSession& session,
                        const server::IssueTokenRequest& request) {
  return session.CallLeader(
      {"POST", "/v1/token", net::EncodeIssueTokenRequest(request)});
}

// The index at which the identity's token was changed last, if that one opens
// nothing any more; else 0.
uint64_t IndexOfOld(CliSession& session, const std::string& identity) {
  const auto outcome = session.CallLeader({"GET", "/v1/tokens"});
  if (outcome.error) return 0;
  const auto list = net::DecodeListTokensResponse(outcome.body);
  if (!list.ok()) return 0;
  for (const server::TokenInfo& token : list->tokens) {
    const absl::Time end = std::min(token.revoked_at, token.expires_at);
    if (token.identity == identity && end <= absl::Now()) {
      return token.modify_index;
    }
  }
  return 0;
}

int Issue(CliSession& session, const Options& options) {
  server::IssueTokenRequest request{
      .identity = options.identity,
      .allow_privileged = options.allow_privileged,
      .read_only = options.read_only,
      .agent = options.agent,
      .roles = options.roles,
      .policies = options.policies};
  if (!options.expires.empty()) {
    const auto end = ParseEnd(options.expires, absl::Now());
    if (!end.ok()) return session.Fail(end.status());
    request.expires_at = *end;
  }
  session.IfLost(absl::StrCat("the new token of ", options.identity,
                              " is lost: `jaco token revoke ", options.identity,
                              "`, then issue it again"));
  auto outcome = Ask(session, request);
  if (outcome.error &&
      outcome.error->code == ErrorCodeName(ErrorCode::kTokenExists)) {
    request.replaces = IndexOfOld(session, options.identity);
    if (request.replaces != 0) outcome = Ask(session, request);
  }
  return session.Show(outcome, net::DecodeIssueTokenResponse,
                      FormatIssuedToken);
}

int Rotate(CliSession& session, const Options& options) {
  server::RotateTokenRequest request;
  if (!options.grace.empty() &&
      !absl::ParseDuration(TimeForServer(options.grace), &request.grace)) {
    return session.Fail(MakeError(ErrorCode::kValidationFailed,
                                  "--grace takes a duration, as 1h or 7d"));
  }
  if (!options.expires.empty()) {
    const auto end = ParseEnd(options.expires, absl::Now());
    if (!end.ok()) return session.Fail(end.status());
    request.expires_at = *end;
  }
  session.IfLost(absl::StrCat("the new token of ", options.identity,
                              " is lost: rotate it again"));
  return session.Show(
      session.CallLeader(
          {"POST",
           absl::StrCat("/v1/token/", net::PercentEncode(options.identity),
                        "/rotate"),
           net::EncodeRotateTokenRequest(request)}),
      net::DecodeIssueTokenResponse, FormatIssuedToken);
}

int List(CliSession& session) {
  return session.Show(session.CallLeader({"GET", "/v1/tokens"}),
                      net::DecodeListTokensResponse, FormatTokens);
}

int Revoke(CliSession& session, const Options& options) {
  const auto outcome = session.CallLeader(
      {"DELETE",
       absl::StrCat("/v1/token/", net::PercentEncode(options.identity))});
  if (outcome.error) return session.Fail(*outcome.error);
  return session.Say(FormatRevokedToken(options.identity));
}

}  // namespace

void AddTokenCommands(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  line.Group("token", "Manage operator tokens");
  line.Add("token issue", "Issue a token, shown once", "token issue --name ci",
           [options](CliSession& session) { return Issue(session, *options); })
      .Required("--name", &options->identity, "Identity of the new token")
      .Flag("--allow-privileged", &options->allow_privileged,
            "The token may rotate the authority, take and restore "
            "backups, and issue tokens like it")
      .Flag("--read-only", &options->read_only, "The token may change nothing")
      .Flag("--agent", &options->agent,
            "The token lets agents join, and is good for nothing else")
      .List("--role", &options->roles,
            "The token may do this and no more: read-only, metrics, jobs, "
            "variables, keys:ROLE, agent, operator, privileged")
      .List("--policy", &options->policies,
            "The token may do what this policy of Nomad's API allows")
      .Option("--expires", &options->expires,
              "The end of the token: after 30d or 12h, or at 2027-01-02")
      .Output();
  line.Add("token rotate", "Give a token a new secret, shown once",
           "token rotate ci --grace 1h",
           [options](CliSession& session) { return Rotate(session, *options); })
      .Required("identity", &options->identity, "Identity of the token")
      .Option(
          "--grace", &options->grace,
          "The former secret stays good for so long, as 1h; else it ends now")
      .Option("--expires", &options->expires,
              "The new end; else the token lives as long again as it was to")
      .Output();
  line.Add("token list", "List tokens, never secrets", "token list -o json",
           List)
      .Output();
  line.Add("token revoke", "Revoke a token", "token revoke ci",
           [options](CliSession& session) { return Revoke(session, *options); })
      .Required("identity", &options->identity, "Identity of the token");
}

}  // namespace jaco::cmd
