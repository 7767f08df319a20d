// Converts the ports of a compose service. Tasks share their node's network, so
// every port that a task listens on is a port of the node.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/compose/service.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::compose {
namespace {

// A port mapping. Only `target` is required, and ports may be ranges.
struct Mapping {
  std::string address;
  std::string published;
  std::string target;
};

using Range = std::pair<uint32_t, uint32_t>;

std::optional<Range> RangeOf(absl::string_view text) {
  const size_t dash = text.find('-');
  Range range;
  if (absl::SimpleAtoi(text.substr(0, dash), &range.first) &&
      absl::SimpleAtoi(dash == text.npos ? text : text.substr(dash + 1),
                       &range.second) &&
      range.first >= 1 && range.first <= range.second &&
      range.second <= UINT16_MAX) {
    return range;
  }
  return std::nullopt;
}

// Parses the short form, [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL].
Mapping ShortMapping(absl::string_view text) {
  if (!absl::ConsumeSuffix(&text, "/tcp")) absl::ConsumeSuffix(&text, "/udp");
  Mapping mapping;
  for (std::string* part : {&mapping.target, &mapping.published}) {
    const size_t colon = text.rfind(':');
    *part = std::string(text.substr(colon + 1));
    text = text.substr(0, colon == text.npos ? 0 : colon);
  }
  mapping.address = std::string(text);
  return mapping;
}

Mapping LongMapping(const Document& document, const Value& given) {
  Keys keys(document, &given, "ports");
  Mapping mapping{document.Text(keys["host_ip"]),
                  document.Text(keys["published"]),
                  document.Text(keys["target"])};
  document.Choice(keys["protocol"], {"tcp", "udp"});
  document.Choice(keys["mode"], {"host", "ingress"});
  keys.WarnOfUseless({"name", "app_protocol"});
  keys.RefuseRest();
  return mapping;
}

std::optional<Range> PortsOf(const Document& document, const Value& given) {
  const Mapping mapping = given.IsScalar() ? ShortMapping(document.Text(&given))
                                           : LongMapping(document, given);
  const std::optional<Range> range = RangeOf(mapping.target);
  if (!range.has_value()) {
    document.Refuse(given.line, Quoted(mapping.target),
                    " is not a port or port range from 1 to 65535");
  } else if (!mapping.published.empty() &&
             RangeOf(mapping.published) != range) {
    document.Refuse(given.line, "the port ", Quoted(mapping.target),
                    " cannot be published as ", Quoted(mapping.published),
                    ": tasks share the network of their node, so use the same "
                    "port on both sides and make the program listen on it");
  } else if (!mapping.address.empty() && mapping.address != "0.0.0.0") {
    document.Refuse(given.line, "a port cannot be restricted to the address ",
                    Quoted(mapping.address),
                    ": tasks share the network of their node, so make the "
                    "program listen on that address");
  }
  return range;
}

}  // namespace

void FillPorts(const Document& document, Keys& keys, Group& group) {
  Service& service = *group.mutable_services(0);
  std::map<std::string, uint32_t> labels;
  for (const Value* list : {keys["ports"], keys["expose"]}) {
    for (const Value& given : document.Items(list)) {
      const std::optional<Range> range = PortsOf(document, given);
      if (!range.has_value()) continue;
      if (service.port().empty()) service.set_port(absl::StrCat(range->first));
      for (uint32_t port = range->first; port <= range->second; ++port) {
        labels[absl::StrCat(port)] = port;
        if (labels.size() > kPortsMax)
          return document.Refuse(given.line, "a service can have at most ",
                                 kPortsMax, " ports");
      }
    }
  }
  for (const auto& [label, number] : labels) {
    Port& port = *group.add_ports();
    port.set_label(label);
    port.set_number(number);
  }
}

}  // namespace jaco::jobs::compose
