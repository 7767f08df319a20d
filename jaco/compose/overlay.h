// Parses the overlay, jaco.yaml, which adds cluster settings to a compose file.

#ifndef JACO_COMPOSE_OVERLAY_H_
#define JACO_COMPOSE_OVERLAY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/compose/compose.h"
#include "jaco/compose/loader/document.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

// An entry of `services`.
struct Override {
  int line = 0;
  std::optional<uint32_t> replicas;
  std::string placement;  // spread, pack, hosts or global. Empty if not set.
  std::set<std::string> hosts;
  bool waits_for_node = false;
  std::set<std::string> networks;  // If not empty, replaces the service's.
  std::vector<jobs::Action> backup_hooks;
  std::string schedule;   // A cron pattern. Empty if not set.
  std::string time_zone;  // Of the schedule.
};

// An entry of `routes`.
struct Route {
  int line = 0;
  std::string service;
  jobs::IngressRoute route;  // The port is 0 if it is not set.
};

// An entry of `paths`, which says what the source of a bind mount becomes.
struct PathChoice {
  int line = 0;
  std::string path;
  std::string use;  // files, volume, seeded_volume or host.
};

struct Overlay {
  // Returns the entry for a service, or an empty one.
  Override Of(const std::string& service) const {
    return services.contains(service) ? services.at(service) : Override();
  }

  std::string deployment;  // Empty if not set.
  // The path of an environment file. Empty if not set.
  std::string environment;
  // Whether the variables of the process take part in interpolation.
  bool shell_environment = true;
  std::map<std::string, Override> services;
  std::optional<ComposeForm> form;
  std::vector<Route> routes;
  std::string node_pool;
  bool acme = true;
  std::string acme_email;
  std::optional<bool> label_routes;
  std::vector<PathChoice> paths;
  // The lines and names of the keys that need ComposeForm::kMesh.
  std::vector<std::pair<int, std::string>> mesh_keys;
};

Overlay OverlayOf(const Document& document, const Value& root);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_OVERLAY_H_
