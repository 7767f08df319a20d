// The latest changes of the replicated state, for streams of events.

#ifndef JACO_RESOURCES_EVENT_EVENTS_H_
#define JACO_RESOURCES_EVENT_EVENTS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/service.h"

namespace jaco::server {

// The rows that one command has changed, as far as streams show such rows.
struct ChangeBatch {
  uint64_t index = 0;
  std::vector<fsm::RowChange> changes;
};

// Each server keeps its own, in memory. Loop thread.
class Events : public Service {
 public:
  static constexpr absl::string_view kName = "event";
  // The oldest batches go when the rows of all are larger.
  static constexpr size_t kBytesMax = size_t{16} << 20;
  static constexpr size_t kStreamsMax = 1'024;

  virtual const fsm::ClusterState& state() const = 0;
  // The error is why streams end: the server stops, is no member, or has
  // been without a leader for long.
  virtual absl::Status CheckServing() const = 0;

  // Every batch with a higher index is kept, or has yet to come.
  virtual uint64_t lost_until() const = 0;
  // The first batch at `index` or later; null: there is none yet. It lives
  // until the state changes.
  virtual const ChangeBatch* From(uint64_t index) const = 0;

  // Counts a stream in, and gives its number; 0: there are too many.
  virtual uint64_t Open() = 0;
  // `ready` runs after the next batch, in place of an earlier one of the
  // stream.
  virtual void Notify(uint64_t stream, absl::AnyInvocable<void()> ready) = 0;
  // Runs every `ready` soon, as if there were a batch.
  virtual void WakeSoon() = 0;
  virtual void Close(uint64_t stream) = 0;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_EVENT_EVENTS_H_
