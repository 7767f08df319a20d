// What the etcd clients of a world share: the checker, their tokens, and what
// is known about each server.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_CLIENT_CONTEXT_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_CLIENT_CONTEXT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/model/call_checker.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/world/profile.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim::key_api {

class ClientContext {
 public:
  using Task = std::function<void()>;
  using TokenPtr = std::shared_ptr<const Token>;

  // `world` must outlive the context.
  explicit ClientContext(World& world);
  ~ClientContext() { world_.queue().CancelAll(owner_); }
  ClientContext(const ClientContext&) = delete;
  ClientContext& operator=(const ClientContext&) = delete;

  // Feeds new entries to the checker, and then runs the deferred tasks.
  void AfterEvent();
  // Runs `task` after the current event, when the model has every entry that
  // the event committed.
  void Defer(Task task) { deferred_.push_back(std::move(task)); }
  // Runs `task` as an event of `node`, so not while that node is paused.
  EventId After(Duration delay, Task task, NodeNumber node = kWorld);
  // Cancels all timers and stops automatic compaction.
  void Stop();

  // Returns the record of a call that is about to be sent to `node`.
  CallPtr NewCall(const std::string& track, absl::string_view method,
                  MessagePtr request, TokenPtr token, NodeNumber node);
  // Completes `view` when the response arrives.
  void CloseView(NodeNumber node, ServerView& view);
  // Records that the server of `view` has shown `revision` to a client.
  void OnShown(NodeNumber node, const ServerView& view, int64_t revision);

  NodeNumber DrawServer(Prng& prng);
  // Returns true if the leader's configuration contains the node.
  bool IsMember(NodeNumber node);

  // The latest token of each user, or nullptr, and all tokens ever issued.
  std::map<std::string, TokenPtr>& tokens() { return tokens_; }
  std::vector<TokenPtr>& old_tokens() { return old_tokens_; }

  // While this is set, alarms are raised on purpose and must not be cleared.
  bool keeps_alarms() const { return keeps_alarms_; }
  void set_keeps_alarms(bool keeps) { keeps_alarms_ = keeps; }

  World& world() { return world_; }
  const Profile& profile() const { return profile_; }
  CallChecker& checker() { return checker_; }
  const EtcdModel& model() const { return checker_.model(); }

 private:
  struct Server {
    uint64_t incarnation = 0;
    uint64_t member = 0;
    uint64_t durable = 0;   // The last index that was applied and on disk.
    uint64_t replayed = 0;  // `durable` at the latest start.
    int64_t revision = 0;
  };

  void Follow(NodeNumber node);
  void ShowLeases(const State::Leases& before, const raft::Entry& entry);
  ServerView ViewOf(NodeNumber node);

  World& world_;
  const EventOwner owner_;
  const Profile profile_;
  CallChecker checker_;
  raft::LogIndex committed_;
  bool keeps_alarms_ = false;
  PerNode<Server> servers_ = {};
  std::vector<Task> deferred_;
  std::map<std::string, TokenPtr> tokens_;
  std::vector<TokenPtr> old_tokens_;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_CLIENT_CONTEXT_H_
