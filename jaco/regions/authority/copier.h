// The leader of a following region polls the authoritative region, and proposes
// the changes that copy_plan.h derives from the response.
//
// The copy never goes backwards. A response comes from a linearizable read, and
// its commands apply only if the version of the row Following is still what it
// was before the request was sent.

#ifndef JACO_JACO_REGIONS_AUTHORITY_COPIER_H_
#define JACO_JACO_REGIONS_AUTHORITY_COPIER_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/regions/authority/authority.pb.h"
#include "jaco/regions/authority/mirror.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

inline constexpr char kPollCall[] = "authority.copy";

// Must be used on the event loop thread.
class Copier {
 public:
  // How long a poll waits for a change.
  static constexpr Duration kPollWait = Seconds(5);
  static constexpr Duration kRetryPause = Milliseconds(500);
  // Shorter failures, such as an election in the other region, are not
  // reported.
  static constexpr Duration kReportAfter = Seconds(2);

  // The arguments must outlive this object.
  Copier(server::NodeHandle* node, RegionCalls* calls)
      : node_(node), calls_(*calls) {}
  ~Copier() { node_->env().loop->Cancel(timer_); }
  Copier(const Copier&) = delete;
  Copier& operator=(const Copier&) = delete;

  // These are called by the watchers of the state, and only schedule work.
  void OnStateMoved();
  void OnRows(absl::Span<const fsm::RowChange> changes);
  // Ends a waiting poll, because something has changed in this region.
  void Interrupt();

  // Returns why this server, as the leader, could not write its last change, or
  // an empty string. The state cannot record such an error.
  const std::string& write_error() const { return write_error_; }

 private:
  const Following& following() const;
  bool HasWork() const;
  void Arm(Duration delay);
  void Begin();
  void Poll(const Region& authority);
  void OnResponse(const absl::StatusOr<std::string>& payload);
  void Reconcile(int rounds);
  // Proposes `commands` one after the other, and stops at the first error.
  void ProposeAll(std::deque<AuthorityChange> commands,
                  absl::AnyInvocable<void(bool ok)> done);
  void Fail(const absl::Status& status);

  server::NodeHandle* const node_;
  RegionCalls& calls_;
  env::TimerId timer_ = 0;
  bool running_ = false;  // A timer, call or proposal will continue the work.
  uint64_t poll_ = 0;     // The responses to earlier polls are ignored.
  bool poll_waits_ = false;
  bool is_settled_ = false;  // Nothing is left to do until a row changes.
  std::optional<Instant> failing_since_;
  std::string write_error_;

  Mirror mirror_;
  std::string own_key_;         // With which `mirror_` was fetched.
  std::set<std::string> open_;  // The keys to compare next.
  bool all_open_ = true;
  uint64_t version_ = 0;  // What the state has unless another has changed it.
  AuthorityChange::Merge offer_;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_COPIER_H_
