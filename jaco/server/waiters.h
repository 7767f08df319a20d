// Blocking queries: reads that wait for the next change of a topic.

#ifndef JACO_SERVER_WAITERS_H_
#define JACO_SERVER_WAITERS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "jaco/server/no_leader_retry.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/wait.h"

namespace jaco::server {

// `Topic` must be ordered. Must be used on the event loop thread.
template <typename Topic>
class Waiters {
 public:
  // The maximum number of waiters. Beyond it, the oldest waiter returns early.
  // A server has fewer connections than this, so most waiters that return early
  // have already lost their client.
  static constexpr size_t kWaitersMax = 40'000;

  // Returns the index of the topic's last change.
  using IndexOf = std::function<uint64_t(const Topic&)>;

  // `node` must outlive this object.
  Waiters(NodeHandle* node, IndexOf index_of)
      : loop_(*node->env().loop), index_of_(std::move(index_of)), hold_(node) {}
  ~Waiters() {
    for (const auto& [key, waiter] : waiters_) loop_.Cancel(waiter.timer);
    loop_.Cancel(look_);
  }
  Waiters(const Waiters&) = delete;
  Waiters& operator=(const Waiters&) = delete;

  // Waits for a change of `topic`. Fails with the errors of
  // NoLeaderRetry::Read, also when the wait times out, so that a partitioned
  // server does not report that nothing has changed.
  void Await(Topic topic, const Wait& wait, Reply<uint64_t> reply) {
    auto begin = [this, topic = std::move(topic), wait,
                  reply = std::move(reply)](const absl::Status& read) mutable {
      read.ok() ? Begin(std::move(topic), wait, std::move(reply)) : reply(read);
    };
    wait.stale ? hold_.ReadStale(std::move(begin))
               : hold_.Read(std::move(begin));
  }

  // Signals that `topic` may have changed. If it has, its waiters are completed
  // in a later event loop iteration.
  void Wake(Topic topic) {
    const auto first = waiters_.lower_bound({topic, 0});
    if (first == waiters_.end() || first->first.first != topic) return;
    woken_.insert(std::move(topic));
    if (look_ == 0) look_ = loop_.After(Duration(), [this] { LookAtWoken(); });
  }

  // Completes all waiters and makes later queries return immediately.
  void End() {
    ended_ = true;
    hold_.End();
    while (!waiters_.empty()) {
      const uint64_t index = IndexNow(waiters_.begin()->first.first);
      Take(waiters_.begin())(index);
    }
  }

  size_t size() const { return waiters_.size(); }
  // Returns the greatest topic that has a waiter. Requires size() > 0.
  const Topic& last() const { return waiters_.rbegin()->first.first; }

 private:
  struct Waiter {
    uint64_t found = 0;  // the topic's index when the wait began
    uint64_t after = 0;
    bool stale = false;
    Reply<uint64_t> reply;
    env::TimerId timer = 0;
    bool confirming = false;
  };
  using Key = std::pair<Topic, uint64_t>;  // the number makes the key unique
  using Place = typename std::map<Key, Waiter>::iterator;

  uint64_t IndexNow(const Topic& topic) const {
    return std::max<uint64_t>(index_of_(topic), 1);
  }

  void Begin(Topic topic, const Wait& wait, Reply<uint64_t> reply) {
    const uint64_t index = IndexNow(topic);
    if (index > wait.after || wait.limit <= Duration() || ended_) {
      return reply(index);
    }
    if (waiters_.size() >= kWaitersMax) TimeOut(by_number_.begin()->second);
    const Place waiter =
        waiters_
            .emplace(Key(std::move(topic), ++numbers_),
                     Waiter{index, wait.after, wait.stale, std::move(reply)})
            .first;
    by_number_.emplace(numbers_, waiter);
    waiter->second.timer =
        loop_.After(wait.limit, [this, waiter] { TimeOut(waiter); });
  }

  Reply<uint64_t> Take(Place waiter) {
    auto taken = waiters_.extract(waiter);
    by_number_.erase(taken.key().second);
    loop_.Cancel(taken.mapped().timer);
    return std::move(taken.mapped().reply);
  }

  void TimeOut(Place waiter) {
    Topic topic = waiter->first.first;
    const Wait at_once{.limit = Duration(), .stale = waiter->second.stale};
    Await(std::move(topic), at_once, Take(waiter));
  }

  // The iterator stays valid: a reply never removes another waiter, and new
  // waiters are added in a later event loop iteration.
  void LookAtWoken() {
    look_ = 0;
    for (const Topic& topic : std::exchange(woken_, {})) {
      const uint64_t index = IndexNow(topic);
      auto it = waiters_.lower_bound({topic, 0});
      while (it != waiters_.end() && it->first.first == topic) {
        const Place waiter = it++;
        const bool went_back = index < waiter->second.found;
        if (index > waiter->second.after ||
            (went_back && waiter->second.stale)) {
          Take(waiter)(index);
        } else if (went_back &&
                   !std::exchange(waiter->second.confirming, true)) {
          ConfirmThatIndexWentBack(waiter->first);
        }
      }
    }
  }

  // A restore lowers an index for the whole cluster. But a server that was
  // removed and has joined again also passes through old states.
  void ConfirmThatIndexWentBack(const Key& key) {
    hold_.Read([this, key](const absl::Status& read) {
      const Place waiter = waiters_.find(key);
      if (waiter == waiters_.end()) return;
      if (!read.ok()) return Take(waiter)(read);
      waiter->second.confirming = false;
      const uint64_t index = IndexNow(key.first);
      if (index > waiter->second.after || index < waiter->second.found) {
        Take(waiter)(index);
      }
    });
  }

  env::EventLoop& loop_;
  const IndexOf index_of_;
  NoLeaderRetry hold_;
  std::map<Key, Waiter> waiters_;
  std::map<uint64_t, Place> by_number_;
  uint64_t numbers_ = 0;
  std::set<Topic> woken_;
  env::TimerId look_ = 0;
  bool ended_ = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_WAITERS_H_
