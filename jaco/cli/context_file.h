// The file in which `jaco` remembers clusters and its credentials for them.

#ifndef JACO_CLI_CONTEXT_FILE_H_
#define JACO_CLI_CONTEXT_FILE_H_

#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/cli_world.h"

namespace jaco::cmd {

// The reserved name that stands for the Unix socket of this host.
inline constexpr absl::string_view kLocalContext = "local";

struct ContextServer {
  std::string name;     // The node name.
  std::string address;  // HOST:PORT of the API; empty if it is not known yet.
  std::string ssh;      // The destination for ssh; empty if it is not known.

  bool operator==(const ContextServer&) const = default;
};

// A cluster. While `jaco cluster init` is in progress, some fields are empty.
struct Context {
  std::string name;
  std::string cluster_id;
  std::string ca_cert;      // PEM
  std::string identity;     // The name of `token` in the cluster.
  std::string token;        // secret
  bool privileged = false;  // True if a new token is to be privileged.
  std::vector<ContextServer> servers;

  bool operator==(const Context&) const = default;

  // Returns the server with this name, which is added if it is new.
  ContextServer& Server(const std::string& server_name);
  // Returns the known API addresses, separated by commas.
  std::string Addresses() const;
  std::string ServersAsJson() const;
  bool IsUsable() const { return !token.empty() && !Addresses().empty(); }
};

struct ContextFile {
  std::string current;  // Empty or kLocalContext if no context is in use.
  std::map<std::string, Context> contexts;

  bool operator==(const ContextFile&) const = default;

  // Returns not_found, with the names that exist, for an unknown name.
  absl::StatusOr<Context> Find(const std::string& name) const;
};

// Returns validation_failed if a new context cannot have this name.
absl::Status CheckContextName(absl::string_view name);

// Returns parse_failed unless `bytes` is a file of a known version.
absl::StatusOr<ContextFile> ParseContextFile(absl::string_view bytes);
std::string FormatContextFile(const ContextFile& file);

// Reads the user's file. A missing file has no contexts. Returns
// permission_denied if other users can read the file.
absl::StatusOr<ContextFile> ReadContextFile(const CliWorld& world);

// Reads the file, calls `change` and replaces the file atomically, while other
// updates wait. Writes nothing if `change` fails.
absl::Status UpdateContextFile(
    const CliWorld& world,
    absl::FunctionRef<absl::Status(ContextFile&)> change);

}  // namespace jaco::cmd

#endif  // JACO_CLI_CONTEXT_FILE_H_
