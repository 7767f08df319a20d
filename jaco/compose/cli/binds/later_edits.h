// Keeps track of the edits that a volume has but the seeds of some services
// lack. See jobs::files::LaterEdits.

#ifndef JACO_COMPOSE_CLI_BINDS_LATER_EDITS_H_
#define JACO_COMPOSE_CLI_BINDS_LATER_EDITS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/compose/cli/binds/bind_context.h"
#include "jaco/compose/cli/binds/local_changes.h"
#include "jaco/jobs/files/manifest.h"

namespace jaco::compose::cli {

struct InspectedCopy {
  std::string id, name;
  jobs::files::VolumeFiles files;
};

struct SeededMount {
  BindMount mount;
  std::string seed;  // The digest of its new seed, if it has one.
};

uint32_t LatestRoundOf(const std::vector<InspectedCopy>& copies);

// The edits that one command deploys to the copies of one volume.
struct VolumeEdits {
  // Returns true if a service must undo later edits that the project no longer
  // has, but would not restart because its seed stays the same.
  bool NeedsNewRound(const LocalTree& tree,
                     const std::vector<SeededMount>& seeds) const;
  // Tells each copy which services lack the edits. Returns false after printing
  // an error.
  bool Record(uint32_t round, const std::vector<SeededMount>& seeds) const;

  const BindContext& context;
  const ComposeBind& bind;
  const std::string& source;
  const std::vector<InspectedCopy>& copies;
  const jobs::files::Manifest& entries;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_LATER_EDITS_H_
