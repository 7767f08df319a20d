// Starts jacod with etcd's flags, for programs that expect to start etcd.

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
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
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/base/version.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cmd/config/etcd_config_file.h"
#include "jaco/cmd/config/etcd_flags.h"
#include "jaco/cmd/config/setting_values.h"
#include "jaco/kv/etcd/etcd_version.h"
#include "jaco/net/http/http_client.h"

namespace jaco::cmd {
namespace {

namespace fs = std::filesystem;

constexpr absl::Duration kPollInterval = absl::Milliseconds(50);
// The maximum length of a Unix socket path.
constexpr size_t kSocketPathMax = 107;

int Fail(const absl::Status& status) {
  std::cerr << FormatError(ErrorCodeName(CodeOf(status)), status.message());
  return 1;
}

std::optional<std::string> Environment(const char* name) {
  const char* value = std::getenv(name);
  if (value == nullptr || value[0] == '\0') return std::nullopt;
  return value;
}

bool IsFree(uint16_t port) {
  const int probe = socket(AF_INET, SOCK_STREAM, 0);
  if (probe < 0) return false;
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  const int one = 1;
  setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
  const bool is_free =
      bind(probe, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  close(probe);
  return is_free;
}

// Returns the Raft port. The port is saved in the data directory and reused
// after a restart, because the other servers know it.
absl::StatusOr<uint16_t> RaftPort(const EtcdFlags& flags,
                                  const std::string& directory) {
  const std::string path = absl::StrCat(directory, "/raft_port");
  uint16_t port = 0;
  if (std::ifstream(path) >> port) return port;
  const auto first = FirstRaftPortOf(flags);
  if (!first.ok()) return first.status();
  for (port = *first; port == 0 || !IsFree(port);) {
    if (++port == *first) break;
  }
  std::error_code error;
  fs::create_directories(directory, error);
  std::ofstream(path) << port << "\n";
  return port;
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
absl::Status ForceNewCluster(const EtcdFlags& flags,
                             const std::string& directory) {
  const std::string raft = absl::StrCat(directory, "/jaco/raft");
  if (!fs::exists(absl::StrCat(raft, "/peers.info"))) return absl::OkStatus();
  const auto port = RaftPort(flags, directory);
  if (!port.ok()) return port.status();
  const auto address = RaftAddressOf(flags, *port);
  if (!address.ok()) return address.status();
  std::ofstream file(absl::StrCat(raft, "/peers.json"));
  file << "[\"" << *address << "\"]\n";
  file.close();
  return file ? absl::OkStatus()
              : MakeError(ErrorCode::kPermissionDenied,
                          absl::StrCat("cannot write into ", raft));
}

// Reads the flags. As in etcd, --config-file overrides all other flags and
// variables.
absl::StatusOr<EtcdFlags> ReadFlags(const std::vector<std::string>& arguments) {
  auto flags = ParseEtcdFlags(arguments, Environment);
  if (!flags.ok() || !flags->values.contains("config-file")) return flags;
  const std::string& path = flags->Get("config-file");
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  if (file) return ParseEtcdConfigFile(text.str());
  return MakeError(ErrorCode::kNotFound, absl::StrCat("cannot read ", path));
}

// Writes jacod's configuration file and returns its path. The file is private,
// because it may contain a key.
absl::StatusOr<std::string> WriteSettings(const EtcdFlags& flags,
                                          const std::string& directory) {
  const auto raft_port = RaftPort(flags, directory);
  if (!raft_port.ok()) return raft_port.status();
  const auto settings =
      SettingsOf(flags, {.data_dir = absl::StrCat(directory, "/jaco"),
                         .socket = SocketPath(directory),
                         .raft_port = *raft_port});
  if (!settings.ok()) return settings.status();
  umask(S_IRWXG | S_IRWXO);
  std::string path = absl::StrCat(directory, "/jacod.yaml");
  std::error_code error;
  fs::remove(path, error);
  std::ofstream file(path);
  file << *settings;
  file.close();
  if (file) return path;
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat("cannot write ", path));
}

// Waits until the server knows a leader, then prints the line that programs
// which start etcd wait for. Returns early if the process `server` exits.
void Announce(const EtcdFlags& flags, const std::string& socket, pid_t server) {
  while (kill(server, 0) == 0) {
    const auto answer = net::CallUnixSocket(socket, "GET", "/v1/agent/health",
                                            "", absl::Seconds(1));
    if (answer.ok() && answer->status == 200) {
      std::cerr << "jaco-etcd: published {Name:" << flags.Get("name")
                << " ClientURLs:[" << flags.Get("advertise-client-urls")
                << "]}, ready to serve client requests\n"
                << std::flush;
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

// Rejects the data directory of a real etcd: jacod does not read etcd's files,
// so clients would find an empty store. A directory that already has a `jaco`
// subdirectory is accepted.
absl::Status CheckNotEtcdDataDir(const std::string& directory) {
  std::error_code ignored;
  const std::string member = absl::StrCat(directory, "/member");
  if (!fs::exists(member, ignored) ||
      fs::exists(absl::StrCat(directory, "/jaco"), ignored)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat(
          member,
          " contains etcd data, which jacod cannot read. Start this server "
          "next to that etcd with another --data-dir and port, then copy the "
          "keys: `jaco kv import http://HOST:2379 --socket ",
          "DATA_DIR/jaco.sock`"));
}

int Run(const std::vector<std::string>& arguments) {
  if (arguments == std::vector<std::string>{"--version"}) {
    std::cout << "etcd Version: " << server::kEtcdVersion
              << "\njaco Version: " << kVersion << "\n";
    return 0;
  }
  if (arguments == std::vector<std::string>{"--help"}) {
    std::cout << EtcdHelp();
    return 0;
  }
  const auto flags = ReadFlags(arguments);
  if (!flags.ok()) return Fail(flags.status());
  if (!flags->ignored.empty()) {
    std::cerr << "jaco-etcd: without effect: "
              << absl::StrJoin(flags->ignored, " ") << "\n";
  }
  const std::string directory =
      fs::absolute(flags->Get("data-dir")).lexically_normal();
  const absl::Status free = CheckNotEtcdDataDir(directory);
  if (!free.ok()) return Fail(free);
  const auto settings = WriteSettings(*flags, directory);
  if (!settings.ok()) return Fail(settings.status());
  const auto forced = flags->values.find("force-new-cluster");
  if (forced != flags->values.end() && forced->second == "true") {
    const absl::Status status = ForceNewCluster(*flags, directory);
    if (!status.ok()) return Fail(status);
  }
  AnnounceLater(*flags, SocketPath(directory));
  return ExecServer(*settings);
}

}  // namespace
}  // namespace jaco::cmd

int main(int argc, char** argv) {
  return jaco::cmd::Run({argv + 1, argv + argc});
}
