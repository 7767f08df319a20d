// Limits the number of calls that run at a time. Further calls wait in order.

#ifndef JACO_KV_ETCD_WIRE_CALL_SLOTS_H_
#define JACO_KV_ETCD_WIRE_CALL_SLOTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "jaco/env/event_loop.h"

namespace jaco::net {

// Must be owned by a shared_ptr and used on the event loop thread.
class CallSlots : public std::enable_shared_from_this<CallSlots> {
 public:
  static constexpr size_t kWaitingBytesMax = size_t{64} << 20;

  CallSlots(env::EventLoop* loop, size_t slots,
            size_t waiting_bytes_max = kWaitingBytesMax)
      : loop_(loop), waiting_bytes_max_(waiting_bytes_max), free_(slots) {}

  // Runs `start` in a later task, once a slot is free. `bytes` is the size of
  // the request. Returns a ticket, or 0 if too many bytes are waiting.
  uint64_t Acquire(size_t bytes, env::Task start);
  // Frees the ticket's slot, or its place in the queue.
  void Release(uint64_t ticket);

 private:
  struct Waiter {
    size_t bytes = 0;
    env::Task start;
  };

  void PostStart();
  void StartWaiters();

  env::EventLoop* const loop_;
  const size_t waiting_bytes_max_;
  size_t free_;
  uint64_t last_ticket_ = 0;
  std::map<uint64_t, Waiter> waiters_;  // by ticket
  size_t waiting_bytes_ = 0;
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_WIRE_CALL_SLOTS_H_
