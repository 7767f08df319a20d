#include "jaco/cmd/repair/raft_commands.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/cli_operator_output.h"
#include "jaco/cluster/cli/peer_commands.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/cmd/repair/offline_raft.h"

namespace jaco::cmd {
namespace {

int ListPeers(CliSession& session, bool stale) {
  const std::string target =
      absl::StrCat("/v1/operator/raft/configuration", stale ? "?stale" : "");
  return session.Show(session.CallLeader({"GET", target}),
                      net::DecodeRaftConfiguration, FormatPeers);
}

int RunOffline(CliSession& session, OfflineRaftOptions options) {
  if (!session.client().is_local()) {
    const bool is_region = session.client().remote_address().empty();
    return session.Fail(MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("this command reads the files of the local server, but ",
                     is_region ? "--region" : "--server",
                     " names another one: use --data-dir")));
  }
  if (options.data_dir.empty()) options.data_dir = session.world().data_dir;
  options.output = session.output();
  return RunOfflineRaft(options, session.world());
}

Command AddOffline(CommandLine& line, const std::string& name,
                   const std::string& help, OfflineRaftOptions* options,
                   RunCommand run) {
  const std::string command = absl::StrCat("operator raft ", name);
  return line
      .Add(command,
           absl::StrCat(help, ", read from the files of a stopped server"),
           command, std::move(run))
      .Option("--data-dir", &options->data_dir,
              "Data directory of the server ($JACO_DATA_DIR)")
      .Output()
      .ThisHost();
}

void AddOfflineCommands(CommandLine& line) {
  using What = OfflineRaftOptions::What;
  const auto add = [&line](const std::string& name, const std::string& help,
                           What what) {
    const auto options = std::make_shared<OfflineRaftOptions>();
    options->what = what;
    Command command = AddOffline(line, name, help, options.get(),
                                 [options](CliSession& session) {
                                   return RunOffline(session, *options);
                                 });
    if (what == What::kInfo) {
      command.Option(
          "file", &options->outputs,
          "Files with the -o json output of each surviving server after a loss "
          "of quorum; compares them and prints a recovery plan and peers.json "
          "(with -o json, only peers.json)");
    }
    if (what != What::kLogs) return;
    command.Option("--from", &options->from, "First index")
        .Option("--to", &options->to, "Last index");
  };
  add("info", "Show the term, members, snapshots and log segments",
      What::kInfo);
  add("logs", "Show the Raft log entries", What::kLogs);
  add("state", "Show the replicated state", What::kState);
}

}  // namespace

void AddRaftCommands(CommandLine& line) {
  const auto stale = std::make_shared<bool>(false);
  line.Group("operator", "Inspect and maintain the cluster");
  line.Group("operator raft", "Inspect and manage Raft");
  line.Add("operator raft list-peers",
           "List the Raft peers, and show the leader and the voters",
           "operator raft list-peers",
           [stale](CliSession& session) { return ListPeers(session, *stale); })
      .Output()
      .Flag("--stale", stale.get(),
            "Read from this server only, even if there is no leader");
  AddPeerCommands(line);
  AddOfflineCommands(line);
}

}  // namespace jaco::cmd
