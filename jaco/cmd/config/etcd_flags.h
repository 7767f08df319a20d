// Parses etcd's flags and translates them to jacod settings.

#ifndef JACO_CMD_CONFIG_ETCD_FLAGS_H_
#define JACO_CMD_CONFIG_ETCD_FLAGS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/cmd/config/config.h"

namespace jaco::cmd {

struct EtcdFlags {
  // The values by flag name, without dashes. Contains the flags that were given
  // and the defaults of those that jacod needs.
  std::map<std::string, std::string> values;
  // The flags that were given but have no effect in jacod.
  std::vector<std::string> ignored;

  const std::string& Get(const std::string& name) const {
    return values.at(name);
  }
};

// Parses the arguments after the program name, as Go's flag package does: -name
// or --name, with the value after = or in the next argument. Flags that are not
// given are read from variables such as $ETCD_NAME. Returns validation_failed
// for an unknown flag.
absl::StatusOr<EtcdFlags> ParseEtcdFlags(
    absl::Span<const std::string> arguments, EnvironmentReader environment);

// Returns `values` with defaults added for missing flags, and with the list of
// ignored flags.
EtcdFlags CompleteFlags(std::map<std::string, std::string> values);

// Returns the text for --help, which lists the flags.
std::string EtcdHelp();

// The paths and the Raft port of a jacod that replaces an etcd server. The
// paths are absolute.
struct EtcdServerLayout {
  std::string data_dir;
  std::string socket;
  // The port for Raft. It differs from the port of --listen-peer-urls, where
  // jacod serves the API that servers use to find each other.
  uint16_t raft_port = 0;
};

// Returns a jacod configuration file that is equivalent to `flags`, or
// validation_failed with the name of the invalid flag.
absl::StatusOr<std::string> SettingsOf(const EtcdFlags& flags,
                                       const EtcdServerLayout& place);

// Returns the Raft address to advertise to other servers, given `raft_port`.
// Returns validation_failed for invalid flags.
absl::StatusOr<std::string> RaftAddressOf(const EtcdFlags& flags,
                                          uint16_t raft_port);

// Returns the port at which to start searching for a free Raft port. This is
// the port of --listen-peer-urls plus one, unless a server on this host is
// likely to use that port. Returns validation_failed for invalid flags.
absl::StatusOr<uint16_t> FirstRaftPortOf(const EtcdFlags& flags);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_FLAGS_H_
