// Reads etcd's flags and environment variables, and applies the treatments of
// etcd_flag_table.h.

#ifndef JACO_CMD_CONFIG_ETCD_FLAGS_H_
#define JACO_CMD_CONFIG_ETCD_FLAGS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::cmd {

// Flags from any source, before validation.
struct GivenEtcdFlags {
  struct Value {
    std::string text;
    std::string source;  // For messages: "--name", "ETCD_NAME" or a file's key.
  };
  std::map<std::string, Value> values;  // By EtcdFlag::name.
  std::vector<std::string> log;         // Lines about input that was not used.
};

struct EtcdFlags {
  // Returns the value, or an empty string if the flag is not set.
  const std::string& Get(const std::string& name) const;
  // Returns the items of a comma-separated value.
  std::vector<std::string> List(const std::string& name) const;
  // Returns a validation_failed error that names the source of the flag.
  absl::Status Invalid(const std::string& name, absl::string_view why) const;

  // The flags that were given, and the defaults of those that jacod needs. A
  // switch that works is "true" or "false".
  std::map<std::string, GivenEtcdFlags::Value> values;
  // A line for everything that was given but does not work as in etcd. The
  // lines contain no values, which may be secret.
  std::vector<std::string> log;
};

// Parses the arguments after the program name, as Go's flag package does: -name
// or --name, with the value after = or in the next argument. Flags that are not
// given are read from `environment`, whose items are NAME=VALUE. Returns
// validation_failed for an unknown flag. An unknown ETCD_ variable is only
// logged, because Kubernetes and container images define such variables for
// other purposes.
absl::StatusOr<GivenEtcdFlags> ParseEtcdFlags(
    absl::Span<const std::string> arguments,
    absl::Span<const std::string> environment);

// Returns the flags of a configuration `file`, which replace all `others`, as
// in etcd. Returns validation_failed if that would drop a security setting.
absl::StatusOr<GivenEtcdFlags> PreferConfigFile(GivenEtcdFlags file,
                                                const GivenEtcdFlags& others);

// Applies the treatment of each flag and adds defaults. Returns
// validation_failed for a refused flag or an invalid switch.
absl::StatusOr<EtcdFlags> CompleteFlags(GivenEtcdFlags given);

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_FLAGS_H_
