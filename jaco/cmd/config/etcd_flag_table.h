// The table of all flags of etcd 3.4 to 3.6. The parsers, the log messages,
// --help and docs/manual/reference/etcd-flags.md are derived from it.

#ifndef JACO_CMD_CONFIG_ETCD_FLAG_TABLE_H_
#define JACO_CMD_CONFIG_ETCD_FLAG_TABLE_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::cmd {

struct EtcdFlag {
  enum class Treatment {
    kWorks,
    kHarmless,  // Accepted, and logged as having no effect.
    kDiffers,   // Accepted, with a warning about what happens instead.
    kRefused,
  };
  enum class Type { kText, kSwitch, kDuration };

  absl::string_view name;  // Without leading dashes.
  Treatment treatment = Treatment::kWorks;
  // The reason for the treatment, in Markdown and without a final period.
  // Optional for kWorks.
  absl::string_view note;
  // The jacod setting that takes the value as it is, if there is one.
  absl::string_view setting;
  Type type = Type::kText;
  // A value that asks for nothing. It is harmless whatever the treatment, as is
  // an empty value.
  absl::string_view neutral;
  // Whether the name is also accepted after "experimental-".
  bool was_experimental = false;
  // Whether it would weaken security to drop the flag.
  bool is_security = false;
};

absl::Span<const EtcdFlag> EtcdFlagTable();

// Returns the flag with this name or experimental name, or nullptr.
const EtcdFlag* FindEtcdFlag(absl::string_view name);

// Returns the gates of --feature-gates, which are all switches.
absl::Span<const EtcdFlag> EtcdFeatureGates();

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONFIG_ETCD_FLAG_TABLE_H_
