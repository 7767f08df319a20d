#include "jaco/sim/cluster/jobs/files/task_features.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/agent/template_model.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

// A meta key whose values are also valid in tags and URLs.
constexpr char kLaneMeta[] = "lane";

template <typename List, typename Predicate>
void EraseBlocksIf(List& list, Predicate erases) {
  for (auto it = list.begin(); it != list.end();)
    it = erases(*it) ? list.erase(it) : it + 1;
}

void EraseTaskPair(const std::string& key, jobs::Pairs& pairs) {
  EraseBlocksIf(pairs, [&](const jobs::Pair& one) { return one.key() == key; });
}

// `list` must not be empty.
template <typename List>
auto PickBlock(const FeatureTarget& in, List& list) {
  return list.begin() + in.Number(0, list.size() - 1);
}

// Returns a short text that differs between tasks, allocations or nodes.
std::string DrawShortVariable(const FeatureTarget& in) {
  return in.Word({"i${NOMAD_ALLOC_INDEX}", "m${NOMAD_META_lane}",
                  "m${NOMAD_META_lane}", "${NOMAD_TASK_NAME}",
                  "${node.unique.name}", "p${NOMAD_PORT_http}"});
}

std::string DrawTaskText(const FeatureTarget& in) {
  if (in.Coin()) return in.Text();
  return in.Word(
      {"${MODE}", "${MODE}${FROM_KEY}", "${NOMAD_META_tier}",
       "${NOMAD_META_my-key.x}", "${NOMAD_META_lane}", "${NOMAD_ADDR_http}",
       "${NOMAD_TASK_NAME}", "${NOMAD_SECRETS_DIR}/x", "${A:-${NOMAD_DC}}",
       "${attr.gpu} ${node.class}", "${node.unique.id} ${node.datacenter}"});
}

std::string DrawTaskName(const FeatureTarget& in) {
  return in.Word({"", "", "t1", "t1", "t2", "t3"});
}

void ChangeServiceField(const FeatureTarget& in, uint32_t field,
                        jobs::Service& service) {
  const std::string base = absl::StrCat(in.job.name(), "-", in.group.name());
  switch (field) {
    case 0:
      return service.set_port(
          in.Word({"", "80", "81", "http", "http", "my-admin"}));
    case 1:
      return service.set_task(DrawTaskName(in));
    case 2:
      return service.set_name(
          in.Word({kWatchedService, kWatchedService, kWatchedService, "web",
                   "Web0", "WEB0", base.c_str()}));
    case 3:
      return service.set_address(
          in.Word({"", "", "10.9.9.9", "fd00::9", "10.8.0.${NOMAD_ALLOC_INDEX}",
                   "${node.unique.name}.example"}));
    default:
      break;
  }
  auto& tags = in.prng.Chance(2, 3) ? *service.mutable_tags()
                                    : *service.mutable_canary_tags();
  if (static_cast<int>(in.Number(0, 2)) < tags.size())
    tags.erase(PickBlock(in, tags));
  if (in.prng.Chance(1, 5)) return;
  tags.Add(in.Coin() ? DrawShortVariable(in)
                     : in.Word({"blue", "blue", "Blue", "blue-green", "v1.2"}));
}

jobs::Service& AddServiceBlock(const FeatureTarget& in) {
  jobs::Service& service = *in.group.add_services();
  for (const uint32_t field : {0, 1, 2, 4, 4})
    ChangeServiceField(in, field, service);
  return service;
}

constexpr uint32_t kCheckFields = 8;

void ChangeCheckField(const FeatureTarget& in, uint32_t field,
                      jobs::Check& check) {
  switch (field) {
    case 0:
      return check.set_type(static_cast<jobs::CheckType>(in.Number(0, 2)));
    case 1:
      return check.set_interval_ns(in.Millis(400, 1200));
    case 2:
      return check.set_port(in.Word({"", "", "82", "my-admin"}));
    case 3:
      return check.set_task(in.Coin() ? "" : DrawTaskName(in));
    case 4:
      check.set_path(in.Coin() ? "/"
                               : "/ready?a=%20&b=" + DrawShortVariable(in));
      return check.set_command(in.Word({"probe", "${NOMAD_TASK_DIR}/probe"}));
    case 5:
      check.set_method(in.Word({"GET", "POST"}));
      return check.set_body(in.Word({"", "ping"}));
    case 6:
      check.clear_args();
      check.clear_headers();
      for (const char* header : {"Host", "X-Index"}) {
        if (in.Coin()) continue;
        // The model of checks knows no variables that templates set.
        check.add_args(in.Coin() ? "${PROGRAM}" : DrawShortVariable(in));
        jobs::SetValue(header, *check.args().rbegin(), check.mutable_headers());
      }
      return;
    default:
      // The first probe always fails, so a limit of 1 needs a grace period.
      check.set_restart_limit(in.Coin() ? 0 : in.Number(1, 3));
      check.set_restart_grace_ns(
          check.restart_limit() == 0
              ? 0
              : in.Millis(check.restart_limit() == 1 ? 1 : 0, 4) * 500);
  }
}

constexpr uint32_t kTemplateFields = 5;

void ChangeTemplateField(const FeatureTarget& in, uint32_t field,
                         jobs::Template& one) {
  switch (field) {
    case 0:
      return one.set_change_mode(
          static_cast<jobs::ChangeMode>(in.Number(0, 2)));
    case 1:
      return one.set_change_signal(in.Word({"SIGHUP", "SIGUSR1"}));
    case 2:
      return one.set_mode(in.Coin() ? 0644 : 0750);
    case 3:
      return one.set_splay_ns(in.Coin() ? 0 : in.Millis(0, 1000));
    default:
      break;
  }
  // ServiceRules knows the texts of the templates that have no directory.
  if (!absl::StrContains(one.destination(), '/')) return;
  one.set_is_env(in.prng.Chance(1, 4));
  one.set_text(one.is_env() ? DrawEnvTemplateText(in.with_keys, in.prng)
                            : DrawTemplateText(in.with_keys,
                                               one.change_mode() !=
                                                   jobs::CHANGE_MODE_RESTART,
                                               in.prng));
}

// Makes the last task wait for a service of the first one.
void AddPeerDependency(const FeatureTarget& in) {
  if (jobs::IsBatch(in.job.type()) || in.group.tasks_size() == 1) return;
  jobs::Service& service = in.group.services().empty()
                               ? AddServiceBlock(in)
                               : *in.group.mutable_services(0);
  service.set_name(kWatchedService);
  service.set_task("t1");
  jobs::Task& task = *in.group.mutable_tasks()->rbegin();
  task.clear_templates();
  jobs::SetValue(kPeersVariable,
                 absl::StrCat("${service.", kWatchedService, "}"),
                 task.mutable_env());
}

// Returns true if the service becomes healthy while only the first task runs.
bool ProvidesPeers(const jobs::Service& service) {
  return service.name() == kWatchedService && service.task() == "t1" &&
         absl::c_all_of(service.checks(), [](const jobs::Check& check) {
           return check.task().empty();
         });
}

bool IsUnknownPortLabel(const jobs::Group& group, const std::string& port) {
  return (port == "http" || port == "my-admin") &&
         absl::c_none_of(group.ports(), [&](const jobs::Port& one) {
           return one.label() == port;
         });
}

void NormalizeCheck(const jobs::Group& group, const jobs::Service& service,
                    jobs::Check& check) {
  if (jobs::FindTask(group, check.task()) == nullptr ||
      check.task() == service.task())
    check.clear_task();
  if (check.port() == service.port() || IsUnknownPortLabel(group, check.port()))
    check.clear_port();
  if (check.type() == jobs::CHECK_TYPE_SCRIPT) {
    if (check.command().empty()) check.set_command("probe");
  } else {
    check.clear_command();
    check.clear_args();
    if (service.port().empty() && check.port().empty()) check.set_port("82");
  }
  if (check.type() == jobs::CHECK_TYPE_HTTP) {
    if (check.path().empty()) check.set_path("/");
    if (check.method().empty()) check.set_method("GET");
  } else {
    check.clear_path();
    check.clear_method();
    check.clear_body();
    check.clear_headers();
  }
}

}  // namespace

void ChangeMeta(const FeatureTarget& in) {
  const std::string key = in.Word({"tier", "tier", "my-key.x", kLaneMeta});
  const std::string value =
      key == kLaneMeta ? in.Word({"a", "b", "${NOMAD_DC}"}) : DrawTaskText(in);
  in.AtAnyLevel([&](auto& owner) {
    if (jobs::FindValue(owner.meta(), key) != nullptr && in.Coin())
      return EraseTaskPair(key, *owner.mutable_meta());
    jobs::SetValue(key, value, owner.mutable_meta());
  });
}

void ChangeProcess(const FeatureTarget& in) {
  jobs::Task& task = in.task;
  switch (in.Number(0, 9)) {
    case 0:
    case 1:
      if (task.args_size() > 2 && in.Coin())
        return task.mutable_args()->RemoveLast();
      return task.add_args(DrawTaskText(in));
    case 2:
      return task.set_user(in.Word({"", "app", "www"}));
    case 3:
      return task.set_work_dir(in.Word({"", "/srv", "${NOMAD_TASK_DIR}"}));
    case 4:
    case 5:
      task.set_driver(in.Word({"raw_exec", "exec", "exec"}));
      return task.set_image(in.Word({"", "app:1", "app:${NOMAD_DC}"}));
    case 6:
      task.set_logs_disabled(in.Coin());
      task.set_log_files(in.Number(8, 10));
      return task.set_log_file_mb(in.Number(9, 10));
    case 7:
      if (absl::StrContains(task.command(), '$'))
        return EraseTaskPair("MODE", *task.mutable_env());
      jobs::SetValue("PROGRAM", task.command(), task.mutable_env());
      return task.set_command("${PROGRAM}");
    default:
      const std::string key = in.Word({"MODE", "MODE", "a.b", "NOMAD_REGION"});
      jobs::SetValue(key, DrawTaskText(in), task.mutable_env());
  }
}

void ChangeStopping(const FeatureTarget& in) {
  switch (in.Number(0, 5)) {
    case 0:
      return in.task.set_kill_signal(in.Word({"", "SIGTERM", "SIGQUIT"}));
    case 1:
      return in.task.set_kill_timeout_ns(in.Millis(0, 3) * 500);
    case 2:
      return in.task.set_shutdown_delay_ns(in.Millis(0, 500));
    case 3:
      return in.group.set_stop_on_client_after_ns(
          in.Coin() ? 0 : in.Millis(3000, 6000));
    default:
      return in.group.set_shutdown_delay_ns(in.Millis(0, 800));
  }
}

void ChangeRestart(const FeatureTarget& in) {
  jobs::RestartPolicy& policy = *in.task.mutable_restart();
  policy.set_attempts(in.Number(0, 3));
  policy.set_interval_ns(in.Millis(1, 8) * 1000);
  policy.set_delay_ns(policy.interval_ns() / 12 * in.Number(0, 4));
  policy.set_waits(policy.attempts() > 0 && in.Coin());
  if (in.Coin()) *in.group.mutable_restart() = policy;
  if (in.Coin()) in.task.set_args(0, "crashes");
}

void ChangeTasks(const FeatureTarget& in) {
  const int count = in.group.tasks_size();
  if (count == 1 || (count == 2 && in.prng.Chance(1, 3))) {
    jobs::Task& added = *in.group.add_tasks() = in.task;
    added.set_name(absl::StrCat("t", count + 1));
    added.set_args(0, in.Word({"sound", "sound", "crashes"}));
    jobs::SetValue(kLaneMeta, added.name(), added.mutable_meta());
    EraseBlocksIf(*added.mutable_templates(), [&](const jobs::Template& one) {
      return !absl::StrContains(one.destination(), '/') || in.Coin();
    });
  } else if (in.Coin()) {
    in.group.mutable_tasks()->RemoveLast();
  }
  const std::string leader = DrawTaskName(in);
  for (jobs::Task& task : *in.group.mutable_tasks())
    task.set_leader(task.name() == leader);
}

void ChangeService(const FeatureTarget& in) {
  auto& services = *in.group.mutable_services();
  const uint32_t choice =
      services.empty() ? 0 : in.Number(services.size() < 3 ? 0 : 3, 8);
  if (choice == 0) {
    AddServiceBlock(in);
    return;
  }
  const auto picked = PickBlock(in, services);
  jobs::Service& service = *picked;
  if (choice <= 2) {
    // The copy has another port or another task.
    ChangeServiceField(in, choice - 1, *services.Add() = service);
  } else if (choice == 3) {
    services.erase(picked);
  } else if (choice == 4 && services.size() > 1) {
    services.SwapElements(0, services.size() - 1);
  } else {
    ChangeServiceField(in, in.Number(0, 6), service);
  }
}

void ChangeCheck(const FeatureTarget& in) {
  jobs::Service& service = in.group.services().empty()
                               ? AddServiceBlock(in)
                               : *PickBlock(in, *in.group.mutable_services());
  auto& checks = *service.mutable_checks();
  if (checks.size() > static_cast<int>(in.Number(0, 1))) {
    const auto picked = PickBlock(in, checks);
    if (in.prng.Chance(3, 4))
      return ChangeCheckField(in, in.Number(0, kCheckFields - 1), *picked);
    checks.erase(picked);
    return;
  }
  jobs::Check& check = *checks.Add();
  const bool copies = checks.size() > 1 && in.Coin();
  if (copies) check = checks[0];
  check.set_name(checks.size() == 1
                     ? absl::StrCat("service: \"", service.name(), "\" check")
                 : checks[0].name() == "second" ? "alive"
                                                : "second");
  for (uint32_t field = 0; field < kCheckFields; ++field) {
    if (!copies || in.prng.Chance(1, 6)) ChangeCheckField(in, field, check);
  }
  if (in.Coin()) in.task.set_args(0, in.Word({"flaps", "flaps", "sick"}));
}

void ChangeTemplate(const FeatureTarget& in) {
  auto& templates = *in.task.mutable_templates();
  if (templates.size() > static_cast<int>(in.Number(0, 2))) {
    const auto picked = PickBlock(in, templates);
    if (in.prng.Chance(3, 4))
      return ChangeTemplateField(in, in.Number(0, kTemplateFields - 1),
                                 *picked);
    templates.erase(picked);
    return;
  }
  // A second template has the same text, or is a second environment file.
  jobs::Template one;
  for (uint32_t left = in.Number(1, 2); left > 0; --left) {
    one.set_destination(
        in.Word({"local/file", "secrets/file", "local/a/file"}));
    const uint32_t fields = kTemplateFields - (one.text().empty() ? 0 : 1);
    if (one.is_env()) one.set_text(DrawEnvTemplateText(in.with_keys, in.prng));
    for (uint32_t field = 0; field < fields; ++field)
      ChangeTemplateField(in, field, one);
    *templates.Add() = one;
  }
}

void ChangeTaskBlocks(const FeatureTarget& in) {
  constexpr void (*kChanges[])(const FeatureTarget&) = {
      ChangeMeta,     ChangeProcess,  ChangeProcess,    ChangeStopping,
      ChangeStopping, ChangeRestart,  ChangeTasks,      ChangeService,
      ChangeService,  ChangeService,  ChangeCheck,      ChangeCheck,
      ChangeTemplate, ChangeTemplate, AddPeerDependency};
  const bool is_new = jobs::FindValue(in.group.meta(), kLaneMeta) == nullptr;
  if (is_new) {
    jobs::SetValue(kLaneMeta, "group", in.group.mutable_meta());
    in.group.clear_constraints();
    in.group.set_count(std::min(in.group.count(), 2U));
    in.task.set_cpu_mhz(100);
    in.task.set_memory_mb(100);
    if (in.prng.Chance(1, 3)) ChangeTasks(in);
  }
  for (uint32_t left = is_new ? in.Number(4, 8) : 1; left > 0; --left) {
    jobs::Task& task = *PickBlock(in, *in.group.mutable_tasks());
    DrawFrom(kChanges,
             in.prng)({in.job, in.group, task, in.with_keys, in.prng});
  }
}

void NormalizeTask(jobs::Task& task) {
  if (task.log_files() == 0) {
    task.set_log_files(10);
    task.set_log_file_mb(10);
  }
  std::set<std::string> destinations;
  for (jobs::Template& one : *task.mutable_templates()) {
    while (!destinations.insert(one.destination()).second)
      one.mutable_destination()->push_back('1');
    if (one.mode() == 0) one.set_mode(0644);
    if (one.is_env() && one.change_mode() == jobs::CHANGE_MODE_SIGNAL)
      one.set_change_mode(jobs::CHANGE_MODE_RESTART);
    // A restart would change the service, which would cause the next restart.
    if (absl::StrContains(one.text(), kWatchedService) &&
        one.change_mode() == jobs::CHANGE_MODE_RESTART)
      one.set_change_mode(jobs::CHANGE_MODE_SIGNAL);
    if (one.change_signal().empty()) one.set_change_signal("SIGHUP");
    if (one.change_mode() != jobs::CHANGE_MODE_SIGNAL)
      one.clear_change_signal();
    // A sandboxed task sees only its subdirectories.
    if (!absl::StrContains(one.destination(), '/')) task.set_driver("raw_exec");
  }
  if (task.driver() != "exec") task.clear_image();
}

void NormalizeServices(jobs::Group& group) {
  auto& services = *group.mutable_services();
  std::set<std::vector<std::string>> seen;
  EraseBlocksIf(services, [&](jobs::Service& service) {
    if (jobs::FindTask(group, service.task()) == nullptr) service.clear_task();
    if (IsUnknownPortLabel(group, service.port())) service.set_port("83");
    return !seen.insert({service.name(), service.task(), service.port()})
                .second;
  });
  std::stable_sort(services.pointer_begin(), services.pointer_end(),
                   [](const jobs::Service* a, const jobs::Service* b) {
                     return a->task() < b->task();
                   });
  // The model of the agent tells checks apart by their timeouts.
  int64_t timeout_ms = 200;
  for (jobs::Service& service : services) {
    for (jobs::Check& check : *service.mutable_checks()) {
      NormalizeCheck(group, service, check);
      check.set_timeout_ns(Milliseconds(timeout_ms++).nanoseconds());
    }
  }
  for (jobs::Task& task : *group.mutable_tasks()) {
    if (!task.templates().empty() || absl::c_none_of(services, ProvidesPeers))
      EraseTaskPair(kPeersVariable, *task.mutable_env());
  }
}

}  // namespace jaco::sim
