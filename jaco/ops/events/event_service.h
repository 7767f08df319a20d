#ifndef JACO_OPS_EVENTS_EVENT_SERVICE_H_
#define JACO_OPS_EVENTS_EVENT_SERVICE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "absl/types/span.h"
#include "jaco/ops/events/events.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

class EventService final : public Events {
 public:
  explicit EventService(NodeHandle* node);

  const fsm::ClusterState& state() const override { return node_->state(); }
  absl::Status CheckServing() const override;
  uint64_t lost_until() const override;
  const ChangeBatch* From(uint64_t index) const override;
  uint64_t Open() override;
  void Notify(uint64_t stream, absl::AnyInvocable<void()> ready) override;
  void WakeSoon() override;
  void Close(uint64_t stream) override { streams_.erase(stream); }
  void EndWaits() override;
  void Collect(Metrics* metrics) override;

 private:
  struct Kept {
    ChangeBatch batch;
    size_t bytes = 0;
  };

  void OnChanges(uint64_t index, absl::Span<const fsm::RowChange> changes);

  NodeHandle* const node_;
  std::deque<Kept> kept_;
  size_t bytes_ = 0;
  uint64_t dropped_ = 0;  // index of the last batch that was dropped
  std::map<uint64_t, absl::AnyInvocable<void()>> streams_;
  uint64_t numbers_ = 0;
  bool waking_ = false;
  bool ended_ = false;
};

}  // namespace jaco::server

#endif  // JACO_OPS_EVENTS_EVENT_SERVICE_H_
