#include "jaco/cluster/cli/autopilot_commands.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/go_duration.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/cli_operator_output.h"
#include "jaco/cluster/http/operator_json.h"

namespace jaco::cmd {
namespace {

constexpr absl::string_view kAutopilot = "/v1/operator/autopilot/configuration";

// The exit code of `health` for an unhealthy cluster.
constexpr int kUnhealthy = 1;

// The options of set-config. An omitted setting keeps its value.
struct SettingOptions {
  std::optional<bool> cleanup_dead_servers;
  std::optional<std::string> last_contact_threshold;
  std::optional<uint64_t> max_trailing_logs;
  std::optional<std::string> server_stabilization_time;
  std::optional<uint64_t> min_quorum;
};

int GetAutopilot(CliSession& session, bool stale) {
  const std::string target = absl::StrCat(kAutopilot, stale ? "?stale" : "");
  return session.Show(session.CallLeader({"GET", target}), net::DecodeAutopilot,
                      FormatAutopilot);
}

// Applies `options` to `settings`. Returns validation_failed for an invalid
// duration.
absl::Status Merge(const SettingOptions& options,
                   server::AutopilotSettings* settings) {
  const auto duration = [](const std::optional<std::string>& text,
                           absl::Duration* to) {
    if (!text) return absl::OkStatus();
    const auto parsed = ParseGoDuration(*text);
    if (parsed.ok()) *to = *parsed;
    return parsed.status();
  };
  settings->cleanup_dead_servers =
      options.cleanup_dead_servers.value_or(settings->cleanup_dead_servers);
  settings->max_trailing_logs =
      options.max_trailing_logs.value_or(settings->max_trailing_logs);
  settings->min_quorum = options.min_quorum.value_or(settings->min_quorum);
  absl::Status status = duration(options.last_contact_threshold,
                                 &settings->last_contact_threshold);
  status.Update(duration(options.server_stabilization_time,
                         &settings->server_stabilization_time));
  return status;
}

// Reads the settings, merges the options, and writes the result with
// check-and-set.
int SetAutopilot(CliSession& session, const SettingOptions& options) {
  auto outcome = session.CallLeader({"GET", std::string(kAutopilot)});
  if (outcome.error) return session.Fail(*outcome.error);
  auto settings = net::DecodeAutopilot(outcome.body);
  if (!settings.ok()) return session.Fail(settings.status());
  if (const absl::Status merged = Merge(options, &*settings); !merged.ok()) {
    return session.Fail(merged);
  }
  outcome = session.CallLeader(
      {"PUT", absl::StrCat(kAutopilot, "?cas=", settings->modify_index),
       net::EncodeAutopilot(*settings)});
  if (outcome.error) return session.Fail(*outcome.error);
  if (outcome.body == "true") {
    return session.Say("Configuration updated!\n");
  }
  return session.Fail({"conflict",
                       "Configuration could not be atomically updated, please "
                       "try again"});
}

// Reports the health in the exit code too, because monitoring scripts rely on
// it.
int Health(CliSession& session) {
  const auto outcome =
      session.CallLeader({"GET", "/v1/operator/autopilot/health"});
  const int code =
      session.Show(outcome, net::DecodeAutopilotHealth, FormatHealth);
  if (code != 0) return code;
  return net::DecodeAutopilotHealth(outcome.body)->healthy ? 0 : kUnhealthy;
}

}  // namespace

void AddAutopilotCommands(CommandLine& line) {
  const auto stale = std::make_shared<bool>(false);
  const auto options = std::make_shared<SettingOptions>();
  line.Group("operator", "Manage Raft, autopilot and snapshots");
  line.Group(
      "operator autopilot",
      "Manage autopilot, which checks server health and promotes voters");
  line.Add("operator autopilot get-config", "Show the autopilot settings",
           "operator autopilot get-config",
           [stale](CliSession& session) {
             return GetAutopilot(session, *stale);
           })
      .Output()
      .Flag("--stale", stale.get(),
            "Read this server's local state, which may be stale; works without "
            "a leader");
  line.Add("operator autopilot set-config",
           "Change autopilot settings; omitted settings keep their values",
           "operator autopilot set-config --cleanup-dead-servers=false",
           [options](CliSession& session) {
             return SetAutopilot(session, *options);
           })
      .Option("--cleanup-dead-servers", &options->cleanup_dead_servers,
              "Remove dead servers automatically: true or false")
      .Option("--last-contact-threshold", &options->last_contact_threshold,
              "Maximum time without leader contact for a healthy server, such "
              "as 200ms")
      .Option("--max-trailing-logs", &options->max_trailing_logs,
              "Maximum number of log entries that a healthy server may lag")
      .Option("--server-stabilization-time",
              &options->server_stabilization_time,
              "Time that a server must be healthy before it becomes a voter, "
              "such as 10s")
      .Option("--min-quorum", &options->min_quorum,
              "Minimum number of voters that dead server cleanup must leave");
  line.Add("operator autopilot health",
           "Show server health; exits with 1 if the cluster is not healthy",
           "operator autopilot health", Health)
      .Output();
}

}  // namespace jaco::cmd
