#include "jaco/compose/host/groups.h"

#include "jaco/compose/host/host_names.h"
#include "jaco/compose/host/service.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/placement.h"

namespace jaco::compose {
namespace {

constexpr Refused kRefusedAtTop[] = {
    {"volumes",
     "tasks only have the directories /local and /alloc, which are deleted "
     "with the allocation"},
    {"networks", "tasks share the network of their node"},
    {"configs secrets", "use environment or env_file, or a job with templates"},
    {"models", ""},
};

bool HasOnlyDefaultNetwork(const Value& root) {
  const auto networks = ItemsAt(root, "networks");
  return networks.size() == 1 && networks[0].items.size() == 1 &&
         TextAt(networks[0], "name") == TextAt(root, "name") + "_default";
}

}  // namespace

void AddHostGroups(const Document& document, const Value& root,
                   const Overlay& overlay, const jobs::Group& usual,
                   jobs::Job& job) {
  Keys keys(document, &root, "the file");
  keys["name"];
  keys["services"];
  if (HasOnlyDefaultNetwork(root)) keys["networks"];
  keys.RefuseRest(kRefusedAtTop);
  for (const auto& [line, key] : overlay.mesh_keys)
    document.Refuse(line, Quoted(key), " needs network: mesh in the overlay");
  Placer placer(document, overlay);
  for (const auto& [name, service] : ByName(ItemsAt(root, "services"))) {
    jobs::Group& group = *job.add_groups() = usual;
    placer.Place(*service, FillGroup(document, *service, group), group);
    group.mutable_services(0)->add_tags(job.id());
  }
  job.set_type(placer.Finish());
  if (document.reading().ok()) WarnOfHostNames(document, root);
}

}  // namespace jaco::compose
