// Converts the keys for health checks, restarts and updates. The defaults let a
// stateless service update without losing requests.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/image_settings.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

// The time between leaving the ingress and DNS, and the stop signal.
constexpr int64_t kDrainTime = 5 * kSecond;
constexpr int64_t kCheckTimeMin = kSecond / 10;
constexpr int64_t kCheckTimeoutLimit = 300 * kSecond;
constexpr int64_t kFirstCheckLimit = 60 * kSecond;
// The time that an update allows for pulling an image and starting a program.
constexpr int64_t kStartAllowance = 600 * kSecond;
constexpr uint32_t kUsualRetries = 3;
constexpr uint32_t kRestartsPerInterval = 10;

// Returns true if two versions of the group can run at once, as far as its
// settings show.
bool IsStateless(const jobs::Group& group) {
  if (group.network().mode() != "mesh" ||
      absl::c_any_of(group.ports(),
                     [](const jobs::Port& one) { return one.number() != 0; }) ||
      absl::c_any_of(group.volumes(), [](const jobs::VolumeRequest& one) {
        return !one.read_only();
      }))
    return false;
  for (const jobs::Task& task : group.tasks()) {
    if (!task.container().devices().empty() || task.container().privileged())
      return false;
    for (const jobs::Mount& mount : task.container().mounts()) {
      const bool own = mount.kind() == jobs::Mount::KIND_TMPFS ||
                       (mount.kind() == jobs::Mount::KIND_BIND &&
                        !mount.source().starts_with("/"));
      if (!own && !mount.read_only() &&
          !IsOneOf(mount.source(), "/etc/localtime /etc/timezone"))
        return false;
    }
  }
  return true;
}

// Returns true if the service has ports, routes or a health check.
bool IsServer(const MeshService& service) {
  return !service.registration.port().empty() ||
         !service.registration.checks().empty() ||
         !service.group.routes().empty() ||
         !service.group.ingress_ports().empty();
}

// Adds checks that keep a new replica out of service until it listens. Files
// often publish ports that nothing listens on, so a published port counts only
// if it is the only one.
void AddReadinessChecks(MeshService& service) {
  const jobs::Group& group = service.group;
  std::set<uint32_t> ports;
  for (const jobs::IngressRoute& route : group.routes()) {
    if (route.redirect().empty()) ports.insert(route.port());
  }
  if (ports.empty() && IsStateless(group) && group.ingress_ports_size() == 1) {
    const jobs::IngressPort& only = group.ingress_ports(0);
    if (!only.udp() && only.count() == 1) ports.insert(only.target());
  }
  for (const uint32_t number : ports) {
    const std::string port = absl::StrCat(number);
    jobs::Check& check = *service.registration.add_checks();
    check.set_name("port " + port);
    if (port != service.registration.port()) check.set_port(port);
    check.set_address_mode("alloc");
    check.set_interval_ns(5 * kSecond);
    check.set_timeout_ns(2 * kSecond);
    check.set_failures_before_critical(kUsualRetries);
  }
}

// Returns a script check without a command. As in Docker, 0 selects a default,
// and a failing check restarts nothing.
jobs::Check TimedCheck(const Document& document, Keys& keys) {
  const auto time = [&](const char* key) {
    const int64_t given = document.Nanoseconds(keys[key], 0);
    return given == 0 ? 30 * kSecond : std::max(given, kCheckTimeMin);
  };
  jobs::Check check;
  check.set_name("healthcheck");
  check.set_type(jobs::CHECK_TYPE_SCRIPT);
  check.set_interval_ns(time("interval"));
  check.set_timeout_ns(std::min(time("timeout"), kCheckTimeoutLimit));
  check.set_start_period_ns(document.Nanoseconds(keys["start_period"], 0));
  const uint32_t retries =
      document.Count(MeshService::NonZero(keys["retries"]), kUsualRetries);
  if (retries > 1) check.set_failures_before_critical(retries);
  return check;
}

// Makes a check start as late as in Docker if other services wait for it. New
// databases first run a temporary server on a Unix socket, which passes the
// usual tests, and many files work only because Docker does not check that
// early. A service with routes would be unreachable during the wait.
void DelayFirstCheck(const MeshService& service, Keys& keys,
                     jobs::Check& check) {
  int64_t wait = service.document.Nanoseconds(keys["start_interval"], 0);
  if (!service.stack.IsAwaited(service.value, "service_healthy") ||
      !service.group.routes().empty())
    return;
  if (wait == 0) wait = 5 * kSecond;
  if (check.start_period_ns() == 0) wait = check.interval_ns();
  check.set_start_interval_ns(
      std::clamp(wait, kCheckTimeMin, kFirstCheckLimit));
}

struct RestartRule {
  std::string condition;  // none, on-failure or any. Empty if not set.
  uint32_t attempts = 0;  // 0 means no limit.
  int64_t delay_ns = kSecond;
  int64_t window_ns = 0;
};

RestartRule RestartRuleOf(MeshService& service) {
  const Document& document = service.document;
  const Value* word = service.keys["restart"];
  if (const Value* policy = service.deploy["restart_policy"]) {
    Keys keys(document, policy, "restart_policy");
    const std::string condition = document.Choice(
        keys["condition"],
        {"none", "on-failure", "any", "always", "unless-stopped"});
    return {IsOneOf(condition, "none on-failure") ? condition : "any",
            document.Count(keys["max_attempts"], 0),
            document.Nanoseconds(keys["delay"], kSecond),
            document.Nanoseconds(keys["window"], 0)};
  }
  if (word == nullptr || word->text.empty()) return {};
  absl::string_view text = word->text;
  if (IsOneOf(text, "always unless-stopped any")) return {"any"};
  if (IsOneOf(text, "no none false")) return {"none"};
  int32_t attempts = 0;
  const bool is_valid = text == "on-failure" ||
                        (absl::ConsumePrefix(&text, "on-failure:") &&
                         absl::SimpleAtoi(text, &attempts) && attempts >= 0);
  if (!is_valid)
    document.Misfit(*word,
                    "no, always, unless-stopped, on-failure or on-failure:N",
                    word->text);
  return {"on-failure", static_cast<uint32_t>(attempts)};
}

jobs::RestartPolicy RestartPolicyOf(const RestartRule& rule, bool limited) {
  jobs::RestartPolicy policy;
  policy.set_delay_ns(rule.delay_ns);
  policy.set_waits(!limited);
  if (!limited) {
    policy.set_attempts(kRestartsPerInterval);
    policy.set_interval_ns(
        std::max(60 * kSecond, kRestartsPerInterval * rule.delay_ns));
    return policy;
  }
  policy.set_attempts(rule.condition == "none" ? 0 : rule.attempts);
  const bool fits =
      rule.attempts > 0 && rule.window_ns / rule.attempts > rule.delay_ns;
  policy.set_interval_ns(fits ? rule.window_ns
                              : jobs::kDurationMax.nanoseconds());
  return policy;
}

void FillUpdateTimes(const Document& document, Keys& keys, bool global,
                     jobs::Group& group) {
  jobs::Rolling& update = *group.mutable_update();
  int64_t check_time = 0;
  for (const jobs::Service& registration : group.services()) {
    for (const jobs::Check& check : registration.checks())
      check_time =
          std::max(check_time, check.start_period_ns() + check.interval_ns());
  }
  // Without a check, only time suggests that a program is ready.
  const int64_t monitor = document.Nanoseconds(
      keys["monitor"], (check_time > 0 ? 5 : 10) * kSecond);
  const int64_t delay = document.Nanoseconds(keys["delay"], 0);
  const bool has_steps = global || group.count() > update.max_parallel();
  update.set_min_healthy_time_ns(std::max(monitor, has_steps ? delay : 0));
  // A system job has deployments, and so deadlines, only to roll back.
  if (global && !group.every_node() && !update.auto_revert()) return;
  update.set_healthy_deadline_ns(kStartAllowance + check_time +
                                 update.min_healthy_time_ns());
  update.set_progress_deadline_ns(update.healthy_deadline_ns() + 60 * kSecond);
}

void FillUpdateOrder(MeshService& service, const Value* given, bool global) {
  jobs::Group& group = service.group;
  const std::string order =
      service.document.Choice(given, {"start-first", "stop-first"});
  if (order == "stop-first") return;
  const bool exclusive =
      absl::c_any_of(group.constraints(), [](const jobs::Constraint& one) {
        return one.operand() == jobs::kDistinctHosts ||
               one.operand() == jobs::kDistinctProperty;
      });
  if (global || exclusive || !IsStateless(group))
    return service.NoEffect(given,
                            "a replica that needs a volume, port, device or "
                            "node for itself stops first");
  // A canary that completes would run again after its promotion.
  if (service.stack.IsAwaited(service.value, "service_completed_successfully"))
    return service.NoEffect(given, "the service runs once");
  // Several replicas cover for each other, and a lone worker may rely on being
  // alone.
  const bool has_clients =
      IsServer(service) ||
      service.stack.IsAwaited(service.value, "service_started");
  if (order.empty() && (group.count() != 1 || !has_clients)) return;
  group.mutable_update()->set_canaries(group.count());
  group.mutable_update()->set_auto_promote(group.count() > 0);
}

}  // namespace

void FillHealth(MeshService& service) {
  const Document& document = service.document;
  const auto merged = HealthCheckOf(service);
  const Value* given = merged ? &*merged : nullptr;
  Keys keys(document, given, "healthcheck");
  jobs::Check check = TimedCheck(document, keys);
  if (document.Flag(keys["disable"], false)) return;
  if (given != nullptr) DelayFirstCheck(service, keys, check);
  if (const Value* test = MeshService::NonZero(keys["test"])) {
    // Docker gives further words to the shell as its arguments.
    Value words = *test;
    if (words.items.size() > 2 && words.items[0].text == "CMD-SHELL") {
      words.items[0].text = "-c";
      words.items.insert(
          words.items.begin(),
          {MakeText(test->line, "CMD"), MakeText(test->line, "/bin/sh")});
    }
    if (FillTest(document, words, check))
      *service.registration.add_checks() = check;
    return;
  }
  if (given != nullptr ||
      service.stack.IsAwaited(service.value, "service_healthy")) {
    check.set_from_image(true);
    *service.registration.add_checks() = check;
  }
  if (!service.IsGuest()) AddReadinessChecks(service);
}

void FillRestarts(MeshService& service) {
  RestartRule rule = RestartRuleOf(service);
  const bool one_shot =
      service.stack.IsAwaited(service.value,
                              "service_completed_successfully") ||
      service.document.Text(service.deploy["mode"]) == "replicated-job";
  // A migration that has failed halfway may not be safe to repeat.
  if (one_shot && rule.condition.empty()) rule.condition = "none";
  const bool completes =
      one_shot ||
      (rule.condition.empty() ? !IsServer(service) : rule.condition != "any");
  // A guest that failed permanently would stop its whole group.
  const bool limited =
      !service.IsGuest() && (rule.condition == "none" || rule.attempts > 0);
  *service.task.mutable_restart() = RestartPolicyOf(rule, limited);
  if (service.IsGuest()) {
    service.task.mutable_lifecycle()->set_hook(jobs::Lifecycle::HOOK_POSTSTART);
    service.task.mutable_lifecycle()->set_sidecar(rule.condition == "any");
    return;
  }
  jobs::Group& group = service.group;
  *group.mutable_restart() = service.task.restart();
  group.set_may_complete(completes);
  group.mutable_reschedule()->set_unlimited(!limited);
  group.mutable_reschedule()->set_delay_ns(5 * kSecond);
  group.mutable_reschedule()->set_max_delay_ns(300 * kSecond);
}

void FillRollout(MeshService& service, bool global) {
  const Document& document = service.document;
  jobs::Group& group = service.group;
  Keys keys(document, service.deploy["update_config"], "update_config");
  const uint32_t parallelism = document.Count(keys["parallelism"], 1);
  group.mutable_update()->set_max_parallel(parallelism == 0 ? jobs::kCountMax
                                                            : parallelism);
  const std::string action = document.Choice(keys["failure_action"],
                                             {"pause", "rollback", "continue"});
  group.mutable_update()->set_auto_revert(action == "rollback");
  for (const Value* given :
       {keys["max_failure_ratio"],
        action == "continue" ? keys["failure_action"] : nullptr})
    service.NoEffect(given, "an update stops at the first unhealthy replica");
  service.NoEffect(service.deploy["rollback_config"],
                   "a rollback follows update_config");
  FillUpdateTimes(document, keys, global, group);
  // A failed replica that is not replaced fails the update at once.
  if (!group.reschedule().unlimited() &&
      service.stack.IsRequiredToComplete(service.value))
    group.mutable_update()->clear_progress_deadline_ns();
  FillUpdateOrder(service, keys["order"], global);
  // If no other replica can take the requests, a delay only adds downtime.
  if (IsStateless(group) || group.count() > 1)
    group.set_shutdown_delay_ns(kDrainTime);
}

}  // namespace jaco::compose
