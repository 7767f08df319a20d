// Converts services, checks and templates to the JSON of Nomad's API.

#include <boost/json/value.hpp>
#include <cstdint>

#include "absl/strings/str_format.h"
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

json::object JsonOfCheck(const Check& check) {
  return Members()
      .Add("Name", check.name())
      .Add("Type", check.type() == CHECK_TYPE_HTTP     ? "http"
                   : check.type() == CHECK_TYPE_SCRIPT ? "script"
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
      .Add("OnUpdate", "require_healthy")
      .Done();
}

json::object JsonOfService(const Service& service) {
  return Members()
      .Add("Name", service.name())
      .Add("TaskName", service.task())
      .Add("PortLabel", service.port())
      .Add("Address", service.address())
      .Add("AddressMode", "auto")
      .Add("Tags", JsonOfTexts(service.tags()))
      .Add("CanaryTags", JsonOfTexts(service.canary_tags()))
      .Add("Checks", JsonOfEach(service.checks(), JsonOfCheck))
      .Add("Provider", "nomad")
      .Add("OnUpdate", "require_healthy")
      .Nulls({"Connect", "Meta"})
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

json::object JsonOfTemplate(const Template& file) {
  const ChangeMode mode = file.change_mode();
  return Members()
      .Add("EmbeddedTmpl", file.text())
      .Add("DestPath", file.destination())
      .Add("SourcePath", "")
      .Add("Envvars", file.is_env())
      .Add("ChangeMode", mode == CHANGE_MODE_SIGNAL ? "signal"
                         : mode == CHANGE_MODE_NOOP ? "noop"
                                                    : "restart")
      .Add("ChangeSignal", file.change_signal())
      .Add("Perms", absl::StrFormat("%04o", file.mode()))
      .Add("Splay", file.splay_ns())
      .Add("LeftDelim", "{{")
      .Add("RightDelim", "}}")
      .Done();
}

}  // namespace jaco::jobs::file
