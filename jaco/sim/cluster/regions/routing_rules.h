// Checks which servers serve a request, given what they know about the members
// of their federation.

#ifndef JACO_SIM_CLUSTER_REGIONS_ROUTING_RULES_H_
#define JACO_SIM_CLUSTER_REGIONS_ROUTING_RULES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

// Receives the violations that a checker of regions finds.
using ReportViolation =
    std::function<void(absl::string_view invariant, std::string detail)>;

class RoutingRules {
 public:
  // What a server has applied.
  struct Knowledge {
    NodeNumber node = kWorld;
    uint64_t start = 0;  // Identifies the incarnation.
    int cluster = 0;     // A rebuilt or restored region is another cluster.
    std::string region;
    uint64_t index = 0;
    std::string key = {};  // Of its own region, if it has one.
    std::set<std::string> members = {};
    std::set<std::string> removed = {};
  };

  // What a client wants.
  struct Intent {
    std::string text;
    NodeNumber entry = kWorld;  // The server to which it sends the request.
    std::string region;         // The region that it names.
    std::string acts_in;        // That region, or its authority.
    std::string may_act_in = {};
  };

  explicit RoutingRules(ReportViolation report) : report_(std::move(report)) {}

  // Must be called when a server has started or has applied entries.
  void OnApplied(Knowledge knowledge, Instant now);
  // Returns the tag of a new request, which is not 0.
  uint64_t OnSent(Intent intent, Instant now);
  // The router of `node` has got the request.
  void OnHandled(uint64_t tag, NodeNumber node);
  // The router of `node` has responded itself, with `status`.
  void OnResponded(uint64_t tag, NodeNumber node, int status);
  // `cluster` was told that it has joined with `token`.
  void OnJoined(const std::string& token, int cluster);

 private:
  struct Server {
    bool HadRemoved(const std::string& key, Instant before) const;

    Knowledge knows;
    std::map<std::string, Instant> removed_at;  // In this incarnation.
  };
  struct Cluster {
    std::set<std::string> own_keys;
    std::set<std::string> ever_trusted;
    std::map<std::string, uint64_t> removed_by_index;
  };
  struct Sent {
    Intent intent;
    Instant at;
    uint64_t start = 0;  // These three describe the entry server at that time.
    int cluster = 0;
    std::string key;
  };

  ReportViolation report_;
  std::map<NodeNumber, Server> servers_;
  std::map<int, Cluster> clusters_;
  std::vector<Sent> sent_;
  std::map<std::string, int> token_users_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_ROUTING_RULES_H_
