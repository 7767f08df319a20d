#include "jaco/kv/etcd/wire/call_slots.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "jaco/base/check.h"
#include "jaco/base/rare.h"

namespace jaco::net {

uint64_t CallSlots::Acquire(size_t bytes, env::Task start) {
  if (waiting_bytes_ + bytes > waiting_bytes_max_) return 0;
  waiting_bytes_ += bytes;
  waiters_[++last_ticket_] = {bytes, std::move(start)};
  PostStart();
  return last_ticket_;
}

void CallSlots::Release(uint64_t ticket) {
  JACO_CHECK(ticket != 0 && ticket <= last_ticket_);
  if (const auto waiter = waiters_.extract(ticket); !waiter.empty()) {
    JACO_RARE("gateway: the client leaves while it waits for a slot");
    waiting_bytes_ -= waiter.mapped().bytes;
    return;
  }
  ++free_;
  PostStart();
}

void CallSlots::PostStart() {
  if (free_ == 0 || waiters_.empty()) return;
  // A destructor calls this, so avoid shared_from_this(), which can throw.
  loop_->Post([self = weak_from_this().lock()] { self->StartWaiters(); });
}

void CallSlots::StartWaiters() {
  while (free_ > 0 && !waiters_.empty()) {
    --free_;
    auto waiter = waiters_.extract(waiters_.begin());
    waiting_bytes_ -= waiter.mapped().bytes;
    waiter.mapped().start();
  }
}

}  // namespace jaco::net
