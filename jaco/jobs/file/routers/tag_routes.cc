#include "jaco/jobs/file/routers/tag_routes.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/hcl/tree.h"
#include "jaco/jobs/file/routers/routers.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/mesh_names.h"
#include "jaco/jobs/model/route_rules.h"

namespace jaco::jobs {
namespace {

using hcl::Quoted;

// Stands for the service's own port until a route is added. No label can name
// it.
constexpr uint32_t kPortOfService = UINT16_MAX + 1;

struct TaggedService {
  Group* group;
  const Service* service;
};

// Replaces the variables that are the same in all allocations.
std::string FilledTag(const Job& job, const TaggedService& place,
                      const std::string& tag) {
  if (!absl::StrContains(tag, "${")) return tag;
  std::map<std::string, std::string> values = {
      {"${NOMAD_JOB_ID}", std::string(JobIdOf(job.id()))},
      {"${NOMAD_JOB_NAME}", job.name()},
      {"${NOMAD_NAMESPACE}", std::string(NamespaceOf(job.id()))},
      {"${NOMAD_GROUP_NAME}", place.group->name()},
      {"${NOMAD_TASK_NAME}", place.service->task()}};
  const Task* const task = FindTask(*place.group, place.service->task());
  for (const auto* meta :
       {&job.meta(), &place.group->meta(),
        &(task == nullptr ? Task::default_instance() : *task).meta()}) {
    for (const Pair& one : *meta)
      values["${NOMAD_META_" + one.key() + "}"] = one.value();
  }
  return absl::StrReplaceAll(tag, values);
}

// Returns false unless the option is applied, or is safe to ignore.
bool ApplyFabioOption(absl::string_view option, IngressRoute& route) {
  if (absl::ConsumePrefix(&option, "strip=")) {
    route.set_strips_path(!route.path().empty());
    return absl::StripSuffix(option, "/") == route.path();
  }
  if (absl::ConsumePrefix(&option, "allow=") && route.allowed().empty()) {
    for (const std::string& item : SplitLabelList(std::string(option)))
      route.add_allowed(std::string(absl::StripPrefix(item, "ip:")));
    return !route.allowed().empty();
  }
  return option == "proto=http" || absl::StartsWith(option, "weight=");
}

// `text` is HOST/PATH, followed by options.
Router FabioRouterOf(const std::string& service, absl::string_view text) {
  Router router = {"tag " + Quoted(absl::StrCat("urlprefix-", text)), service,
                   service};
  std::vector<absl::string_view> words =
      absl::StrSplit(text, ' ', absl::SkipEmpty());
  words.resize(std::max<size_t>(words.size(), 1));
  const size_t slash = std::min(words[0].find('/'), words[0].size());
  const absl::string_view path = words[0].substr(slash);
  IngressRoute route;
  route.set_domain(absl::AsciiStrToLower(words[0].substr(0, slash)));
  SetPathPrefix(path, route);
  route.set_port(kPortOfService);
  route.set_tls(IngressRoute::TLS_OFF);
  router.priority = std::ssize(path);
  for (const absl::string_view option : absl::MakeSpan(words).subspan(1)) {
    if (!ApplyFabioOption(option, route))
      router.error = "jaco cannot apply " + Quoted(option);
  }
  router.may_guard = !router.error.empty() || !route.allowed().empty();
  if (router.error.empty()) router.error = RouteRulesError(route);
  if (!IsDomainOrWildcard(route.domain()) || !IsRoutePath(route.path())) {
    router.error = "it needs a domain without a port, and a plain path";
  } else {
    router.routes.push_back(std::move(route));
  }
  return router;
}

// Returns false if the ingress cannot reach the port.
bool AimAtService(const TaggedService& place, IngressRoute& route) {
  const bool is_mesh = UsesMesh(*place.group);
  if (!route.redirect().empty()) return true;
  if (route.port() != kPortOfService) return is_mesh;
  const std::string& wanted = place.service->port();
  const auto port = absl::c_find_if(place.group->ports(), [&](const Port& one) {
    return one.label() == wanted;
  });
  uint32_t number = 0;
  if (port == place.group->ports().end()) {
    if (!is_mesh || !absl::SimpleAtoi(wanted, &number)) return false;
  } else if (is_mesh && port->to() != 0) {
    number = port->to();
  } else {
    route.set_port_label(wanted);
  }
  route.set_port(number);
  return place.service->address().empty();
}

FormerProxy FormerProxyOfTask(const Group& group, const Task& task) {
  FormerProxy proxy = {
      "task " + Quoted(task.name()), task.image(),
      absl::StrCat(absl::StrJoin(task.container().entrypoint(), " "), " ",
                   task.command(), " ", absl::StrJoin(task.args(), " "))};
  for (const Pair& one : task.env()) proxy.variables[one.key()] = one.value();
  for (const Mount& mount : task.container().mounts())
    proxy.mounts.push_back({mount.target(), mount.kind() != Mount::KIND_BIND});
  for (const VolumeMount& mount : task.volume_mounts())
    proxy.mounts.push_back({mount.destination(), true});
  for (const Template& one : task.templates()) {
    if (one.is_env()) {
      if (absl::StrContains(one.text(), "TRAEFIK_"))
        proxy.unread_variables = one.destination();
    } else {
      proxy.mounts.push_back({"/" + one.destination()});
    }
  }
  for (const Port& port : group.ports()) {
    proxy.listeners.push_back(
        {port.host_network(),
         absl::StrCat(port.to() != 0 ? port.to() : port.number()), ""});
  }
  return proxy;
}

class TagRoutes {
 public:
  explicit TagRoutes(Job& job) : job_(job) {}

  std::vector<std::string> Add() && {
    for (Group& group : *job_.mutable_groups()) {
      if (!group.routes().empty()) continue;
      for (const Service& service : group.services()) Read({&group, &service});
    }
    std::vector<Router> traefik = TraefikRoutersOf(labeled_);
    for (const Group& group : job_.groups()) {
      for (const Task& task : group.tasks()) {
        if (traefik.empty()) break;
        WithholdRouters(FormerProxyOfTask(group, task), ProxyKind::kTraefik,
                        labeled_, traefik);
      }
    }
    std::ranges::move(traefik, std::back_inserter(routers_));
    for (Router& router : routers_) {
      for (IngressRoute& route : router.routes) {
        if (router.error.empty() &&
            !AimAtService(services_.at(router.target), route))
          router.error =
              "its service must have one of the group's ports, and "
              "no address of its own";
      }
    }
    std::vector<std::string> warnings;
    const auto warn = [&](const Router& router, const std::string& text) {
      warnings.push_back(absl::StrCat(
          "service ", Quoted(services_.at(router.service).service->name()),
          ": ", text));
    };
    for (ChosenRoute& one : ChooseRoutes(routers_, warn)) {
      one.route.set_from_tags(true);
      *services_.at(one.router->target).group->add_routes() = one.route;
    }
    return warnings;
  }

 private:
  void Read(const TaggedService& place) {
    // Several services can have one name.
    LabeledService labeled = {absl::StrCat(services_.size()),
                              {},
                              {kPortOfService},
                              place.service->name()};
    services_.emplace(labeled.name, place);
    for (const std::string& given : place.service->tags()) {
      const std::string filled = FilledTag(job_, place, given);
      absl::string_view tag = absl::StripAsciiWhitespace(filled);
      if (absl::ConsumePrefix(&tag, "urlprefix-")) {
        routers_.push_back(FabioRouterOf(labeled.name, tag));
        continue;
      }
      const std::pair<std::string, std::string> parts =
          absl::StrSplit(tag, absl::MaxSplits('=', 1));
      Pair& label = *labeled.labels.Add();
      label.set_key(parts.first);
      label.set_value(parts.second);
    }
    labeled_.push_back(std::move(labeled));
  }

  Job& job_;
  std::map<std::string, TaggedService> services_;
  std::vector<LabeledService> labeled_;
  std::vector<Router> routers_;
};

}  // namespace

std::vector<std::string> AddTagRoutes(Job& job) {
  if (IsParent(job)) return {};
  return TagRoutes(job).Add();
}

}  // namespace jaco::jobs
