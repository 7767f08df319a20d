// Converts `platform` and `deploy.placement`.

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/placement.h"
#include "jaco/jobs/model/constraint.h"

namespace jaco::compose {
namespace {

// Returns the attribute for one of Swarm's names, or an empty string.
std::string NodeAttributeOf(absl::string_view name) {
  if (absl::ConsumePrefix(&name, "node.labels.") ||
      absl::ConsumePrefix(&name, "engine.labels."))
    return absl::StrCat("${meta.", name, "}");
  if (name == "node.hostname") return std::string(kNodeName);
  if (name == "node.id") return "${node.unique.id}";
  if (name == "node.platform.os") return "${attr.kernel.name}";
  return name == "node.platform.arch" ? "${attr.kernel.arch}" : "";
}

void AddSwarmConstraint(MeshService& service, const Value& given) {
  const bool differs = absl::StrContains(given.text, "!=");
  const std::pair<absl::string_view, absl::string_view> sides =
      absl::StrSplit(given.text, absl::MaxSplits(differs ? "!=" : "==", 1));
  const absl::string_view name = absl::StripAsciiWhitespace(sides.first);
  const std::string wanted(absl::StripAsciiWhitespace(sides.second));
  if (name == "node.role")
    return service.document.Warn(given.line,
                                 "\"node.role\" has no effect: any node with "
                                 "an agent can run the service");
  const std::string attribute = NodeAttributeOf(name);
  if (attribute.empty() || wanted.empty())
    return service.Refuse(
        given, "the constraint " + Quoted(given.text),
        "compare node.hostname or node.labels.NAME with == or !=");
  AddConstraint(attribute, differs ? "!=" : "=", wanted, service.group);
}

void RequirePlatform(MeshService& service, const Value& given) {
  absl::string_view rest = given.text;
  if (rest == "linux") return;
  if (!absl::ConsumePrefix(&rest, "linux/") && absl::StrContains(rest, '/'))
    return service.Refuse(given, "platform " + Quoted(given.text),
                          "use an image for Linux");
  AddConstraint(
      "${attr.cpu.arch}", "=",
      absl::StrReplaceAll(rest.substr(0, rest.find('/')),
                          {{"x86_64", "amd64"}, {"aarch64", "arm64"}}),
      service.group);
}

}  // namespace

void FillConstraints(MeshService& service) {
  const Document& document = service.document;
  if (const Value* platform = service.Given("platform"))
    RequirePlatform(service, *platform);
  Keys keys(document, service.deploy["placement"], "placement");
  for (const Value& given : document.Items(keys["constraints"]))
    AddSwarmConstraint(service, given);
  for (const Value& given : document.Items(keys["preferences"])) {
    jobs::Spread& spread = *service.group.add_spreads();
    spread.set_attribute(NodeAttributeOf(TextAt(given, "spread")));
    spread.set_weight(100);
    if (spread.attribute().empty())
      service.Refuse(given, "this preference", "use spread: node.labels.NAME");
  }
  if (const uint32_t max = document.Count(keys["max_replicas_per_node"], 0);
      max > 0)
    AddConstraint("${node.unique.id}", jobs::kDistinctProperty,
                  max == 1 ? "" : absl::StrCat(max), service.group);
  keys.RefuseRest();
}

}  // namespace jaco::compose
