// The agent's interface to the files and the resource usage of its node.

#ifndef JACO_JOBS_INSPECT_INSPECTOR_H_
#define JACO_JOBS_INSPECT_INSPECTOR_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"

namespace jaco::inspect {

// What an inspector measures.
struct Targets {
  struct Allocation {
    bool finished = false;
    // The start times of the running tasks in Unix milliseconds, by name.
    std::map<std::string, int64_t> running;
  };
  std::map<std::string, Allocation> allocations;      // By ID.
  std::map<std::string, std::string> static_volumes;  // Paths by name.
  uint64_t core_mhz = 0;
};

// Must be used on the event loop thread, which no method blocks.
class Inspector {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  virtual ~Inspector() = default;

  // Starts measuring. `targets` is called on the loop before each sample.
  virtual void Start(absl::AnyInvocable<Targets()> targets) = 0;

  // Handles a serialized Request about an allocation, or about the node if
  // `allocation` is empty. `done` may run before this returns. Fails with
  // not_found for a missing file, with validation_failed for one that may not
  // be read, and with timeout or rate_limited if the file system hangs.
  virtual void Serve(const std::string& allocation, const std::string& request,
                     Done done) = 0;

  // Returns a serialized NodeUsage for the leader, or an empty string if one
  // was taken in the last few seconds.
  virtual std::string TakeReport() = 0;
};

}  // namespace jaco::inspect

#endif  // JACO_JOBS_INSPECT_INSPECTOR_H_
