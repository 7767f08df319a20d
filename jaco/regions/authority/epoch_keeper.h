// Gives each Raft term of an authoritative region an Epoch, by which the
// regions that follow it notice that it has lost writes.

#ifndef JACO_JACO_REGIONS_AUTHORITY_EPOCH_KEEPER_H_
#define JACO_JACO_REGIONS_AUTHORITY_EPOCH_KEEPER_H_

#include <optional>

#include "jaco/env/event_loop.h"
#include "jaco/raft/types.h"
#include "jaco/regions/authority/authority.pb.h"
#include "jaco/regions/authority/change_feed.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Does nothing in a region that was never asked for a copy. Must be used on the
// event loop thread.
class EpochKeeper {
 public:
  // The arguments must outlive this object.
  EpochKeeper(server::NodeHandle* node, const ChangeFeed* feed)
      : node_(node), feed_(*feed) {}
  ~EpochKeeper() { node_->env().loop->Cancel(timer_); }
  EpochKeeper(const EpochKeeper&) = delete;
  EpochKeeper& operator=(const EpochKeeper&) = delete;

  // Returns true if the state belongs to the newest epoch. Only such a state
  // may be copied.
  bool IsCurrent() const;

  // These only schedule work.
  void OnStateMoved();
  void OnCopyRequested();

 private:
  const Epoch& newest() const;
  std::optional<raft::EntryId> LastApplied() const;
  bool HasWork() const;
  void Propose();

  server::NodeHandle* const node_;
  const ChangeFeed& feed_;
  env::TimerId timer_ = 0;
  bool requested_ = false;
  bool running_ = false;  // A timer or proposal will continue the work.
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_EPOCH_KEEPER_H_
