// Starts jacod with etcd's flags, for programs that expect to start etcd.

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/config_conflicts.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/version.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cmd/config/etcd_addresses.h"
#include "jaco/cmd/config/etcd_config_file.h"
#include "jaco/cmd/config/etcd_flags.h"
#include "jaco/cmd/config/etcd_flags_text.h"
#include "jaco/cmd/config/etcd_translation.h"
#include "jaco/cmd/etcd_restore/etcd_directory.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/etcd/etcd_version.h"
#include "jaco/net/http/http_client.h"
#include "jaco/storage/identity.h"

namespace jaco::cmd {
namespace {

namespace fs = std::filesystem;

constexpr absl::Duration kPollInterval = absl::Milliseconds(50);
// The maximum length of a Unix socket path.
constexpr size_t kSocketPathMax = 107;
constexpr char kSettingsFile[] = "/jacod.yaml";

int Fail(const absl::Status& status) {
  std::cerr << FormatError(ErrorCodeName(CodeOf(status)), status.message());
  return 1;
}

void Log(const std::string& line) {
  std::cerr << absl::StrCat("jaco-etcd: ", line, "\n");
}

std::vector<std::string> Environment() {
  std::vector<std::string> items;
  for (char** item = environ; *item != nullptr; ++item) {
    items.emplace_back(*item);
  }
  return items;
}

// Returns the separate Raft port that release 0.2.0 or the operator has chosen.
std::optional<uint16_t> SavedRaftPort(const std::string& directory) {
  uint16_t port = 0;
  if (std::ifstream(directory + "/raft_port") >> port) return port;
  return std::nullopt;
}

// Creates the file again, so that its mode follows the umask.
absl::Status WriteFile(const std::string& path, const std::string& text) {
  std::error_code ignored;
  fs::remove(path, ignored);
  std::ofstream file(path);
  file << text;
  file.close();
  if (file) return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied, "cannot write " + path);
}

std::string SocketPath(const std::string& directory) {
  std::string path = absl::StrCat(directory, "/jaco.sock");
  if (path.size() <= kSocketPathMax) return path;
  return absl::StrCat("/tmp/jaco-etcd-",
                      absl::Hex(std::hash<std::string>()(directory)), ".sock");
}

// Implements --force-new-cluster by writing a raft/peers.json that lists only
// this server, as an operator would. Does nothing if there is no cluster yet,
// in which case raft/peers.info does not exist.
absl::Status ForceNewCluster(const std::string& raft_address,
                             const std::string& directory) {
  const std::string raft = absl::StrCat(directory, "/jaco/raft");
  if (!fs::exists(absl::StrCat(raft, "/peers.info"))) return absl::OkStatus();
  // The directory may come from another host, so the address is no identifier.
  env::PosixFileSystem files;
  const auto identity = storage::LoadIdentity(files, directory + "/jaco");
  if (!identity.ok() || !identity->has_value()) return identity.status();
  return WriteFile(raft + "/peers.json",
                   absl::StrCat(R"([{"id": ")", (*identity)->node_id.value(),
                                R"(", "address": ")", raft_address, "\"}]\n"));
}

absl::StatusOr<GivenEtcdFlags> ReadConfigFile(const std::string& path) {
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  if (file) return ParseEtcdConfigFile(text.str());
  return MakeError(ErrorCode::kNotFound, absl::StrCat("cannot read ", path));
}

// Like CompleteFlags, but as in etcd, a server that is already a member ignores
// the discovery flags.
absl::StatusOr<EtcdFlags> CompleteForMember(const GivenEtcdFlags& given) {
  GivenEtcdFlags rest = given;
  for (const auto& [name, value] : given.values) {
    if (!name.starts_with("discovery")) continue;
    rest.values.erase(name);
    rest.log.push_back(value.source +
                       " is without effect. This server is already a member");
  }
  auto flags = CompleteFlags(rest);
  std::error_code ignored;
  if (flags.ok() &&
      fs::exists(flags->Get("data-dir") + "/jaco/raft/peers.info", ignored)) {
    return flags;
  }
  return CompleteFlags(given);
}

absl::StatusOr<EtcdFlags> ReadFlags(const std::vector<std::string>& arguments) {
  const auto given = ParseEtcdFlags(arguments, Environment());
  if (!given.ok()) return given.status();
  const auto path = given->values.find("config-file");
  if (path == given->values.end() || path->second.text.empty()) {
    return CompleteForMember(WithRestoredMembers(*given));
  }
  auto file = ReadConfigFile(path->second.text);
  if (file.ok()) file = PreferConfigFile(*file, *given);
  if (!file.ok()) return file.status();
  return CompleteForMember(WithRestoredMembers(*file));
}

// Finds flags that contradict each other, before anything is written.
absl::Status CheckSettings(const std::string& yaml) {
  auto config = ParseConfig(yaml, "the flags");
  if (!config.ok()) return config.status();
  // jacod checks the key, which it reads from its own environment.
  config->bootstrap_key = "unknown";
  return CheckSettingConflicts(&*config);
}

// Writes jacod's configuration file into `directory`.
absl::Status PrepareDirectory(const EtcdFlags& flags,
                              const std::string& directory) {
  const auto addresses = ParseEtcdAddresses(flags);
  if (!addresses.ok()) return addresses.status();
  const std::optional<uint16_t> saved = SavedRaftPort(directory);
  const uint16_t port = ChooseRaftPort(*addresses, saved);
  const auto settings = SettingsOf(flags, {.data_dir = directory + "/jaco",
                                           .socket = SocketPath(directory),
                                           .raft_port = port});
  if (!settings.ok()) return settings.status();
  absl::Status status = CheckSettings(settings->yaml);
  if (!status.ok()) return status;
  for (const std::string& line : settings->log) Log(line);
  if (saved.has_value() && saved != port) {
    Log(absl::StrCat("warning: Raft moves from port ", *saved,
                     ", which the flags now use, to the peer port"));
  }
  std::error_code ignored;
  fs::create_directories(directory, ignored);
  if (saved != port) fs::remove(directory + "/raft_port", ignored);
  umask(S_IRWXG | S_IRWXO);
  status.Update(WriteFile(directory + kSettingsFile, settings->yaml));
  if (!status.ok() || flags.Get("force-new-cluster") != "true") return status;
  const Config config = *ParseConfig(settings->yaml, "the flags");
  return ForceNewCluster(config.advertise_peers.empty()
                             ? JoinHostPort(config.advertise, port)
                             : config.advertise_peers,
                         directory);
}

// Returns true if the server knows a leader and has applied its own addition to
// the cluster. Before that, it cannot tell whether it is a learner.
bool IsPublished(const std::string& socket) {
  const auto get = [&socket](const char* path) {
    const auto answer =
        net::CallUnixSocket(socket, "GET", path, "", absl::Seconds(1));
    return answer.ok() && answer->status == 200 ? Json::Parse(answer->body)
                                                : std::nullopt;
  };
  if (!get("/v1/agent/health")) return false;
  const Json status = get("/v1/cluster/status").value_or(Json());
  return std::ranges::any_of(status["nodes"].Items(), [&](const Json& node) {
    return node["hostname"].Text() == status["node_name"].Text();
  });
}

// Prints the lines that programs which start etcd wait for. Returns early if
// the process `server` exits.
void Announce(const EtcdFlags& flags, const std::string& socket, pid_t server) {
  while (kill(server, 0) == 0) {
    if (IsPublished(socket)) {
      // Meanwhile the server announces its URLs to the other members.
      absl::SleepFor(kPollInterval);
      Log(absl::StrCat("enabled capabilities for version ",
                       server::kEtcdVersion));
      Log(absl::StrCat("published {Name:", flags.Get("name"), " ClientURLs:[",
                       flags.Get("advertise-client-urls"),
                       "]}, ready to serve client requests"));
      return;
    }
    absl::SleepFor(kPollInterval);
  }
}

// Runs `Announce` in a detached process that needs no reaping, because this
// process is about to exec jacod.
void AnnounceLater(const EtcdFlags& flags, const std::string& socket) {
  const pid_t server = getpid();
  const pid_t child = fork();
  if (child == 0) {
    if (fork() == 0) Announce(flags, socket, server);
    _exit(0);
  }
  if (child > 0) waitpid(child, nullptr, 0);
}

// Replaces this process with jacod. Returns only if jacod cannot be executed.
int ExecServer(const std::string& settings) {
  // A program that starts etcd does not expect it to run tasks.
  setenv("JACO_AGENT", "false", 1);
  std::error_code error;
  const fs::path beside =
      fs::read_symlink("/proc/self/exe", error).replace_filename("jacod");
  execl(beside.c_str(), "jacod", "--config", settings.c_str(), nullptr);
  execlp("jacod", "jacod", "--config", settings.c_str(), nullptr);
  return Fail(MakeError(
      ErrorCode::kNotFound,
      absl::StrCat("cannot find jacod next to ", beside.parent_path().string(),
                   "/jaco-etcd or in PATH")));
}

int Run(const std::vector<std::string>& arguments) {
  const auto has = [&arguments](const char* flag) {
    return std::ranges::count(arguments, flag) > 0;
  };
  if (has("--version") || has("-version")) {
    std::cout << "etcd Version: " << server::kEtcdVersion
              << "\njaco Version: " << kVersion << "\n";
    return 0;
  }
  if (has("--help") || has("-help") || has("-h")) {
    std::cout << EtcdHelp();
    return 0;
  }
  const auto flags = ReadFlags(arguments);
  if (!flags.ok()) return Fail(flags.status());
  for (const std::string& line : flags->log) Log(line);
  const std::string directory =
      fs::absolute(flags->Get("data-dir")).lexically_normal();
  const auto restore =
      PrepareEtcdRestore(directory, std::getenv(kKeepRevisionVariable));
  if (!restore.ok()) return Fail(restore.status());
  if (!restore->empty()) Log(*restore);
  const absl::Status prepared = PrepareDirectory(*flags, directory);
  if (!prepared.ok()) return Fail(prepared);
  AnnounceLater(*flags, SocketPath(directory));
  return ExecServer(directory + kSettingsFile);
}

}  // namespace
}  // namespace jaco::cmd

int main(int argc, char** argv) {
  return jaco::cmd::Run({argv + 1, argv + argc});
}
