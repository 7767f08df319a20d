// Every server of a federated region regularly calls each other region. The two
// exchange what they know about the members, so that joins, removals and new
// addresses spread, and the server learns how the other region is.

#ifndef JACO_JACO_REGIONS_REGION_MONITOR_H_
#define JACO_JACO_REGIONS_REGION_MONITOR_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/env/event_loop.h"
#include "jaco/regions/federation.pb.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::regions {

// A region as this server sees it.
struct RegionView {
  enum class State {
    kLocal,        // It is this region.
    kAlive,        // It has responded to the last call.
    kUnreachable,  // The last call has failed.
    kUnknown,      // The first call is still in progress.
  };

  Region region;  // Only the name is set for a region without a key.
  State state = State::kUnknown;
  std::string error = {};                       // Why it is unreachable.
  std::optional<absl::Time> last_contact = {};  // Since this server started.
  RegionStatus status = {};  // As of `last_contact`, or now for this region.
};

// Returns the name of `state`, such as "alive".
absl::string_view StateName(RegionView::State state);

// Must be used on the event loop thread.
class RegionMonitor final : public server::Service {
 public:
  static constexpr absl::string_view kName = "region_monitor";
  static constexpr Duration kInterval = Seconds(2);

  // The arguments must outlive this object.
  RegionMonitor(server::NodeHandle* node, RegionCalls* calls,
                server::OperatorApi* operators);
  ~RegionMonitor() override { node_->env().loop->Cancel(timer_); }
  RegionMonitor(const RegionMonitor&) = delete;
  RegionMonitor& operator=(const RegionMonitor&) = delete;

  // Returns this region and the other members, by name. Returns none if the
  // cluster is not a region.
  std::vector<RegionView> Views() const;
  // Returns the view of another member.
  RegionView ViewOf(const Region& member) const;

  // Sets the source of the field `copy` in this region's status. It must not
  // call Views.
  void DescribeCopyWith(std::function<RegionStatus::Copy()> describe) {
    describe_copy_ = std::move(describe);
  }

  // Sets the function that is called with each status of another member.
  using ContactWatcher =
      std::function<void(const Region&, const RegionStatus&)>;
  void OnContact(ContactWatcher watcher) { on_contact_ = std::move(watcher); }

  void Start() override { Wake(); }
  void Collect(Metrics* metrics) override;

 private:
  struct Contact {
    bool calling = false;
    bool responded = false;  // The last call has succeeded.
    std::string error;
    std::optional<absl::Time> last_contact;
    std::string digest;  // Of that region's rows.
    RegionStatus status;
    // The key of this region that the other one has confirmed to be removed.
    std::string knows_removal_of;
  };

  const FederationState& state() const { return calls_.state(); }
  void Wake();
  void Arm(Duration delay);
  void Tick();
  void AnnounceThisServer();
  void Call(const Region& region);
  void OnResponse(const Region& region, const std::string& own_key,
                  const absl::StatusOr<std::string>& payload);
  void OnFailure(const Region& region, const absl::Status& status);
  void Serve(const std::string& key, absl::string_view payload,
             RegionCalls::Reply reply);
  void MergeFrom(const std::string& key, const Regions& regions);
  void Propose(FederationChange change);
  RegionStatus OwnStatus() const;

  server::NodeHandle* const node_;
  RegionCalls& calls_;
  server::OperatorApi& operators_;
  std::function<RegionStatus::Copy()> describe_copy_;
  ContactWatcher on_contact_;
  env::TimerId timer_ = 0;
  bool proposing_ = false;
  std::map<std::string, Contact> contacts_;  // By key.
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_REGION_MONITOR_H_
