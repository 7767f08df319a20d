// Checks one watch stream. It predicts the response to each request and the
// exact events of each watch.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_WATCH_CHECKER_H_
#define JACO_SIM_CLUSTER_KV_MODEL_WATCH_CHECKER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/model/call_checker.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

class WatchChecker {
 public:
  using Events = google::protobuf::RepeatedPtrField<mvccpb::Event>;

  struct Watch {
    CallPtr creation;
    pb::WatchCreateRequest request;
    Span span;         // The keys of `request`.
    int64_t next = 0;  // The first revision that is not accounted for.
    bool starts_compacted = false;
    Events fragments;
    std::vector<std::pair<Instant, MessagePtr>> deliveries;  // The last few.
    int silent_rounds = 0;
    int64_t notifications = 0;
    Instant notified;
  };

  // A server must send what it owes within this many calls of OnRoundTrip.
  static constexpr int kRoundsMax = 8;
  // The servers' setting. Two intervals must fit into kRoundsMax round trips.
  static constexpr Duration kProgressInterval = Milliseconds(400);

  WatchChecker(std::string track, const CallChecker& calls, Findings& findings)
      : track_(std::move(track)),
        calls_(calls),
        model_(calls.model()),
        findings_(findings) {}

  // `call` holds a create, cancel or progress request.
  void OnRequest(const CallPtr& call);
  // Returns the create request that gets the next response, or nullptr.
  CallPtr NextCreation() const;
  // `message` is a WatchResponse.
  void OnResponse(const MessagePtr& message, Instant now);

  // Records that the key store has responded to a request, which was sent a
  // while after the previous such response. Unlike a timeout, a count of round
  // trips is not affected by pauses and stalled disks.
  void OnRoundTrip();
  // Restarts the count of round trips, because the client is not reading.
  void OnBackpressure();

  // Returns true if all events and responses have arrived.
  bool IsUpToDate() const;
  // Reports what is missing. Requires !IsUpToDate().
  void ReportMissing() const;

  // Returns true once a watch was notified in two consecutive intervals.
  bool has_kept_pace() const { return has_kept_pace_; }
  const std::map<int64_t, Watch>& watches() const { return watches_; }

 private:
  void OnCreated(const MessagePtr& message, Instant now);
  absl::string_view RefusalOf(const pb::WatchCreateRequest& request) const;
  void OnCanceled(const pb::WatchResponse& response, const Watch& watch);
  // Drops the leading cancel requests, which must have been for unknown IDs.
  // Returns true if it stops after one for `id`.
  bool SkipCancels(std::optional<int64_t> id);
  void OnEvents(const pb::WatchResponse& response, Watch& watch);
  void CheckEvents(const Events& events, Watch& watch);
  void OnNotification(Instant now, Watch& watch);
  void OnProgress(int64_t revision, Watch& watch);
  // Returns the first revision up to `last` that `watch` is owed, or 0.
  int64_t FirstOwed(const Watch& watch, int64_t last) const;
  bool OwesProgress(int64_t revision) const;
  // Returns the first create or cancel request that needs a response, or
  // nullptr.
  CallPtr FirstUnanswered() const;
  void Report(const Watch& watch, int64_t revision,
              absl::string_view problem) const;
  void Report(absl::string_view problem,
              std::vector<Evidence> evidence = {}) const;

  const std::string track_;
  const CallChecker& calls_;
  const EtcdModel& model_;
  Findings& findings_;
  std::deque<CallPtr> requests_;  // Creates and cancels, in order.
  std::map<int64_t, Watch> watches_;
  int64_t next_id_ = 0;
  int64_t revision_ = 0;  // From the last header.
  // For each progress request without a response of its own, the revision that
  // the member had shown before. One response may serve several requests.
  std::deque<int64_t> progress_floors_;
  CallPtr progress_request_;  // Sent since the last progress response.
  int progress_rounds_ = 0;
  bool has_kept_pace_ = false;
};

// Returns true if `response` rejects a watch for lack of permission.
bool IsDenial(const pb::WatchResponse& response);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_WATCH_CHECKER_H_
