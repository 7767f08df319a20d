#include "jaco/jobs/http/consul/consul_format.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/values_json.h"

namespace jaco::jobs::http {

std::vector<std::string> WantedTags(const net::Query& query,
                                    absl::Status* status) {
  std::vector<std::string> tags = query.All("tag");
  const std::string filter = query.First("filter").value_or("");
  absl::string_view tag = filter;
  if (absl::ConsumePrefix(&tag, "Tags contains \"") &&
      absl::ConsumeSuffix(&tag, "\"") &&
      tag.find_first_of("\"\\") == tag.npos) {
    tags.emplace_back(tag);
  } else if (!filter.empty()) {
    status->Update(net::NotSupportedYet(
        absl::StrCat("the `filter` ", net::QuotedForMessage(filter))));
  }
  return tags;
}

absl::Status CheckConsulQuery(const net::Query& query) {
  for (const char* name : {"near", "node-meta", "ns", "partition", "peer"}) {
    if (query.First(name).value_or("").empty()) continue;
    return net::NotSupportedYet(absl::StrCat("`", name, "`"));
  }
  return absl::OkStatus();
}

boost::json::object ConsulCheck(const Instance& instance,
                                boost::json::string_view id,
                                boost::json::string_view name, bool passes,
                                boost::json::string_view output) {
  return {{"Node", instance.host_name()},
          {"CheckID", id},
          {"Name", name},
          {"Status", passes ? "passing" : "critical"},
          {"Output", output},
          {"ServiceID", instance.id()},
          {"ServiceName", instance.name()},
          {"ServiceTags", TextsValue(instance.tags())}};
}

boost::json::object ConsulOverallCheck(const Instance& instance) {
  return ConsulCheck(instance, "service:" + instance.id(),
                     "Tasks run and checks pass", instance.healthy(), "");
}

boost::json::object ConsulHealthEntry(const Instance& instance,
                                      boost::json::array checks) {
  using boost::json::object;
  return {
      {"Node", object{{"ID", instance.host_id()},
                      {"Node", instance.host_name()},
                      {"Address", instance.host_address()},
                      {"Datacenter", instance.datacenter()},
                      {"Meta", object()}}},
      {"Service", object{{"ID", instance.id()},
                         {"Service", instance.name()},
                         {"Tags", TextsValue(instance.tags())},
                         {"Address", instance.address()},
                         {"Port", instance.port()},
                         {"Meta", PairsValue(instance.meta())},
                         {"Weights", object{{"Passing", 1}, {"Warning", 1}}}}},
      {"Checks", std::move(checks)}};
}

boost::json::object ConsulCatalogEntry(const Instance& instance) {
  return {{"ID", instance.host_id()},
          {"Node", instance.host_name()},
          {"Address", instance.host_address()},
          {"Datacenter", instance.datacenter()},
          {"ServiceID", instance.id()},
          {"ServiceName", instance.name()},
          {"ServiceTags", TextsValue(instance.tags())},
          {"ServiceAddress", instance.address()},
          {"ServicePort", instance.port()},
          {"ServiceMeta", PairsValue(instance.meta())}};
}

}  // namespace jaco::jobs::http
