// Runs shell scripts on another host through the user's `ssh` program.

#ifndef JACO_CLUSTER_CLI_SSH_SSH_HOST_H_
#define JACO_CLUSTER_CLI_SSH_SSH_HOST_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

// Converts `[USER@]HOST[:PORT]` or an ssh:// URI to an argument for ssh.
// Returns validation_failed for text that ssh, or a ProxyCommand that it
// expands, could read as anything but a name.
absl::StatusOr<std::string> ParseSshDestination(absl::string_view text);

// Returns `text` as one word of a POSIX shell.
std::string QuoteForShell(absl::string_view text);

struct HostScript {
  absl::string_view action;  // For errors, such as "install jaco".
  absl::string_view text;    // Runs with `set -e`, after kScriptPrelude.
  std::vector<std::pair<std::string, std::string>> variables = {};
  absl::string_view input = {};  // The script's standard input.
  bool shows_errors = false;     // Passes standard error through at once.
};

// The remote command line is always the same. Scripts, their variables and
// their input travel on standard input.
class SshHost {
 public:
  // Logs in, and checks that the user is root or may use sudo without a
  // password. ssh may prompt at the terminal. Changes nothing on the host.
  static absl::StatusOr<std::unique_ptr<SshHost>> Connect(
      const std::string& destination);
  ~SshHost();
  SshHost(const SshHost&) = delete;
  SshHost& operator=(const SshHost&) = delete;

  // Runs `script` as root and returns its standard output. An error names this
  // host and quotes the end of the script's standard error.
  absl::StatusOr<std::string> Run(const HostScript& script) const;

  // Returns the destination as the user wrote it.
  const std::string& destination() const { return destination_; }
  // Returns the name or address to which ssh's configuration resolves it.
  const std::string& host_name() const { return host_name_; }

 private:
  SshHost(std::string destination, std::string argument)
      : destination_(std::move(destination)), argument_(std::move(argument)) {}

  absl::Status ReadConfiguration();
  absl::Status FindWayToRoot();
  std::vector<std::string> Command(std::vector<std::string> options) const;

  const std::string destination_;
  const std::string argument_;
  std::string host_name_;
  // The private directory with the socket of the shared connection. Empty if
  // the user's configuration shares connections itself.
  std::string control_directory_;
  bool limits_connecting_ = true;
  bool uses_sudo_ = false;
};

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_SSH_HOST_H_
