#include "jaco/compose/labels/label_routes.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/compose/labels/proxy_guards.h"
#include "jaco/compose/labels/virtual_host.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/jobs/file/routers/routers.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/model/route_rules.h"

namespace jaco::compose {
namespace {

using jobs::IngressRoute;
using jobs::Router;

class LabelRoutes {
 public:
  LabelRoutes(const Stack& stack, ComposedJob& composed)
      : stack_(stack), composed_(composed) {
    std::vector<jobs::LabeledService> services;
    std::vector<Router> virtual_hosts;
    for (jobs::Group& group : *composed.job.mutable_groups()) {
      for (const jobs::Task& task : group.tasks()) {
        groups_[task.name()] = &group;
        services.push_back({task.name(), task.container().labels(),
                            DeclaredPortsOf(*stack.services().at(task.name())),
                            task.name()});
        AddVirtualHosts(task, services.back().ports, virtual_hosts);
      }
    }
    routers_ = jobs::TraefikRoutersOf(services);
    for (const Value* service : AllServices()) {
      if (routers_.empty() && virtual_hosts.empty()) break;
      const jobs::FormerProxy proxy = FormerProxyOf(stack, *service);
      jobs::WithholdRouters(proxy, jobs::ProxyKind::kTraefik, services,
                            routers_);
      jobs::WithholdRouters(proxy, jobs::ProxyKind::kNginx, {}, virtual_hosts);
    }
    std::ranges::move(virtual_hosts, std::back_inserter(routers_));
  }

  void Add() && {
    for (const Route& given : stack_.overlay().routes) {
      std::erase_if(routers_, [&](const Router& router) {
        return router.target == given.service;
      });
      overlay_domains_.insert(given.route.domain());
    }
    if (routers_.empty() || stack_.overlay().label_routes == false) return;
    composed_.has_label_routes = !stack_.overlay().label_routes.has_value();
    if (const std::string why = WhyOff(); !why.empty())
      return Warn(
          routers_[0],
          "its labels and VIRTUAL_HOST create no routes, because " + why);
    for (Router& router : routers_) {
      NoteIfWithheld(router);
      CheckTarget(router);
    }
    const auto warn = [this](const Router& router, const std::string& text) {
      Warn(router, router.error.empty()
                       ? text
                       : text + "; to serve it, add a route to jaco.yaml");
    };
    for (const jobs::ChosenRoute& one : jobs::ChooseRoutes(routers_, warn))
      Serve(one);
  }

 private:
  void Warn(const Router& router, const std::string& text) const {
    stack_.document().Warn(stack_.services().at(router.service)->line,
                           "service ", Quoted(router.service), ": ", text);
  }

  // A proxy may have been turned off by a profile.
  std::vector<const Value*> AllServices() const {
    std::vector<const Value*> all;
    for (const auto& [name, service] : stack_.services())
      all.push_back(service);
    for (const auto& [name, service] : stack_.project().inactive)
      all.push_back(&service);
    return all;
  }

  void NoteIfWithheld(const Router& router) {
    for (const IngressRoute& route : router.routes) {
      if (router.is_withheld && !overlay_domains_.contains(route.domain()))
        composed_.withheld_domains.emplace(route.domain(), router.error);
    }
  }

  std::string AdviceOnOwnProxy() const {
    std::string advice;
    for (const auto& [name, service] : stack_.services()) {
      if (advice.empty()) advice = AdviceOnProxyGuards(stack_, *service);
    }
    return advice;
  }

  std::string WhyOff() const {
    if (!stack_.keeps_data())
      return "they need feature level 10 on all servers and nodes";
    if (jobs::ListensOn(composed_.job, 80) ||
        jobs::ListensOn(composed_.job, 443))
      return "the stack publishes port 80 or 443; remove its own proxy to use "
             "jaco's" +
             AdviceOnOwnProxy();
    return stack_.overlay().label_routes ? ""
                                         : stack_.files().why_no_label_routes;
  }

  void CheckTarget(Router& router) const {
    if (!router.error.empty()) return;
    if (!jobs::UsesMesh(*groups_.at(router.target)))
      router.error =
          "the service's network_mode keeps the ingress from reaching it";
    for (const IngressRoute& route : router.routes) {
      if (overlay_domains_.contains(route.domain()))
        router.error = "jaco.yaml has a route for its domain";
    }
  }

  void Serve(const jobs::ChosenRoute& one) {
    IngressRoute& route = *groups_.at(one.router->target)->add_routes() =
        one.route;
    composed_.label_domains.insert(route.domain());
    if (route.tls() != IngressRoute::TLS_ACME) return;
    if (stack_.overlay().acme) {
      route.set_acme_email(stack_.overlay().acme_email);
    } else {
      route.set_tls(IngressRoute::TLS_OPERATOR);
    }
  }

  const Stack& stack_;
  ComposedJob& composed_;
  std::map<std::string, jobs::Group*> groups_;  // By service.
  std::vector<Router> routers_;
  std::set<std::string> overlay_domains_;
};

}  // namespace

void AddLabelRoutes(const Stack& stack, ComposedJob& composed) {
  LabelRoutes(stack, composed).Add();
}

}  // namespace jaco::compose
