#include "jaco/cmd/daemon/agent_program.h"

#include <google/protobuf/stubs/logging.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/agent.h"
#include "jaco/agent/copier/posix_volume_copier.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/posix_node_images.h"
#include "jaco/agent/ingress/posix_task_ingress.h"
#include "jaco/agent/inspect/posix_inspector.h"
#include "jaco/agent/network/posix_task_networks.h"
#include "jaco/agent/supervisor/posix_processes.h"
#include "jaco/agent/transport/agent_link.h"
#include "jaco/agent/transport/http_vault.h"
#include "jaco/agent/transport/task_api.h"
#include "jaco/agent/volumes/posix_task_storage.h"
#include "jaco/agent/volumes/volume_labels.h"
#include "jaco/app/config/settings_jobs.h"
#include "jaco/base/error.h"
#include "jaco/base/secret_text.h"
#include "jaco/base/version.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cmd/daemon/agent_dir.h"
#include "jaco/cmd/daemon/agent_facts.h"
#include "jaco/cmd/daemon/agent_launcher.h"
#include "jaco/cmd/daemon/catalog_api.h"
#include "jaco/cmd/daemon/facts_monitor.h"
#include "jaco/cmd/daemon/running_settings.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_disk.h"
#include "jaco/env/posix/posix_entropy.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/env/posix/posix_host.h"
#include "jaco/env/posix/socket_path.h"
#include "jaco/env/posix/spdlog_logger.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::cmd {
namespace {

constexpr size_t kCaFileBytesMax = 1 << 20;
constexpr Duration kWatchdogInterval = Milliseconds(250);
// An idle agent whose jacod has exited shuts down when no server has responded
// for this long.
constexpr Duration kOrphanIdleTimeout = Seconds(3);

absl::Status BadSetting(absl::string_view key, absl::string_view reason) {
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(key, ": ", reason));
}

absl::StatusOr<std::string> TokenOf(const AgentConfig& agent) {
  absl::StatusOr<std::string> token = agent.token;
  if (!agent.token_file.empty()) {
    token = ReadInput(agent.token_file, kSecretBytesMax, nullptr);
  }
  if (token.ok()) token = CleanSecret(*token);
  const char* const key =
      agent.token_file.empty() ? "agent_token" : "agent_token_file";
  if (!token.ok()) return BadSetting(key, token.status().message());
  if (!std::all_of(token->begin(), token->end(), absl::ascii_isgraph)) {
    return BadSetting(key, "must contain only the token");
  }
  return token;
}

absl::StatusOr<std::string> ReadCaFile(absl::string_view key,
                                       const std::string& path) {
  auto text = ReadInput(path, kCaFileBytesMax, nullptr);
  const absl::Status valid =
      text.ok() ? net::ParseCertificates(*text).status() : text.status();
  if (!valid.ok()) return BadSetting(key, valid.message());
  return text;
}

absl::StatusOr<agent::VaultOptions> VaultOf(const AgentConfig& agent) {
  absl::StatusOr<std::string> authorities = "";
  if (!agent.vault_ca_file.empty()) {
    authorities = ReadCaFile("vault_ca_file", agent.vault_ca_file);
  }
  if (!authorities.ok()) return authorities.status();
  return agent::VaultOptions{agent.vault_address, *authorities,
                             agent.vault_auth_path};
}

absl::Status CheckIngress(const AgentConfig& agent) {
  if (agent.ingress_http_port == agent.ingress_https_port) {
    return BadSetting("ingress_http_port",
                      "must differ from ingress_https_port");
  }
  if (agent.acme_ca_file.empty()) return absl::OkStatus();
  return ReadCaFile("acme_ca_file", agent.acme_ca_file).status();
}

// Sets the addresses, token and CA certificate for reaching servers on other
// hosts.
absl::Status ReadServers(const AgentConfig& agent,
                         agent::AgentOptions* options) {
  options->of_server = agent.servers.empty();
  options->servers = agent.servers;
  if (options->of_server) return absl::OkStatus();
  auto token = TokenOf(agent);
  if (!token.ok()) return token.status();
  options->token = *std::move(token);
  auto text = ReadCaFile("agent_ca_file", agent.ca_file);
  if (!text.ok()) return text.status();
  options->authorities = *std::move(text);
  return absl::OkStatus();
}

// Runs one agent with the real clock, disk, network and processes.
class AgentProgram {
 public:
  AgentProgram(Config config, EnvironmentReader environment)
      : config_(std::move(config)),
        directory_(AgentDirectoryOf(config_)),
        dev_(environment(kAgentDevVariable).has_value()),
        logger_(config_.log_level) {
    if (!absl::SimpleAtoi(environment(kAgentParentVariable).value_or(""),
                          &parent_)) {
      parent_ = 0;
    }
    options_.directory = directory_ + "/state";
    options_.task_env = TaskVariables(environment, geteuid() == 0);
    options_.gc_disk_percent =
        static_cast<uint32_t>(config_.agent.gc_disk_percent);
    options_.gc_inode_percent =
        static_cast<uint32_t>(config_.agent.gc_inode_percent);
  }

  absl::Status Run(absl::string_view settings_record) {
    for (const std::string& warning : config_.warnings) {
      logger_.Write(LogLevel::kWarning, "agent", warning);
    }
    if (!config_.agent.enabled) {
      Log("not started: the setting `agent` is false");
      RemoveUnusedNetworks();
      return absl::OkStatus();
    }
    absl::Status status = Open(settings_record);
    if (!status.ok()) return status;
    signals_.async_wait(
        [this](boost::system::error_code, int) { End("received a signal"); });
    agent_->Start([this](const absl::Status& started) { OnStarted(started); });
    RunWatchdog();
    loop_.Run();
    if (lock_->IsGone() || (dev_ && getppid() != parent_)) RemoveNetworks();
    return result_;
  }

 private:
  absl::Status Open(absl::string_view settings_record) {
    absl::Status status = ReadServers(config_.agent, &options_);
    if (status.ok()) status = CheckIngress(config_.agent);
    if (status.ok()) status = MakeAgentDirectory(config_);
    if (!status.ok()) return status;
    auto lock = AgentLock::Take(directory_);
    if (!lock.ok()) return lock.status();
    lock_.emplace(*std::move(lock));
    record_.emplace(AgentRecordPath(directory_), settings_record);
    if (!dev_) config_.agent.volume_dir = PlaceVolumes(config_);
    status = OpenTaskInterfaces();
    if (!status.ok()) return status;
    options_.facts = copier_->Advertise(monitor_->facts());
    if (options_.facts.ByteSizeLong() > jobs::kHostFactsBytesMax) {
      return BadSetting(
          "node_meta, agent_host_volumes and agent_host_networks",
          absl::StrCat("exceed ", jobs::kHostFactsBytesMax,
                       " bytes together with the node's attributes"));
    }
    agent_.emplace(options_,
                   agent::AgentDeps{.clock = &clock_,
                                    .loop = &loop_,
                                    .disk = &disk_,
                                    .entropy = &entropy_,
                                    .logger = &logger_,
                                    .processes = processes_.get(),
                                    .servers = &link_,
                                    .networks = networks_.get(),
                                    .storage = storage_.get(),
                                    .vault = vault_.get(),
                                    .ingress = ingress_.get(),
                                    .inspector = inspector_.get(),
                                    .labels = labels_.get(),
                                    .copier = copier_.get(),
                                    .images = images_.get(),
                                    .displaced = [this] {
                                      monitor_->ReplaceMeshKey();
                                      copier_->ReplaceKey();
                                      loop_.Post([this] { PublishFacts(); });
                                    }});
    return absl::OkStatus();
  }

  absl::Status OpenTaskInterfaces() {
    const Machine machine = MeasureMachine(host_, directory_);
    OpenCopier();
    const agent::PosixProcessesOptions tasks = {
        directory_, config_.agent.task_user, IsolationOf(config_, machine),
        [this](const std::string& id) { return copier_->PausedUntil(id); },
        [this](env::Descriptor listener) {
          return task_api_.Serve(std::move(listener));
        }};
    auto processes = agent::OpenPosixProcesses(tasks, &loop_, &disk_, &logger_);
    if (!processes.ok()) return processes.status();
    processes_ = *std::move(processes);
    auto storage = agent::OpenPosixTaskStorage(StorageOf(config_), &loop_);
    if (!storage.ok()) return storage.status();
    storage_ = *std::move(storage);
    labels_ = agent::NewPosixVolumeLabels(StorageOf(config_), &loop_);
    images_ = agent::NewPosixNodeImages(directory_, tasks.isolation, &loop_);
    inspector_ = agent::NewPosixInspector(
        directory_, StorageOf(config_).volume_dir, &loop_);
    networks_ =
        agent::OpenPosixTaskNetworks(NetworkOf(config_), &loop_, &logger_);
    monitor_.emplace(
        FactsMonitor::Parts{&config_, &host_, &loop_, &disk_, &logger_}, tasks,
        machine, [this](const jobs::HostFacts&) { PublishFacts(); });
    OpenIngress();
    return OpenVault();
  }

  void OpenCopier() {
    copier_ = agent::NewPosixVolumeCopier(
        {.root = directory_,
         .volume_dir = VolumeDirectoryOf(config_),
         .node_name = config_.node_name,
         .server_socket = config_.unix_socket,
         .port = static_cast<uint16_t>(config_.agent.transfer_port),
         .pause_limit = config_.agent.pause_limit,
         .port_changed = [this] { PublishFacts(); }},
        &loop_, &logger_);
  }

  void PublishFacts() {
    agent_->SetFacts(copier_->Advertise(monitor_->facts()));
  }

  void OpenIngress() {
    if (config_.agent.mesh && config_.agent.ingress) {
      ingress_ =
          agent::OpenPosixTaskIngress(IngressOf(config_), &loop_, &logger_);
    } else {
      agent::RemoveTaskIngress(IngressOf(config_));
    }
  }

  absl::Status OpenVault() {
    if (config_.agent.vault_address.empty()) return absl::OkStatus();
    const auto options = VaultOf(config_.agent);
    if (!options.ok()) return options.status();
    auto vault = agent::NewHttpVault(*options, &loop_);
    if (!vault.ok())
      return BadSetting("vault_address", vault.status().message());
    vault_ = *std::move(vault);
    return absl::OkStatus();
  }

  // No later agent would find the interfaces, the rules and the proxy.
  void RemoveNetworks() {
    agent_.reset();
    ingress_.reset();
    networks_.reset();
    agent::RemoveTaskIngress(IngressOf(config_));
    agent::RemoveTaskNetworks(NetworkOf(config_));
  }

  // Without an agent, the proxy would keep its ports and keys forever, and send
  // requests to addresses that other jobs have by then.
  void RemoveUnusedNetworks() {
    const auto lock = AgentLock::Take(directory_);
    if (!lock.ok()) return;
    const auto allocations = agent::NamesInPath(directory_ + "/alloc");
    agent::RemoveTaskIngress(IngressOf(config_));
    agent::RemoveTaskNetworks(NetworkOf(config_),
                              {allocations.begin(), allocations.end()});
  }

  void OnStarted(const absl::Status& status) {
    result_ = status;
    if (!status.ok()) return loop_.Stop();
    has_started_ = true;
    if (!config_.agent.consul_catalog.empty())
      catalog_.emplace(config_, &*agent_, &loop_, &logger_);
    Log(absl::StrCat("jacod ", kVersion, " is the agent of node ",
                     config_.node_name, " (", agent_->host_id(), ") at ",
                     options_.facts.address(), ", files in ", directory_));
  }

  void RunWatchdog() {
    loop_.After(kWatchdogInterval, [this] { RunWatchdog(); });
    if (lock_->IsGone()) return End("the agent directory was deleted or moved");
    if (parent_ == 0) return;
    if (IsFullAgentLog(STDERR_FILENO)) {
      dup2(OpenAgentLog(directory_).get(), STDERR_FILENO);
    }
    if (getppid() != parent_) OnOrphaned();
  }

  void OnOrphaned() {
    lock_->MarkOrphan();
    if (dev_) {
      agent::StopAllTasks(directory_, {.timeout = kDevStopTimeout});
      return End("the parent jacod exited");
    }
    if (has_started_ && agent_->IsIdle() &&
        clock_.Now() - agent_->last_answer() >= kOrphanIdleTimeout) {
      End("the parent jacod exited, no server responds, and no task is "
          "running");
    }
  }

  void End(absl::string_view reason) {
    Log(absl::StrCat("exiting: ", reason));
    loop_.Stop();
  }

  void Log(absl::string_view message) {
    logger_.Write(LogLevel::kInfo, "agent", message);
  }

  Config config_;
  const std::string directory_;
  const bool dev_;
  pid_t parent_ = 0;  // The jacod that started this agent, or 0.
  agent::AgentOptions options_;
  absl::Status result_;
  bool has_started_ = false;

  env::SpdlogLogger logger_;
  env::PosixClock clock_;
  env::PosixEntropy entropy_;
  env::PosixFileSystem files_;
  env::PosixHost host_;
  std::optional<AgentLock> lock_;
  std::optional<SettingsRecordFile> record_;
  env::PosixEventLoop loop_;
  boost::asio::signal_set signals_{loop_.io_context(), SIGINT, SIGTERM};
  env::PosixDisk disk_{&loop_, &files_};
  agent::TaskApi task_api_{loop_.io_context(),
                           [this] { return agent_->ApiServers(); }};
  std::unique_ptr<agent::PosixVolumeCopier> copier_;
  std::unique_ptr<agent::Processes> processes_;
  std::unique_ptr<agent::TaskStorage> storage_;
  std::unique_ptr<agent::VolumeLabels> labels_;
  std::unique_ptr<agent::NodeImages> images_;
  std::unique_ptr<agent::TaskNetworks> networks_;
  std::unique_ptr<agent::TaskIngress> ingress_;
  std::unique_ptr<agent::TaskVault> vault_;
  std::unique_ptr<inspect::Inspector> inspector_;
  std::optional<FactsMonitor> monitor_;
  agent::AgentLink link_{config_.unix_socket, &env::CheckSocketPath, &loop_};
  std::optional<agent::Agent> agent_;
  std::optional<CatalogApi> catalog_;
};

}  // namespace

absl::Status CheckAgentFiles(const Config& config) {
  agent::AgentOptions options;
  absl::Status status = ReadServers(config.agent, &options);
  status.Update(CheckIngress(config.agent));
  return status.ok() ? VaultOf(config.agent).status() : status;
}

absl::Status RunAgent(Config config, EnvironmentReader environment,
                      const std::string& settings_record) {
  prctl(PR_SET_NAME, kAgentName);
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGHUP, SIG_IGN);
  google::protobuf::SetLogHandler(nullptr);
  // systemd passes the StateDirectory of a unit in this variable.
  if (config.agent.directory.empty()) {
    config.agent.directory = environment("STATE_DIRECTORY").value_or("");
  }
  return std::make_unique<AgentProgram>(std::move(config), environment)
      ->Run(settings_record);
}

}  // namespace jaco::cmd
