#include "jaco/jobs/compose/overlay.h"

#include <utility>

#include "absl/strings/str_join.h"
#include "jaco/jobs/model/constraint.h"

namespace jaco::jobs::compose {
namespace {

constexpr absl::string_view kHostName = "${node.unique.name}";

void AddHosts(const Document& document, const Value* hosts, Override& service) {
  if (service.placement != "hosts") {
    if (hosts != nullptr)
      document.Warn(hosts->line,
                    "hosts has no effect without placement: hosts");
    return;
  }
  for (const Value& host : document.Items(hosts)) {
    const std::string name = document.Text(&host);
    if (name.empty() || name.find_first_of(", ") != name.npos)
      document.Misfit(host, "the name of a node", name);
    service.hosts.insert(name);
  }
  if (service.hosts.empty())
    document.Refuse(service.line, "placement: hosts needs a list of hosts");
}

void AddOverride(const Document& document, const Value& given,
                 Overlay& overlay) {
  Keys keys(document, &given, "an entry of services");
  Override service{.line = given.line};
  const std::string name = document.Text(keys["name"]);
  if (const Value* replicas = keys["replicas"])
    service.replicas = document.Count(replicas, 1);
  service.placement =
      document.Choice(keys["placement"], {"spread", "pack", "hosts", "global"});
  AddHosts(document, keys["hosts"], service);
  keys.RefuseRest({{"networks", "tasks share the network of their node"}});
  if (service.placement == "global" && service.replicas.has_value()) {
    document.Refuse(given.line, "service ", Quoted(name),
                    " uses placement=global; remove replicas");
  }
  if (name.empty()) {
    document.Refuse(given.line, "an entry of services needs a name");
  } else if (!overlay.services.emplace(name, std::move(service)).second) {
    document.Refuse(given.line, "service ", Quoted(name), " has two entries");
  }
}

void AddConstraint(absl::string_view left, absl::string_view operand,
                   const std::string& right, Group& group) {
  Constraint& constraint = *group.add_constraints();
  constraint.set_left(std::string(left));
  constraint.set_operand(std::string(operand));
  constraint.set_right(right);
}

}  // namespace

Overlay OverlayOf(const Document& document, const Value& root) {
  Keys keys(document, &root, "the overlay");
  Overlay overlay;
  const Value* name = keys["deployment"];
  overlay.deployment = document.Text(name);
  if (name != nullptr && !IsName(overlay.deployment)) {
    document.Misfit(*name, kNameRule, overlay.deployment);
  }
  overlay.environment = document.Text(keys["environment"]);
  overlay.shell_environment = document.Flag(keys["shell_environment"], false);
  for (const Value& service : document.Items(keys["services"]))
    AddOverride(document, service, overlay);
  document.Choice(keys["acme"], {"off"});
  keys.RefuseRest(
      {{"routes acme_email", "there is no ingress; run a proxy as a service"}});
  return overlay;
}

void Place(const Document& document, const Override& given, Group& group) {
  group.set_count(given.replicas.value_or(group.count()));
  if (given.placement == "hosts") {
    if (!given.hosts.empty() && group.count() > given.hosts.size()) {
      document.Refuse(given.line, "cannot place ", group.count(),
                      " replicas on ", given.hosts.size(), " pinned hosts");
    }
    AddConstraint(kHostName, "set_contains_any",
                  absl::StrJoin(given.hosts, ","), group);
    AddConstraint("", kDistinctHosts, "true", group);
  } else if (given.placement != "pack") {
    Spread& spread = *group.add_spreads();
    spread.set_attribute(std::string(kHostName));
    spread.set_weight(100);
  }
}

}  // namespace jaco::jobs::compose
