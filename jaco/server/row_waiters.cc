#include "jaco/server/row_waiters.h"

#include <algorithm>

namespace jaco::server {

RowWaiters::RowWaiters(Node* node, absl::string_view table, IndexOf index_of)
    : node_(node),
      table_bytes_(table.size()),
      index_of_(std::move(index_of)),
      hold_(node) {
  node->WatchRows(
      std::string(table),
      [this](raft::LogIndex, absl::Span<const fsm::RowChange> rows) {
        OnChanges(rows);
      });
}

RowWaiters::~RowWaiters() {
  env::EventLoop& loop = *node_->env().loop;
  for (const auto& [key, waiter] : waiters_) loop.Cancel(waiter.timer);
  loop.Cancel(look_);
}

uint64_t RowWaiters::IndexNow(const Topic& topic) const {
  return std::max<uint64_t>(index_of_(topic), 1);
}

void RowWaiters::Await(Topic topic, const Wait& wait, Reply<uint64_t> reply) {
  auto begin = [this, topic = std::move(topic), wait,
                reply = std::move(reply)](const absl::Status& read) mutable {
    read.ok() ? Begin(std::move(topic), wait, std::move(reply)) : reply(read);
  };
  wait.stale ? hold_.ReadStale(std::move(begin)) : hold_.Read(std::move(begin));
}

void RowWaiters::Begin(Topic topic, const Wait& wait, Reply<uint64_t> reply) {
  const uint64_t index = IndexNow(topic);
  if (index > wait.after || wait.limit <= Duration() || ended_) {
    return reply(index);
  }
  if (waiters_.size() >= kWaitersMax) TimeOut(by_number_.begin()->second);
  const auto waiter =
      waiters_
          .emplace(Key(std::move(topic), ++numbers_),
                   Waiter{index, wait.after, wait.stale, std::move(reply)})
          .first;
  by_number_.emplace(numbers_, waiter);
  waiter->second.timer =
      node_->env().loop->After(wait.limit, [this, waiter] { TimeOut(waiter); });
}

Reply<uint64_t> RowWaiters::Take(Waiters::iterator waiter) {
  auto taken = waiters_.extract(waiter);
  by_number_.erase(taken.key().second);
  node_->env().loop->Cancel(taken.mapped().timer);
  return std::move(taken.mapped().reply);
}

void RowWaiters::TimeOut(Waiters::iterator waiter) {
  Topic topic = waiter->first.first;
  const Wait at_once{.limit = Duration(), .stale = waiter->second.stale};
  Await(std::move(topic), at_once, Take(waiter));
}

void RowWaiters::End() {
  ended_ = true;
  hold_.End();
  while (!waiters_.empty()) {
    const uint64_t index = IndexNow(waiters_.begin()->first.first);
    Take(waiters_.begin())(index);
  }
}

void RowWaiters::OnChanges(absl::Span<const fsm::RowChange> changes) {
  if (waiters_.empty()) return;
  const bool has_prefixes = waiters_.rbegin()->first.first.is_prefix;
  for (const fsm::RowChange& change : changes) {
    const std::string name = change.key().substr(table_bytes_);
    Wake({false, name});
    for (size_t size = 0; has_prefixes && size <= name.size(); ++size) {
      Wake({true, name.substr(0, size)});
    }
  }
}

void RowWaiters::Wake(Topic topic) {
  const auto first = waiters_.lower_bound({topic, 0});
  if (first == waiters_.end() || first->first.first != topic) return;
  woken_.insert(std::move(topic));
  if (look_ != 0) return;
  look_ = node_->env().loop->After(Duration(), [this] { LookAtWoken(); });
}

// No reply takes another waiter away: new ones come in a later turn.
void RowWaiters::LookAtWoken() {
  look_ = 0;
  for (const Topic& topic : std::exchange(woken_, {})) {
    const uint64_t index = IndexNow(topic);
    auto it = waiters_.lower_bound({topic, 0});
    while (it != waiters_.end() && it->first.first == topic) {
      const auto waiter = it++;
      if (index > waiter->second.after || index < waiter->second.found) {
        Take(waiter)(index);
      }
    }
  }
}

}  // namespace jaco::server
