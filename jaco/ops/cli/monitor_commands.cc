#include "jaco/ops/cli/monitor_commands.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/printable.h"
#include "jaco/cli/cli_follow.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/net/api/log_tail.h"

namespace jaco::cmd {
namespace {

struct MonitorOptions {
  std::string log_level = "info";
  uint64_t lines = 10;  // written before the command
};

std::string Target(const MonitorOptions& options, uint64_t after,
                   uint64_t limit) {
  return absl::StrCat("/v1/agent/monitor?log_level=", options.log_level,
                      "&after=", after, "&limit=", limit);
}

std::string FormatLogPage(const net::LogPage& page) {
  std::string text;
  for (const net::LogLine& line : page.lines) {
    absl::StrAppend(&text, Printable(line.text), "\n");
  }
  return text;
}

int Monitor(CliSession& session, const MonitorOptions& options) {
  Follower follower(&session);
  std::string run;
  uint64_t after = 0;
  uint64_t limit = options.lines;
  while (true) {
    const auto body = follower.Ask(Target(options, after, limit));
    if (!body) return 1;
    const auto page = net::DecodeLogPage(*body);
    if (!page.ok()) return session.Fail(page.status());
    limit = net::kLogLinesMax;
    if (!run.empty() && page->run != run) {
      WriteWhole(*session.world().err, "jacod was restarted\n");
      run = page->run;
      after = 1;
      continue;
    }
    run = page->run;
    if (page->lost > 0) {
      WriteWhole(*session.world().err,
                 absl::StrCat("gap: ", page->lost, " lines were lost\n"));
    }
    if (!WriteWhole(*session.world().out, FormatLogPage(*page))) return 1;
    after = page->next;
    if (!page->more) follower.Pause();
  }
}

}  // namespace

void AddMonitorCommands(CommandLine& line) {
  const auto options = std::make_shared<MonitorOptions>();
  line.Add(
          "monitor", "Stream the log of this server",
          "monitor --log-level warn",
          [options](CliSession& session) { return Monitor(session, *options); })
      .Choice("--log-level", &options->log_level,
              {"debug", "info", "warn", "error"},
              "Minimum log level: debug, info, warn or error")
      .Number("-n,--lines", &options->lines, 1, net::kLogLinesMax,
              "Maximum number of earlier lines to show");
}

}  // namespace jaco::cmd
