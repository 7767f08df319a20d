// The overlay, jaco.yaml: what a compose file does not say about a cluster.

#ifndef JACO_JOBS_COMPOSE_OVERLAY_H_
#define JACO_JOBS_COMPOSE_OVERLAY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "jaco/jobs/compose/document.h"
#include "jaco/jobs/job.pb.h"

namespace jaco::jobs::compose {

// An entry of `services`.
struct Override {
  int line = 0;
  std::optional<uint32_t> replicas;
  std::string placement;  // spread, pack, hosts or global; empty: not set
  std::set<std::string> hosts;
};

struct Overlay {
  std::string deployment = "compose";
  std::string environment;  // a path; empty: not set
  std::map<std::string, Override> services;
};

Overlay OverlayOf(const Document& document, const Value& root);

// Sets the count, and says where the copies go. A global service is left to the
// caller.
void Place(const Document& document, const Override& given, Group& group);

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_OVERLAY_H_
