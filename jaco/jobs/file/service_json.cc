// Converts services and checks to the JSON of Nomad's API.

#include <boost/json/value.hpp>
#include <cstdint>

#include "jaco/jobs/file/json_parts.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs::file {
namespace {

namespace json = boost::json;

json::value JsonOfHeaders(const Check& check) {
  if (check.headers().empty()) return nullptr;
  json::object headers;
  for (const Pair& header : check.headers()) {
    headers[header.key()].emplace_array().emplace_back(header.value());
  }
  return headers;
}

json::value JsonOfCheckRestart(const Check& check) {
  if (check.restart_limit() == 0) return nullptr;
  return Members()
      .Add("Limit", int64_t{check.restart_limit()})
      .Add("Grace", check.restart_grace_ns())
      .Add("IgnoreWarnings", false)
      .Done();
}

// In a job file, a check without a mode inherits the service's address.
std::string WrittenAddressMode(const Service& service, const Check& check) {
  if (check.address_mode() == "auto") return "";
  const bool could_inherit =
      !service.address().empty() && check.type() != CHECK_TYPE_SCRIPT;
  return TextOr(check.address_mode(), could_inherit ? "host" : "");
}

json::object JsonOfCheck(const Service& service, const Check& check) {
  const bool is_grpc = check.type() == CHECK_TYPE_GRPC;
  return Members()
      .Add("Name", check.name())
      .Add("Type", check.type() == CHECK_TYPE_HTTP     ? "http"
                   : check.type() == CHECK_TYPE_SCRIPT ? "script"
                   : is_grpc                           ? "grpc"
                                                       : "tcp")
      .Add("PortLabel", check.port())
      .Add("Interval", check.interval_ns())
      .Add("Timeout", check.timeout_ns())
      .Add("Path", check.path())
      .Add("Method", check.method())
      .Add("Header", JsonOfHeaders(check))
      .Add("Body", check.body())
      .Add("Command", check.command())
      .Add("Args", JsonOfTexts(check.args()))
      .Add("TaskName", check.task())
      .Add("CheckRestart", JsonOfCheckRestart(check))
      .Add("OnUpdate", check.ignored_on_update() ? "ignore" : "require_healthy")
      .IfSet("AddressMode", WrittenAddressMode(service, check))
      .IfSet("FromImage", check.from_image())
      .IfSet("StartInterval", check.start_interval_ns())
      .IfSet("StartPeriod", check.start_period_ns())
      .IfSet("InitialStatus", check.initially_passing() ? "passing" : "")
      .IfSet("SuccessBeforePassing", check.success_before_passing())
      .IfSet("FailuresBeforeCritical", check.failures_before_critical())
      .IfSet("Protocol", check.tls() && !is_grpc ? "https" : "")
      .IfSet("TLSSkipVerify", check.tls_skip_verify())
      .IfSet("TLSServerName", check.tls_server_name())
      .IfSet("GRPCService", check.grpc_service())
      .IfSet("GRPCUseTLS", check.tls() && is_grpc)
      .Done();
}

json::object JsonOfService(const Service& service) {
  const auto json_of_check = [&service](const Check& check) {
    return JsonOfCheck(service, check);
  };
  return Members()
      .Add("Name", service.name())
      .Add("TaskName", service.task())
      .Add("PortLabel", service.port())
      .Add("Address", service.address())
      .Add("AddressMode", TextOr(service.address_mode(), "auto"))
      .Add("Tags", JsonOfTexts(service.tags()))
      .Add("CanaryTags", JsonOfTexts(service.canary_tags()))
      .Add("Checks", JsonOfEach(service.checks(), json_of_check))
      .Add("Provider", "nomad")
      .Add("OnUpdate", "require_healthy")
      .Nulls({"Connect"})
      .Add("Meta", JsonOfPairs(service.meta()))
      .IfSet("CanaryMeta", JsonOfPairs(service.canary_meta()))
      .Done();
}

}  // namespace

json::value JsonOfServices(const Group& group, const Task* task) {
  json::array list;
  for (const Service& service : group.services()) {
    const bool own = service.task().empty()
                         ? task == nullptr
                         : task != nullptr && service.task() == task->name() &&
                               FindTask(group, service.task()) == task;
    if (own) list.push_back(JsonOfService(service));
  }
  if (list.empty()) return nullptr;
  return list;
}

}  // namespace jaco::jobs::file
