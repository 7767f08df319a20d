// Blocking queries: readers who wait for the next change of some rows.

#ifndef JACO_SERVER_ROW_WAITERS_H_
#define JACO_SERVER_ROW_WAITERS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/types/span.h"
#include "jaco/server/election_hold.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/wait.h"

namespace jaco::server {

// Loop thread.
class RowWaiters {
 public:
  // Beyond this the oldest wait ends early. A server has fewer connections, so
  // most of those have lost their client.
  static constexpr size_t kWaitersMax = 40'000;

  // The row with this name, or all whose names begin with it. A name is a row's
  // key without the prefix of its table.
  struct Topic {
    bool is_prefix = false;
    std::string name;

    friend auto operator<=>(const Topic&, const Topic&) = default;
  };
  // Gives the index of the topic's last change.
  using IndexOf = std::function<uint64_t(const Topic&)>;

  // `node` outlives this. `table` is the prefix of the rows' keys.
  RowWaiters(Node* node, absl::string_view table, IndexOf index_of);
  ~RowWaiters();
  RowWaiters(const RowWaiters&) = delete;
  RowWaiters& operator=(const RowWaiters&) = delete;

  // The errors are those of ElectionHold::Read, also at the end of the time: a
  // server that is cut off does not say that nothing has changed.
  void Await(Topic topic, const Wait& wait, Reply<uint64_t> reply);
  // All waits end now, and later ones at once.
  void End();

  size_t size() const { return waiters_.size(); }

 private:
  struct Waiter {
    uint64_t found = 0;  // the index when it came
    uint64_t after = 0;
    bool stale = false;
    Reply<uint64_t> reply;
    env::TimerId timer = 0;
  };
  using Key = std::pair<Topic, uint64_t>;  // with a number of its own
  using Waiters = std::map<Key, Waiter>;

  uint64_t IndexNow(const Topic& topic) const;
  void Begin(Topic topic, const Wait& wait, Reply<uint64_t> reply);
  void OnChanges(absl::Span<const fsm::RowChange> changes);
  void Wake(Topic topic);
  void LookAtWoken();
  Reply<uint64_t> Take(Waiters::iterator waiter);
  void TimeOut(Waiters::iterator waiter);

  Node* const node_;
  const size_t table_bytes_;
  const IndexOf index_of_;
  ElectionHold hold_;
  Waiters waiters_;
  std::map<uint64_t, Waiters::iterator> by_number_;
  uint64_t numbers_ = 0;
  std::set<Topic> woken_;
  env::TimerId look_ = 0;
  bool ended_ = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ROW_WAITERS_H_
