// Measures file systems and directory trees. Everything here blocks.

#ifndef JACO_AGENT_INSPECT_DISK_METER_H_
#define JACO_AGENT_INSPECT_DISK_METER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/inspect/inspect.pb.h"

namespace jaco::agent {

// Returns the usage of the file system that holds `path`, with a size of 0 if
// it is unknown. `mounts` is the text of /proc/mounts.
inspect::FileSystemUsage MeasureFileSystem(const std::string& path,
                                           absl::string_view mounts);

// Adds up the blocks of directory trees. The more CPU time a tree takes, the
// less often it is walked, so that all large trees together take 0.5 % of a
// core on average.
class TreeMeter {
 public:
  using Sizes = std::map<std::string, uint64_t>;  // Bytes by path.

  // Walks the trees that are due, and returns the latest size of each tree that
  // exists. Forgets all other trees.
  Sizes Update(const std::vector<std::string>& paths, Instant now);
  // Makes Update return soon. May be called on any thread.
  void Cancel() { cancelled_ = true; }

 private:
  struct Tree {
    uint64_t bytes = 0;
    Instant walked;
    Duration cost;
  };

  uint64_t BytesBelow(int parent, const char* name, size_t depth) const;

  std::map<std::string, Tree> trees_;
  std::atomic<bool> cancelled_ = false;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_INSPECT_DISK_METER_H_
