// The state that the steps of a drill share.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_CONTEXT_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_CONTEXT_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/cluster/lifecycle/site_faults.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

// What a cluster must contain.
struct DrillData {
  KeyModel store;
  std::set<std::string> users;  // Of the etcd API. Each has a role of its name.
  bool auth_enabled = false;
  std::set<size_t> records;  // Positions in DrillContext::records.
};

// A token, operator, policy, variable or job.
struct DrillRecord {
  ApiRequest read;     // Succeeds if and only if the record exists.
  std::string marker;  // A part of the response.
};

struct DrillCluster {
  ServerSetup setup;
  ServerList servers = {};
  NodeNumber learner = kWorld;  // One of `servers` that awaits its promotion.
  DrillData data = {};
};

struct DrillContext {
  DrillContext(const DrillSite::Start& start, Trace& trace, Findings& findings)
      : site(start, trace, findings), prng(start.seed) {}

  void ArmFaults() { faults.Arm(prng.Next()); }
  // Returns a number that no earlier call has returned.
  int NextNumber() { return ++last_number; }

  // Reports a violation of `invariant` unless `holds`. Returns site.ok().
  template <typename... Parts>
  bool Expect(bool holds, absl::string_view invariant, const Parts&... detail) {
    if (!holds) site.Report(invariant, absl::StrCat(detail...));
    return site.ok();
  }

  DrillSite site;
  Prng prng;
  SiteFaults faults{site};
  SiteClient client{site, faults, prng};
  SimFileSystem operator_files{Prng(0)};
  bool rocksdb = false;
  int last_number = 0;
  // The records that any cluster has ever had.
  std::vector<DrillRecord> records;
  // Leases whose grant was sent only once, so that no delayed copy can revive
  // them.
  std::set<int64_t> revocable;
  // The highest revision that the operator's clients have seen.
  int64_t revision_seen = 1;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_CONTEXT_H_
