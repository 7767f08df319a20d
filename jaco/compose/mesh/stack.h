// Looks up the services and resources of a project, and their relations.

#ifndef JACO_COMPOSE_MESH_STACK_H_
#define JACO_COMPOSE_MESH_STACK_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/compose/compose.h"
#include "jaco/compose/loader/project.h"
#include "jaco/compose/overlay.h"

namespace jaco::compose {

class Stack {
 public:
  using Index = std::map<std::string, const Value*>;

  // The arguments must outlive the object.
  Stack(const Document& document, const Project& project,
        const Overlay& overlay, const ComposeFiles& files);

  const Document& document() const { return document_; }
  const Project& project() const { return project_; }
  const Overlay& overlay() const { return overlay_; }
  const ComposeFiles& files() const { return files_; }
  // Returns true if the job may use feature level 10.
  bool keeps_data() const { return files_.keeps_data; }
  const std::string& name() const { return name_; }
  const Index& services() const { return services_; }

  // Returns an entry of a top-level key, such as "volumes", or null.
  const Value* Lookup(const std::string& section, const std::string& key) const;
  // Returns the service that service:NAME or container:NAME refers to, or null.
  const Value* Referenced(absl::string_view reference) const;
  // Returns the service whose network namespace and group `service` uses. That
  // is `service` itself unless its network_mode, pid or ipc names another.
  const Value& OwnerOf(const Value& service) const {
    return *owners_.at(service.name);
  }
  // Returns the keys of the networks that `service` joins.
  std::set<std::string> NetworksOf(const Value& service) const;
  // Returns true if another service depends on `service` with this condition.
  bool IsAwaited(const Value& service, const std::string& condition) const {
    return awaited_.contains({service.name, condition});
  }
  // Returns true if another service cannot start unless `service` succeeds.
  bool IsRequiredToComplete(const Value& service) const {
    return required_.contains(service.name);
  }

 private:
  const Value* FindOwner(const Value& service) const;

  const Document& document_;
  const Project& project_;
  const Overlay& overlay_;
  const ComposeFiles& files_;
  const std::string name_;
  const Index services_;
  std::map<std::string, Index> sections_;
  Index references_;
  Index owners_;
  std::set<std::pair<std::string, std::string>> awaited_;
  std::set<std::string> required_;
};

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_MESH_STACK_H_
