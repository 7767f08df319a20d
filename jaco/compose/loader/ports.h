// Parses port mappings.

#ifndef JACO_COMPOSE_LOADER_PORTS_H_
#define JACO_COMPOSE_LOADER_PORTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/compose/loader/scope.h"

namespace jaco::compose {

// Only `target` is required, and ports may be ranges.
struct Mapping {
  std::string address;
  std::string published;
  std::string target;
  std::string protocol;
};

// Splits the short syntax, [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL].
Mapping ShortMapping(absl::string_view text);

// The first and the last port.
using PortRange = std::pair<uint32_t, uint32_t>;
// Parses "80" or "80-89". Records a problem at `line` for any other text.
std::optional<PortRange> RangeOf(const Document& document, int line,
                                 absl::string_view text);

// Rewrites a service's `ports` in the long syntax, with one entry for each
// target port.
void ExpandPorts(const Scope& scope, Value& ports);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_PORTS_H_
