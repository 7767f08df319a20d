// Sends HTTP requests to the servers of a RegionWorld, each on a connection of
// its own, and applies the rules that hold for every request.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_CALLER_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_CALLER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/regions/region_world.h"
#include "jaco/sim/cluster/world/env/buffered_stream.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/http/response_reader.h"

namespace jaco::sim {

struct RegionRequest {
  NodeNumber entry = kWorld;
  std::string region = {};  // For `?region=`. Empty for that of `entry`.
  ApiRequest http = {};
  // The request takes effect in the authority of its region.
  bool is_authoritative = false;
  // It takes effect in either of the two.
  bool may_be_authoritative = false;
  // If it is not forwarded, only a fault of its region may fail it.
  bool is_valid = false;
  // A part of the body of every successful response.
  std::string echo = {};
};

// Returns the prefix of the names of the objects that clients create in
// `region`.
std::string MarkOfRegion(absl::string_view region);

// Checks the body of a successful response from `region`.
void CheckRegionResponse(const RegionRequest& request, absl::string_view region,
                         absl::string_view body, const ReportViolation& report);

class RegionCaller {
 public:
  // The status is 0 if no response has arrived. A stream ends at the request's
  // timeout, with what has arrived until then.
  using Done = std::function<void(const ApiResponse&)>;

  // `world` must outlive this object.
  explicit RegionCaller(RegionWorld& world);
  ~RegionCaller() { world_.site().queue().CancelAll(owner_); }
  RegionCaller(const RegionCaller&) = delete;
  RegionCaller& operator=(const RegionCaller&) = delete;

  // `done` may be null, and never runs within this call. `entry` must belong to
  // a cluster.
  void Send(RegionRequest request, Prng prng, Done done = nullptr);
  // Runs the world until the request has ended. Must not be called in an event.
  ApiResponse Call(RegionRequest request);

  bool idle() const { return open_.empty(); }
  uint64_t calls() const { return calls_; }
  uint64_t successes() const { return successes_; }

 private:
  struct Exchange {
    RegionRequest request;
    Done done;
    std::string text = {};
    std::string acts_in = {};
    std::string first_hop = {};  // Empty if it is not forwarded.
    ServerList cluster = {};     // That of the entry server.
    Instant sent = {};
    bool may_suspend_token = false;  // Its cluster did so when it was sent.
    EventId timer = 0;
    ResponseReader reader = ResponseReader();
    std::unique_ptr<BufferedStream> stream = nullptr;
  };

  // Returns the tag.
  uint64_t Address(Exchange& exchange);
  void OnInput(int track);
  bool HasSuspendedTokens(NodeNumber entry) const;
  bool MayLackToken(const Exchange& exchange, int status) const;
  void Finish(int track);
  void Tick();

  RegionWorld& world_;
  const EventOwner owner_;
  StreamHost host_;
  std::map<int, Exchange> open_;  // By the number of the track.
  uint64_t calls_ = 0;
  uint64_t successes_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_CALLER_H_
