// The daemon.

#include <sys/resource.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/worker_main.h"
#include "jaco/agent/supervisor/supervisor.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/server_options.h"
#include "jaco/base/error.h"
#include "jaco/base/version.h"
#include "jaco/cli/cli_arguments.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/command_parser.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/config/settings_text.h"
#include "jaco/cmd/daemon/agent_program.h"
#include "jaco/cmd/daemon/daemon.h"
#include "jaco/cmd/daemon/etcd_files.h"
#include "jaco/cmd/daemon/ops/browser_tls.h"
#include "jaco/cmd/daemon/ops/scheduled_backups.h"
#include "jaco/cmd/daemon/running_settings.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/net/unix_socket.h"
#include "jaco/server/crypto/crypto_library.h"

namespace jaco::cmd {
namespace {

std::optional<std::string> Environment(const char* name) {
  const char* value = std::getenv(name);
  if (value == nullptr || value[0] == '\0') return std::nullopt;
  return value;
}

int Fail(const absl::Status& status) {
  std::cerr << FormatError(ErrorCodeName(CodeOf(status)), status.message());
  return 1;
}

// Reads what the settings name, too, and changes nothing.
absl::Status CheckFiles(const Config& config) {
  const absl::Status socket =
      net::CheckUnixSocket(config.unix_socket, config.socket_group);
  if (!socket.ok()) return socket;
  env::PosixFileSystem files;
  const auto key = ReadBootstrapKey(config, files);
  if (!key.ok()) return key.status();
  const absl::Status etcd = CheckEtcdFiles(config.etcd);
  if (!etcd.ok()) return etcd;
  const absl::Status agent = CheckAgentFiles(config);
  if (!agent.ok()) return agent;
  const absl::Status browser = CheckBrowserFiles(config);
  if (!browser.ok()) return browser;
  const absl::Status backups = CheckBackupFiles(config);
  if (!backups.ok()) return backups;
  return ServerOptionsOf(config, 0, files, LocalHost()).status();
}

// systemd shows a credential to the service alone, and not even to what it runs
// to reload that. There a key that jacod has read long ago cannot be looked at.
void LeaveOutHidden(std::string* key_file) {
  constexpr absl::string_view kCredentials = "/run/credentials/";
  if (!absl::StartsWith(*key_file, kCredentials) ||
      access(key_file->c_str(), R_OK) == 0) {
    return;
  }
  std::cout << "Not checked: " << *key_file
            << ", which only the service can read.\n";
  key_file->clear();
}

int Check(Config config, bool agent) {
  for (const std::string& warning : config.warnings) {
    std::cerr << "Warning: " << warning << "\n";
  }
  LeaveOutHidden(&config.seal_key_file);
  LeaveOutHidden(&config.bootstrap_key_file);
  LeaveOutHidden(&config.backups.passphrase_file);
  LeaveOutHidden(&config.ui_key_file);
  LeaveOutHidden(&config.etcd.key_file);
  if (config.etcd.key_file.empty()) config.etcd.cert_file.clear();
  const absl::Status status =
      agent ? CheckAgentFiles(config) : CheckFiles(config);
  if (!status.ok()) return Fail(status);
  std::cout << "The settings of " << config.node_name << " are valid.\n";
  return 0;
}

// jacod.service restarts the agent unless this returns 0.
int CheckRunningAgent(const Config& config) {
  const auto drift = DriftOfAgent(config);
  if (!drift) {
    std::cout << "No agent with known settings is running.\n";
    return 1;
  }
  if (drift->changed.empty()) {
    std::cout << "The agent runs with the current settings.\n";
    return 0;
  }
  std::cout << "These settings have changed since the agent started: "
            << absl::StrJoin(drift->changed, ", ") << "\n";
  return 1;
}

int Explain(ConfigFlags flags) {
  std::string explanation;
  flags.explanation = &explanation;
  const auto config = LoadConfig(flags, Environment, LocalHost());
  std::cout << explanation << std::flush;
  if (!config.ok()) return Fail(config.status());
  std::cout << "The configuration is valid. This host was not checked.\n";
  return 0;
}

// Returns true for a command line such as `agent -config /etc/nomad.d`.
bool IsNomadCommand(int argc, char** argv) {
  const absl::string_view first = argc > 1 ? argv[1] : "";
  return first == "agent" || absl::StartsWith(first, "-config");
}

// jacod.service waits for a server, and lacks the privileges of an agent.
absl::Status CheckNotServerUnit(const Config& config) {
  if (!config.agent_only || !Environment("NOTIFY_SOCKET"))
    return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   "the configuration enables no server: disable this systemd "
                   "unit, and run the client with jaco-agent.service");
}

// Most shells allow 1,024 open files, for programs that cannot cope with more.
// Each client takes one.
void AllowAllFiles() {
  rlimit files = {};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

int Run(int argc, char** argv) {
  ConfigFlags flags;
  bool check = false;
  bool check_agent = false;
  bool agent = false;
  bool explain = false;
  std::vector<std::string> paths;
  CommandParser program("The jaco cluster daemon.", "jacod");
  program.SetVersion(std::string(kVersion));
  program
      .Add("--config", &paths,
           "Configuration file, or Nomad's agent files or their directory; may "
           "be repeated ($JACO_CONFIG, /etc/jaco/jacod.yaml)")
      .OneWord();
  for (const Setting& setting : Settings()) {
    if (setting.flag.empty()) continue;
    program.AddFunction(
        std::string(setting.flag),
        [&flags, &setting](const std::string& value) {
          flags.settings[std::string(setting.key)] = value;
        },
        FlagHelp(setting));
  }
  program.AddFlag(
      "--dev", &flags.dev,
      "Run a temporary single-server cluster on loopback, for development");
  program.AddFlag(
      "--agent", &agent,
      "Run only the agent, which runs tasks on this node, without a server");
  program.AddFlag(
      "--check", &check,
      "Validate the configuration and the key files that it names, then exit");
  program.AddFlag("--check-agent", &check_agent,
                  "Exit with 0 if this host's agent runs with the settings "
                  "that its files have now, and otherwise with 1");
  program.AddFlag("--explain", &explain,
                  "Validate only the configuration, print how each key of "
                  "Nomad's agent files is treated, then exit");
  program.SetFooter(
      "Examples:\n  jacod --config jacod.yaml\n  jacod --config /etc/nomad.d "
      "--explain\n  jacod --check\n  jacod "
      "--dev\n  jacod --agent");
  if (IsNomadCommand(argc, argv)) {
    std::cerr << FormatUsageError(
        "instead of `nomad agent -config PATH`, run `jacod --config PATH`, and "
        "move Nomad's other flags into the files");
    return 1;
  }
  if (const absl::Status valid = CheckValues({argv + 1, argv + argc});
      !valid.ok()) {
    std::cerr << FormatUsageError(valid.message());
    return 1;
  }
  const auto answer = program.Parse(argc, argv);
  if (!answer.ok()) {
    std::cerr << FormatUsageError(answer.status().message());
    return 1;
  }
  if (!answer->empty()) {
    std::cout << *answer;
    return 0;
  }
  if (agent && flags.dev) {
    std::cerr << FormatUsageError("--dev has its own agent: leave out --agent");
    return 1;
  }
  if (!paths.empty()) {
    flags.config = paths.front();
    flags.more_configs.assign(paths.begin() + 1, paths.end());
  }
  if (explain) return Explain(flags);
  if (paths.empty()) {
    paths = {
        Environment("JACO_CONFIG").value_or(std::string(kDefaultConfigPath))};
  }
  // If the files change in between, the record errs towards a restart.
  const std::string record =
      flags.dev ? "" : RecordSettings(paths, LocalHost());
  auto config = LoadConfig(flags, Environment, LocalHost());
  absl::Status status = config.status();
  if (status.ok() && check_agent) return CheckRunningAgent(*config);
  if (status.ok() && flags.dev) status = CheckDev(*config);
  if (status.ok()) status = server::PrepareCryptoLibrary();
  if (status.ok() && !agent) status = CheckNotServerUnit(*config);
  if (!status.ok()) return Fail(status);
  agent = agent || config->agent_only;
  if (check) return Check(*std::move(config), agent);
  AllowAllFiles();
  status = agent ? RunAgent(*std::move(config), Environment, record)
                 : RunDaemon(
                       *std::move(config),
                       flags.dev ? DaemonMode::kDev : DaemonMode::kNormal,
                       [&flags] {
                         return LoadConfig(flags, Environment, LocalHost());
                       },
                       record);
  return status.ok() ? 0 : Fail(status);
}

}  // namespace
}  // namespace jaco::cmd

// Makes jemalloc return freed memory after 2 s instead of 10 s, as long as the
// thread keeps allocating. Each flush of the key store frees tens of megabytes.
extern "C" {
const char* malloc_conf = "dirty_decay_ms:2000";
}

int main(int argc, char** argv) {
  jaco::agent::SuperviseIfAsked(argc, argv);
  jaco::agent::copier::WorkIfAsked(argc, argv);
  return jaco::cmd::Run(argc, argv);
}
