#include "jaco/regions/cli/region_commands.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/time_argument.h"
#include "jaco/cli/secret_input.h"
#include "jaco/net/api/query.h"
#include "jaco/regions/cli/sync_command.h"

namespace jaco::regions::cli {
namespace {

using cmd::CliSession;
using cmd::Json;
using cmd::Line;

constexpr cmd::SecretKind kRegionToken = {"region token", "--file",
                                          "JACO_REGION_TOKEN", false};

Json BodyOf(const CliSession::Outcome& outcome) {
  return Json::Parse(outcome.body).value_or(Json());
}

// Prints `text` as the result of a call, or else its error or its JSON.
int Report(CliSession& session, const CliSession::Outcome& outcome,
           const std::string& text) {
  if (outcome.error) return session.Fail(*outcome.error);
  return session.output() == "table" ? session.Say(text)
                                     : session.PrintBody(outcome.body);
}

std::string MembershipNote(const Json& federation) {
  const std::string membership = federation["membership"].Text();
  if (federation["region"].Text().empty())
    return "This cluster is not a region: it has no `region` setting.\n";
  if (membership == "left")
    return "\nThis region has left its federation, or was removed from it.\n";
  if (membership != "restored") return "";
  return "\nThis region was restored from a backup, and must join again. First "
         "run `jaco region remove` for it in another region.\n";
}

std::string FormatRegions(const Json& federation, absl::Time now) {
  cmd::Rows rows = {{"NAME", "STATUS", "SERVERS", "LEADER", "AUTHORITY",
                     "LAST CONTACT", "ADDRESSES"}};
  std::string problems;
  for (const Json& region : federation["regions"].Items()) {
    const std::string status = region["status"].Text();
    const bool is_current = status == "local" || status == "alive";
    rows.push_back({region["name"].Text(), status,
                    is_current ? absl::StrCat(region["servers"].Number()) : "",
                    is_current ? region["leader"].Text() : "",
                    region["authoritative_region"].Text(),
                    cmd::Ago(region["last_contact"], now),
                    cmd::Joined(region["addresses"], ",")});
    if (status == "unreachable") {
      problems += Line("Region ", region["name"].Text(),
                       " did not respond: ", region["error"].Text());
    }
  }
  return absl::StrCat(rows.size() > 1 ? cmd::Columns(rows) : "",
                      problems.empty() ? "" : "\n", problems,
                      MembershipNote(federation));
}

int ListRegions(CliSession& session) {
  const auto outcome = session.Call({"GET", "/v1/federation", ""});
  return Report(session, outcome, FormatRegions(BodyOf(outcome), absl::Now()));
}

int PrintRegionToken(CliSession& session, const std::string& expires) {
  const absl::Time now = absl::Now();
  const auto expiry = cmd::ParseExpiryTime(expires, now);
  if (!expiry.ok()) return session.Fail(expiry.status());
  const auto outcome = session.CallLeader(
      {"POST", "/v1/federation/token",
       absl::StrCat(R"({"ttl_seconds":)", absl::ToInt64Seconds(*expiry - now),
                    "}")});
  if (!outcome.error && session.output() == "table") {
    session.Tell(
        "Give this token to `jaco region join` in the other region. It works "
        "once.\n");
  }
  return Report(session, outcome, Line(BodyOf(outcome)["token"].Text()));
}

struct JoinOptions {
  std::string file;
  std::string address;
};

int JoinRegion(CliSession& session, const JoinOptions& options) {
  const auto token = cmd::FindSecret(kRegionToken, options.file,
                                     "Region token: ", session.world());
  if (!token.ok()) return session.Fail(token.status());
  const auto outcome = session.CallLeader(
      {"POST", "/v1/federation/join",
       absl::StrCat(R"({"token":)", cmd::JsonString(*token), R"(,"address":)",
                    cmd::JsonString(options.address), "}"),
       2 * CliSession::kTimeout});
  return Report(session, outcome,
                Line("Joined the federation of region ",
                     BodyOf(outcome)["joined"].Text(), "."));
}

int RemoveMember(CliSession& session, const std::string& name) {
  return Report(
      session,
      session.CallLeader(
          {"DELETE", "/v1/federation/region/" + net::PercentEncode(name), ""}),
      Line("Removed region ", name,
           ". It keeps running, and needs a new token to join again."));
}

int LeaveRegions(CliSession& session) {
  return Report(session,
                session.CallLeader({"POST", "/v1/federation/leave", ""}),
                "This region belongs to no federation now.\n");
}

}  // namespace

void AddRegionCommands(cmd::CommandLine& line) {
  line.Group("region", "Federate clusters as regions");
  line.Add("region list", "List the regions, and those that do not respond",
           "region list", ListRegions)
      .Output();
  auto expires = std::make_shared<std::string>("1h");
  line.Add("region token", "Issue a token with which one region may join",
           "region token >region.token",
           [expires](CliSession& session) {
             return PrintRegionToken(session, *expires);
           })
      .Option("--expires", expires.get(),
              "Lifetime of the token, at most 7d (default 1h)")
      .Output();
  auto join = std::make_shared<JoinOptions>();
  line.Add("region join",
           "Join the federation of the region that issued a token",
           "region join --file region.token",
           [join](CliSession& session) { return JoinRegion(session, *join); })
      .Option(
          "--file", &join->file,
          "File with the token (or $JACO_REGION_TOKEN); - is standard input")
      .Option("--address", &join->address,
              "API address of the other region, if those in the token cannot "
              "be reached from here");
  auto name = std::make_shared<std::string>();
  line.Add("region remove", "Remove another region, and withdraw its trust",
           "region remove west",
           [name](CliSession& session) { return RemoveMember(session, *name); })
      .Required("name", name.get(), "Name or key of the region");
  line.Add("region leave", "Take this region out of its federation",
           "region leave", LeaveRegions);
  AddSyncCommand(line);
}

}  // namespace jaco::regions::cli
