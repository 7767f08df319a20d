// The cluster's switches, which are on in a new cluster and off in an upgraded
// one.

#ifndef JACO_JACO_JOBS_MODEL_SWITCHES_H_
#define JACO_JACO_JOBS_MODEL_SWITCHES_H_

#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

inline constexpr auto kSwitchUnset = SchedulerConfig::SWITCH_UNSET;
inline constexpr auto kSwitchOn = SchedulerConfig::SWITCH_ON;
inline constexpr auto kSwitchOff = SchedulerConfig::SWITCH_OFF;

struct ClusterSwitch {
  const char* member;  // In the API's scheduler configuration.
  const char* flag;
  const char* label;
  const char* help;
  SchedulerConfig::Switch (SchedulerConfig::*get)() const;
  void (SchedulerConfig::*set)(SchedulerConfig::Switch);
};

inline constexpr ClusterSwitch kClusterSwitches[] = {
    {"ClientAddresses", "--client-addresses", "Client addresses:",
     "Let replicas see their clients' addresses on published ports, which then "
     "bypass a firewall's input rules",
     &SchedulerConfig::client_addresses,
     &SchedulerConfig::set_client_addresses},
    {"LabelRoutes", "--label-routes", "Routes from labels:",
     "Turn the labels and tags of Traefik, Fabio and nginx-proxy into routes "
     "when a stack or job is submitted",
     &SchedulerConfig::label_routes, &SchedulerConfig::set_label_routes},
    {"TaskAPI", "--task-api", "Task API:",
     "Accept workload identities as tokens, and let containers read a node's "
     "Consul catalog",
     &SchedulerConfig::task_api, &SchedulerConfig::set_task_api},
    {"StrictAccess", "--strict-access", "Strict access:",
     "Show a token only the metrics of its namespaces, limit each namespace's "
     "uploads, keep etcd clients from changing uploads, and require permission "
     "to renew a lease",
     &SchedulerConfig::strict_access, &SchedulerConfig::set_strict_access},
};

// Gives each unset switch the value that `value_of` returns for it.
inline void FillUnsetSwitches(SchedulerConfig& config, const auto& value_of) {
  for (const ClusterSwitch& one : kClusterSwitches) {
    if ((config.*one.get)() == kSwitchUnset) (config.*one.set)(value_of(one));
  }
}

}  // namespace jaco::jobs

#endif  // JACO_JACO_JOBS_MODEL_SWITCHES_H_
