// Recent changes of the replicated state, buffered for event streams.

#ifndef JACO_OPS_EVENTS_EVENTS_H_
#define JACO_OPS_EVENTS_EVENTS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/server/service.h"

namespace jaco::server {

// The rows that one command changed, limited to the tables that streams show.
struct ChangeBatch {
  uint64_t index = 0;
  std::vector<fsm::RowChange> changes;
};

// Each server keeps its own buffer in memory. Must be used on the event loop
// thread.
class Events : public Service {
 public:
  static constexpr absl::string_view kName = "event";
  // The oldest batches are dropped when the buffered rows exceed this size.
  static constexpr size_t kBytesMax = size_t{16} << 20;
  static constexpr size_t kStreamsMax = 1'024;

  virtual const fsm::ClusterState& state() const = 0;
  // Returns an error if streams must end: the server is stopping, is not a
  // member, or has had no leader for too long.
  virtual absl::Status CheckServing() const = 0;

  // Returns the index up to which batches may have been dropped. All later
  // batches are available.
  virtual uint64_t lost_until() const = 0;
  // Returns the first batch at or after `index`, or null if there is none yet.
  // The pointer is valid until the state changes.
  virtual const ChangeBatch* From(uint64_t index) const = 0;

  // Registers a stream and returns its number, or 0 if there are too many
  // streams.
  virtual uint64_t Open() = 0;
  // Calls `ready` after the next batch. Replaces the stream's previous
  // callback.
  virtual void Notify(uint64_t stream, absl::AnyInvocable<void()> ready) = 0;
  // Schedules all `ready` callbacks as if a batch had arrived.
  virtual void WakeSoon() = 0;
  virtual void Close(uint64_t stream) = 0;
};

}  // namespace jaco::server

#endif  // JACO_OPS_EVENTS_EVENTS_H_
