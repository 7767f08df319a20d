#ifndef JACO_AGENT_NETWORK_MESH_PENDING_VIEW_H_
#define JACO_AGENT_NETWORK_MESH_PENDING_VIEW_H_

#include <mutex>
#include <optional>
#include <utility>

#include "jaco/agent/env/task_networks.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// Hands the newest view to the thread that applies it. Views can arrive faster
// than they are applied, so a queue would fall ever further behind.
// Thread-safe.
class PendingView {
 public:
  // Returns false if `view` replaces one that has not been taken.
  bool Put(MeshView view, Instant now) {
    const std::lock_guard lock(mutex_);
    const bool is_first = !std::exchange(view_, std::move(view)).has_value();
    if (is_first) since_ = now;
    return is_first;
  }

  // Returns the newest view if one has been waiting since `time` or longer.
  std::optional<MeshView> TakeIfWaitingSince(Instant time) {
    const std::lock_guard lock(mutex_);
    if (since_ > time) return std::nullopt;
    return std::exchange(view_, std::nullopt);
  }

 private:
  std::mutex mutex_;
  std::optional<MeshView> view_;
  Instant since_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_MESH_PENDING_VIEW_H_
