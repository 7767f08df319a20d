#include "jaco/auth/cli/token_commands.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/auth/cli/acl_commands.h"
#include "jaco/auth/cli/token_output.h"
#include "jaco/auth/token/token_json.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/base/error.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/io/time_argument.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {
namespace {

struct Options {
  std::string identity;
  bool allow_privileged = false;
  bool read_only = false;
  bool agent = false;
  bool global = false;
  bool allow_missing = false;
  std::string expires;
  std::vector<std::string> roles;
  std::vector<std::string> policies;
  std::string grace;
  std::string node_pool;
};

CliSession::Outcome Ask(CliSession& session,
                        const server::IssueTokenRequest& request) {
  return session.CallLeader(
      {"POST", "/v1/token", net::EncodeIssueTokenRequest(request)});
}

// Returns the modify index of the identity's token if that token is revoked or
// expired, and otherwise 0.
uint64_t IndexOfOld(CliSession& session, const Options& options) {
  const auto outcome = session.CallLeader(
      {"GET", options.global ? "/v1/tokens?authoritative" : "/v1/tokens"});
  if (outcome.error) return 0;
  const auto list = net::DecodeListTokensResponse(outcome.body);
  if (!list.ok()) return 0;
  for (const server::TokenInfo& token : list->tokens) {
    const absl::Time end = std::min(token.revoked_at, token.expires_at);
    if (token.identity == options.identity && end <= absl::Now()) {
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
      .policies = options.policies,
      .node_pool = options.node_pool,
      .global = options.global};
  if (!options.expires.empty()) {
    const auto end = ParseExpiryTime(options.expires, absl::Now());
    if (!end.ok()) return session.Fail(end.status());
    request.expires_at = *end;
  }
  if (!options.allow_missing) {
    const absl::Status known =
        CheckTokenNames(session, options.policies, options.roles);
    if (!known.ok()) return Fail(session, known);
  }
  session.IfLost(absl::StrCat("the new token of ", options.identity,
                              " is lost: `jaco token revoke ", options.identity,
                              "`, then issue it again"));
  auto outcome = Ask(session, request);
  if (outcome.error &&
      outcome.error->code == ErrorCodeName(ErrorCode::kTokenExists)) {
    request.replaces = IndexOfOld(session, options);
    if (request.replaces != 0) outcome = Ask(session, request);
  }
  return session.Show(outcome, net::DecodeIssueTokenResponse,
                      FormatIssuedToken);
}

int Rotate(CliSession& session, const Options& options) {
  server::RotateTokenRequest request;
  if (!options.grace.empty() &&
      !absl::ParseDuration(TimeForServer(options.grace), &request.grace)) {
    return session.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  "--grace takes a duration, such as 1h or 7d"));
  }
  if (!options.expires.empty()) {
    const auto end = ParseExpiryTime(options.expires, absl::Now());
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
            "Allow the token to rotate the CA, take and restore backups, and "
            "issue privileged tokens")
      .Flag("--read-only", &options->read_only, "Allow only reads")
      .Flag("--global", &options->global,
            "Make the token valid in every region that follows the "
            "authoritative region")
      .Flag("--agent", &options->agent,
            "Allow only agents to join with the token")
      .Option("--node-pool", &options->node_pool,
              "With --agent, admit nodes only to this pool, and keep them from "
              "the ingress and from other nodes' allocations")
      .List("--role", &options->roles,
            "Limit the token to these roles: read-only, metrics, jobs, "
            "raw-exec, exec, node-exec, files, variables, keys:ROLE, acl:ROLE, "
            "agent, operator, privileged")
      .List("--policy", &options->policies,
            "Attach this policy to the token (see `jaco acl policy`)")
      .Flag("--allow-missing", &options->allow_missing,
            "Accept policies and key roles that do not exist yet")
      .Option("--expires", &options->expires,
              "Expire the token after a duration, such as 30d or 12h, or on a "
              "date, such as 2027-01-02")
      .Output();
  line.Add("token rotate", "Give a token a new secret, shown once",
           "token rotate ci --grace 1h",
           [options](CliSession& session) { return Rotate(session, *options); })
      .Required("identity", &options->identity, "Identity of the token")
      .Option("--grace", &options->grace,
              "Keep the old secret valid for this long, such as 1h (default: "
              "it expires immediately)")
      .Option("--expires", &options->expires,
              "Set a new expiry (default: the token's previous lifetime, "
              "counted from now)")
      .Output();
  line.Add("token list", "List tokens, without their secrets",
           "token list -o json", List)
      .Output();
  line.Add("token revoke", "Revoke a token", "token revoke ci",
           [options](CliSession& session) { return Revoke(session, *options); })
      .Required("identity", &options->identity, "Identity of the token");
}

}  // namespace jaco::cmd
