// Parses the overlay, jaco.yaml, which adds cluster settings to a compose file.

#ifndef JACO_JOBS_COMPOSE_OVERLAY_H_
#define JACO_JOBS_COMPOSE_OVERLAY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "jaco/jobs/compose/loader/document.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs::compose {

// An entry of `services`.
struct Override {
  int line = 0;
  std::optional<uint32_t> replicas;
  std::string placement;  // spread, pack, hosts or global. Empty if not set.
  std::set<std::string> hosts;
};

struct Overlay {
  std::string deployment;  // Empty if not set.
  // The path of an environment file. Empty if not set.
  std::string environment;
  // Whether the variables of the process take part in interpolation.
  bool shell_environment = true;
  std::map<std::string, Override> services;
};

Overlay OverlayOf(const Document& document, const Value& root);

// Sets the group's count and placement rules. The caller handles global
// services.
void Place(const Document& document, const Override& given, Group& group);

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_OVERLAY_H_
