#include "jaco/ops/cli/bootstrap_commands.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/secret_input.h"
#include "jaco/ops/redis/bootstrap_json.h"

namespace jaco::cmd {
namespace {

using server::BootstrapAction;
using server::BootstrapState;
using server::BootstrapStatus;

constexpr absl::string_view kPath = "/v1/bootstrap";

struct Options {
  std::string name;  // of the cluster
  std::vector<std::string> nodes;
  std::string username;
  std::string password_file;
  std::string passphrase_file;
  std::string file;
  uint32_t max_retries = 0;
  uint32_t retry_time = 1;  // seconds
  bool no_wait = false;
};

std::string Shown(std::optional<absl::Time> time) {
  return time ? absl::FormatTime("%Y-%m-%d%ET%H:%M:%SZ", *time,
                                 absl::UTCTimeZone())
              : "-";
}

std::string FormatBootstrap(const BootstrapStatus& status) {
  std::string text =
      absl::StrCat("State:    ", server::BootstrapStateName(status.state),
                   "\nStarted:  ", Shown(status.started),
                   "\nEnded:    ", Shown(status.ended), "\n");
  if (status.state == BootstrapState::kError) {
    absl::StrAppend(&text, "Error:    ", status.error_code, ": ",
                    status.error_message, "\n");
  }
  return text;
}

absl::string_view Done(BootstrapAction action) {
  switch (action) {
    case BootstrapAction::kCreate:
      return "Cluster created.\n";
    case BootstrapAction::kJoin:
      return "Joined cluster.\n";
    case BootstrapAction::kRecover:
      return "Cluster restored.\n";
  }
  return "";
}

// What was begun goes on without us. The certificate of a server without a
// cluster is gone as soon as it has one, and with its process.
int Lost(CliSession& session, net::ApiError error) {
  if (error.code == ErrorCodeName(ErrorCode::kPeerUntrusted)) {
    error.message =
        absl::StrCat("the connection was lost, and ", session.client().name(),
                     " now presents a different certificate: either it has "
                     "joined a cluster or jacod was restarted. To find out "
                     "which, run `jaco bootstrap status` on its host, or `jaco "
                     "cluster status` with --ca-cert and a cluster token");
  }
  return session.Fail(error);
}

// Says every state once, until there is nothing to wait for.
int Follow(CliSession& session, BootstrapAction action) {
  std::optional<BootstrapState> said;
  while (true) {
    const auto outcome = session.Call({"GET", std::string(kPath)});
    // A member lets no stranger see.
    const bool refused =
        outcome.error &&
        outcome.error->code == ErrorCodeName(ErrorCode::kTokenInvalid);
    if (outcome.error && !refused) return Lost(session, *outcome.error);
    BootstrapStatus status{.state = BootstrapState::kCompleted};
    if (!refused) {
      const auto decoded = net::DecodeBootstrapReport(outcome.body);
      if (!decoded.ok()) return session.Fail(decoded.status());
      status = *decoded;
    }
    if (status.state == BootstrapState::kError) {
      return session.Fail({status.error_code, status.error_message});
    }
    if (status.state == BootstrapState::kCompleted) {
      return session.Say(Done(action));
    }
    if (status.state == BootstrapState::kIdle) {
      return session.Fail(MakeError(
          ErrorCode::kConflict,
          "jacod was restarted during the operation; run the command again"));
    }
    if (said != status.state) {
      said = status.state;
      *session.world().err << std::string(
                                  server::BootstrapStateName(status.state))
                           << "\n";
    }
    absl::SleepFor(session.world().retry_every);
  }
}

int Run(CliSession& session, const Options& options,
        const server::BootstrapRequest& request) {
  // A new member shows another certificate, to whoever connects anew.
  session.KeepConnection();
  const auto outcome = session.Call(
      {"POST",
       absl::StrCat(kPath, "/", server::BootstrapActionName(request.action)),
       net::EncodeBootstrapRequest(request)});
  if (outcome.error) return session.Fail(*outcome.error);
  return options.no_wait ? 0 : Follow(session, request.action);
}

int Create(CliSession& session, const Options& options) {
  auto password = NewSecret(
      kPassword, options.password_file,
      absl::StrCat("Password of ", options.username, ": "), session.world());
  if (!password.ok()) return session.Fail(password.status());
  return Run(session, options,
             {.action = BootstrapAction::kCreate,
              .cluster_name = options.name,
              .username = options.username,
              .password = *std::move(password)});
}

int Join(CliSession& session, const Options& options) {
  server::BootstrapRequest request{.action = BootstrapAction::kJoin,
                                   .nodes = options.nodes,
                                   .username = options.username,
                                   .retries_max = options.max_retries,
                                   .retry_time = Seconds(options.retry_time)};
  if (options.username.empty()) {
    request.join_token = session.world().join_token.value_or("");
    if (request.join_token.empty()) {
      return session.Fail(
          MakeError(ErrorCode::kValidationFailed,
                    "--username or JACO_JOIN_TOKEN env is required"));
    }
  } else {
    auto password = FindSecret(
        kPassword, options.password_file,
        absl::StrCat("Password of ", options.username, ": "), session.world());
    if (!password.ok()) return session.Fail(password.status());
    request.password = *std::move(password);
  }
  return Run(session, options, request);
}

int Recover(CliSession& session, const Options& options) {
  auto secret =
      FindSecret(kPassphrase, options.passphrase_file,
                 "Passphrase or key of the backup: ", session.world());
  if (!secret.ok()) return session.Fail(secret.status());
  std::error_code error;
  const auto path = std::filesystem::absolute(options.file, error);
  return Run(session, options,
             {.action = BootstrapAction::kRecover,
              .recovery_filename = error ? options.file : path.string(),
              .recovery_secret = *std::move(secret)});
}

int Status(CliSession& session) {
  return session.Show(session.Call({"GET", std::string(kPath)}),
                      net::DecodeBootstrapReport, FormatBootstrap);
}

constexpr char kPasswordHelp[] = "File with the password (or $JACO_PASSWORD)";
constexpr char kNoWaitHelp[] = "Return as soon as the operation has started";

void AddJoin(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  line.Add("bootstrap join", "Join a cluster with a user name and password",
           "bootstrap join 10.0.0.5 --username admin",
           [options](CliSession& session) { return Join(session, *options); })
      .Required("node", &options->nodes,
                "API addresses of members, as HOST[:PORT]")
      .Option("--username", &options->username,
              "Cluster user (if omitted, $JACO_JOIN_TOKEN is used)")
      .Option("--max-retries", &options->max_retries,
              "Number of times to retry all addresses")
      .Option("--retry-time", &options->retry_time, "Seconds between retries")
      .Option("--password-file", &options->password_file, kPasswordHelp)
      .Flag("--no-wait", &options->no_wait, kNoWaitHelp)
      .WithoutToken();
}

}  // namespace

void AddBootstrapCommands(CommandLine& line) {
  const auto options = std::make_shared<Options>();
  line.Group("bootstrap",
             "Create, join or restore a cluster, and show the progress");
  line.Add("bootstrap status",
           "Show the status of the last bootstrap operation",
           "bootstrap status", Status)
      .Output()
      .WithoutToken();
  line.Add("bootstrap create", "Create a cluster with its first user",
           "bootstrap create --name demo.example.net --username admin",
           [options](CliSession& session) { return Create(session, *options); })
      .Option("--name", &options->name,
              "Cluster name, in the form of a host name")
      .Required("--username", &options->username, "Name of the first user")
      .Option("--password-file", &options->password_file, kPasswordHelp)
      .Flag("--no-wait", &options->no_wait, kNoWaitHelp)
      .WithoutToken();
  AddJoin(line);
  line.Add(
          "bootstrap recover", "Restore a lost cluster from a backup",
          "bootstrap recover demo.backup --passphrase-file passphrase",
          [options](CliSession& session) { return Recover(session, *options); })
      .Required("file", &options->file,
                "Path of the backup on the server's host")
      .Option("--passphrase-file", &options->passphrase_file,
              "File with the passphrase or key of the backup (or "
              "$JACO_BACKUP_PASSPHRASE)")
      .Flag("--no-wait", &options->no_wait, kNoWaitHelp)
      .WithoutToken();
}

}  // namespace jaco::cmd
