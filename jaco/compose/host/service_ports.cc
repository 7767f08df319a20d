// Converts the ports of a compose service. Tasks share their node's network, so
// every port that a task listens on is a port of the node.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "jaco/compose/host/service.h"
#include "jaco/compose/loader/ports.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

Mapping LongMapping(const Document& document, const Value& given) {
  Keys keys(document, &given, "ports");
  Mapping mapping{
      document.Text(keys["host_ip"]), document.Text(keys["published"]),
      document.Text(keys["target"]), document.Text(keys["protocol"])};
  document.Choice(keys["mode"], {"host", "ingress"});
  keys.WarnOfUseless({"name", "app_protocol"});
  keys.RefuseRest();
  return mapping;
}

std::optional<PortRange> PortsOf(const Document& document, const Value& given) {
  const Mapping mapping = given.IsScalar() ? ShortMapping(document.Text(&given))
                                           : LongMapping(document, given);
  const std::optional<PortRange> range =
      RangeOf(document, given.line, mapping.target);
  if (!range.has_value()) return range;
  if (!mapping.protocol.empty() && mapping.protocol != "tcp" &&
      mapping.protocol != "udp") {
    document.Refuse(given.line, "the protocol ", Quoted(mapping.protocol),
                    " is not supported: use tcp or udp");
  } else if (!mapping.published.empty() &&
             (mapping.published == "0" ||
              RangeOf(document, given.line, mapping.published) != range)) {
    document.Refuse(given.line, "the port ", Quoted(mapping.target),
                    " cannot be published as ", Quoted(mapping.published),
                    ": tasks share the network of their node, so use the same "
                    "port on both sides and make the program listen on it");
  } else if (!mapping.address.empty() && mapping.address != "0.0.0.0") {
    document.Refuse(given.line, "a port cannot be restricted to the address ",
                    Quoted(mapping.address),
                    ": tasks share the network of their node, so make the "
                    "program listen on that address");
  } else {
    return range;
  }
  return std::nullopt;
}

}  // namespace

void FillPorts(const Document& document, Keys& keys, jobs::Group& group) {
  jobs::Service& service = *group.mutable_services(0);
  std::map<std::string, uint32_t> labels;
  int refused_line = 0;  // A range has many entries, but gets one error.
  for (const Value* list : {keys["ports"], keys["expose"]}) {
    for (const Value& given : document.Items(list)) {
      if (given.line == refused_line) continue;
      const std::optional<PortRange> range = PortsOf(document, given);
      if (!range.has_value()) {
        refused_line = given.line;
        continue;
      }
      if (service.port().empty()) service.set_port(absl::StrCat(range->first));
      for (uint32_t port = range->first; port <= range->second; ++port) {
        labels[absl::StrCat(port)] = port;
        if (labels.size() > jobs::kPortsMax)
          return document.Refuse(given.line, "a service can have at most ",
                                 jobs::kPortsMax, " ports");
      }
    }
  }
  for (const auto& [label, number] : labels) {
    jobs::Port& port = *group.add_ports();
    port.set_label(label);
    port.set_number(number);
  }
}

}  // namespace jaco::compose
