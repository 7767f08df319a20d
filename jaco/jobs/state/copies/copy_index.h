#ifndef JACO_JOBS_STATE_COPIES_COPY_INDEX_H_
#define JACO_JOBS_STATE_COPIES_COPY_INDEX_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::jobs {

using Copies = std::map<std::string, const Volume*>;

// Finds the copies of volumes, in every state, and the unfinished operations.
struct CopyIndex {
  // `sign` is 1 for a row that is added, and -1 for one that is removed.
  void Count(const Volume& copy, int sign);
  void Count(const VolumeOperation& operation, int sign);

  // Returns the copies on a node, keyed by directory.
  const Copies& On(const std::string& host_id) const;
  // Returns the copies with a name, keyed by ID.
  const Copies& Named(absl::string_view name_space,
                      absl::string_view name) const;
  const Copies& NamedLike(const Volume& copy) const {
    return Named(copy.name_space(), copy.name());
  }
  // Returns the unfinished operation on the volumes with a name, or null.
  const VolumeOperation* OperationOn(absl::string_view name_space,
                                     absl::string_view name) const;

  std::map<std::string, Copies> by_host, by_name;
  std::map<std::string, const VolumeOperation*> active;  // Keyed by ID.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_COPIES_COPY_INDEX_H_
