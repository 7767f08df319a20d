#include "jaco/server/service.h"

#include <map>
#include <memory>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"

namespace jaco::server {

void Services::EndWaits() {
  for (const auto& [name, service] : SortedByName()) service->EndWaits();
}

void Services::Collect(Metrics* metrics) {
  for (const auto& [name, service] : SortedByName()) service->Collect(metrics);
}

void Services::StartServices() {
  for (const auto& service : in_order_) service->Start();
}

void Services::DestroyServices() {
  by_name_.clear();
  while (!in_order_.empty()) in_order_.pop_back();
}

void Services::Insert(absl::string_view name,
                      std::unique_ptr<Service> service) {
  JACO_CHECK(!by_name_.contains(name));
  by_name_.emplace(name, service.get());
  in_order_.push_back(std::move(service));
}

Service* Services::FindByName(absl::string_view name) const {
  const auto it = by_name_.find(name);
  return it == by_name_.end() ? nullptr : it->second;
}

std::map<absl::string_view, Service*> Services::SortedByName() const {
  return {by_name_.begin(), by_name_.end()};
}

}  // namespace jaco::server
