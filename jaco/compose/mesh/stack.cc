#include "jaco/compose/mesh/stack.h"

#include <cstddef>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {

Stack::Stack(const Document& document, const Project& project,
             const Overlay& overlay, const ComposeFiles& files)
    : document_(document),
      project_(project),
      overlay_(overlay),
      files_(files),
      name_(TextAt(project.root, "name")),
      services_(ByName(ItemsAt(project.root, "services"))) {
  for (const Value& section : project.root.items)
    sections_[section.name] = ByName(section.items);
  sections_["networks"].merge(ByName(project.unused_networks.items));
  for (const auto& [key, service] : services_) {
    references_["service:" + key] = service;
    if (const Value* container = Find(*service, "container_name"))
      references_["container:" + container->text] = service;
    for (const Value& one : ItemsAt(*service, "depends_on")) {
      awaited_.emplace(one.name, TextAt(one, "condition"));
      if (TextAt(one, "condition") == "service_completed_successfully" &&
          TextAt(one, "required") == "true")
        required_.insert(one.name);
    }
  }
  for (const auto& [key, service] : services_)
    owners_[key] = FindOwner(*service);
}

const Value* Stack::Lookup(const std::string& section,
                           const std::string& key) const {
  if (!sections_.contains(section)) return nullptr;
  const Index& index = sections_.at(section);
  return index.contains(key) ? index.at(key) : nullptr;
}

const Value* Stack::Referenced(absl::string_view reference) const {
  const auto found = references_.find(std::string(reference));
  return found == references_.end() ? nullptr : found->second;
}

std::set<std::string> Stack::NetworksOf(const Value& service) const {
  std::set<std::string> keys = overlay_.Of(service.name).networks;
  if (!keys.empty()) return keys;
  for (const Value& one : ItemsAt(service, "networks")) keys.insert(one.name);
  return keys;
}

const Value* Stack::FindOwner(const Value& service) const {
  const Value* owner = &service;
  for (size_t steps = 0; steps < services_.size(); ++steps) {
    const Value* next = Referenced(TextAt(*owner, "network_mode"));
    if (next == nullptr) next = Referenced(TextAt(*owner, "pid"));
    if (next == nullptr) next = Referenced(TextAt(*owner, "ipc"));
    if (next == nullptr) return owner;
    owner = next;
  }
  return &service;  // The references form a cycle, which FillNetworks refuses.
}

}  // namespace jaco::compose
