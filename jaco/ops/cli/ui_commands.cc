#include "jaco/ops/cli/ui_commands.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/base/printable.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {
namespace {

struct UiOptions {
  std::string job;
  bool no_sign_in = false;
};

// Returns the address of the server that the client is connected to.
std::optional<std::string> UiAddress(jobs::cli::JobClient& client) {
  if (!client.session().client().remote_address().empty()) {
    // A request finds a server of the context that responds.
    if (!client.session().client().context_name().empty())
      client.session().Call({"GET", "/v1/health"});
    return client.session().client().remote_address();
  }
  const auto overview = client.Get("/v1/cluster/overview");
  if (!overview) return std::nullopt;
  std::string address = (*overview)["api_address"].Text();
  if (!address.empty()) return address;
  client.Fail(
      ErrorCode::kConfigMismatch,
      "this server does not report its address; upgrade it, or use --server");
  return std::nullopt;
}

// Returns the parameter that signs the browser in, or nothing. The link must
// also be printed when the cluster has no leader.
std::string UiSignInQuery(CliSession& session) {
  const auto outcome = session.Call({"POST", "/v1/acl/token/onetime", ""});
  if (outcome.error) {
    session.Tell(
        absl::StrCat("The web UI will ask for a token, because no sign-in link "
                     "is available: ",
                     Printable(outcome.error->message), "\n"));
    return "";
  }
  session.Tell(
      "This link signs in with your permissions. It works once, within 10 "
      "minutes.\n");
  const Json response = Json::Parse(outcome.body).value_or(Json());
  return "ott=" + response["OneTimeToken"]["OneTimeSecretID"].Text();
}

int PrintUiLink(jobs::cli::JobClient& client, const UiOptions& options) {
  std::string page;
  if (!options.job.empty()) {
    const auto job = client.FindJob(options.job);
    if (!job) return 1;
    const std::string path = jobs::cli::PathOf("jobs", (*job)["ID"].Text());
    page = absl::StrCat(absl::StripPrefix(path, "/v1/"), "@",
                        (*job)["Namespace"].Text());
  }
  CliSession& session = client.session();
  std::vector<std::string> query;
  if (const std::string& region = session.client().region(); !region.empty())
    query.push_back("region=" + net::PercentEncode(region));
  // The browser signs in at this server, which forwards its requests.
  session.SetRegion("");
  const auto address = UiAddress(client);
  if (!address) return 1;
  if (!options.no_sign_in) query.push_back(UiSignInQuery(session));
  std::erase(query, "");
  const std::string link =
      absl::StrCat("https://", *address, "/ui/", page, query.empty() ? "" : "?",
                   absl::StrJoin(query, "&"));
  session.Tell(
      "If the browser does not trust the server, import the CA that `jaco "
      "cluster browser-ca` prints.\n");
  return session.Say(Printable(link) + "\n");
}

}  // namespace

void AddUiCommands(CommandLine& line) {
  const auto options = std::make_shared<UiOptions>();
  jobs::cli::AddNamespaced(
      line, "ui", "Print a link that opens the web UI in a browser", "ui web",
      jobs::cli::WithOptions(options, PrintUiLink))
      .Option("job", &options->job, "Job or Compose stack to open")
      .Flag("--no-sign-in", &options->no_sign_in,
            "Print a link without a one-time token, which is safe to share");
}

}  // namespace jaco::cmd
