#include "jaco/sim/cluster/jobs/files/job_document.h"

#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/files/job_defaults.h"

namespace jaco::sim {
namespace {

using JobSettings = std::vector<JobSetting>;

constexpr int64_t kSecondNs = 1'000'000'000;

// A name is the key, optionally followed by a slash and the API's name.
JobSetting NamedSetting(JobSetting::Kind kind, absl::string_view name,
                        std::string text = "", int64_t number = 0) {
  std::pair<std::string, std::string> keys = absl::StrSplit(name, '/');
  return {kind, std::move(keys.first), std::move(keys.second), std::move(text),
          number};
}
JobSetting TextKey(absl::string_view name, std::string text) {
  return NamedSetting(JobSetting::kText, name, std::move(text));
}
JobSetting NumberKey(absl::string_view name, int64_t number) {
  return NamedSetting(JobSetting::kNumber, name, "", number);
}
JobSetting BoolKey(absl::string_view name, bool value) {
  return NamedSetting(JobSetting::kBool, name, "", value ? 1 : 0);
}
JobSetting TimeKey(absl::string_view name, int64_t ns) {
  return NamedSetting(JobSetting::kDuration, name, "", ns);
}

template <typename Texts>
JobSetting ListKey(absl::string_view name, const Texts& texts) {
  JobSetting list = NamedSetting(JobSetting::kList, name);
  for (const std::string& text : texts) list.children.push_back({.text = text});
  return list;
}

JobSetting MapKey(absl::string_view name, const jobs::Pairs& pairs) {
  JobSetting map = NamedSetting(JobSetting::kMap, name);
  for (const jobs::Pair& pair : pairs)
    map.children.push_back({.key = pair.key(), .text = pair.value()});
  absl::c_reverse(map.children);
  return map;
}

JobSettings RestartKeys(const jobs::RestartPolicy& policy) {
  return {NumberKey("attempts", policy.attempts()),
          TimeKey("interval", policy.interval_ns()),
          TimeKey("delay", policy.delay_ns()),
          TextKey("mode", policy.waits() ? "delay" : "fail")};
}

JobSettings RescheduleKeys(const jobs::ReschedulePolicy& policy) {
  constexpr const char* kFunctions[] = {"constant", "exponential", "fibonacci"};
  return {NumberKey("attempts", policy.attempts()),
          BoolKey("unlimited", policy.unlimited()),
          TimeKey("interval", policy.interval_ns()),
          TimeKey("delay", policy.delay_ns()),
          TimeKey("max_delay", policy.max_delay_ns()),
          TextKey("delay_function", kFunctions[policy.delay_function()])};
}

JobSettings RollingKeys(const jobs::Rolling& policy) {
  constexpr const char* kModes[] = {"checks", "task_states", "manual"};
  return {NumberKey("max_parallel", policy.max_parallel()),
          TimeKey("min_healthy_time", policy.min_healthy_time_ns()),
          TextKey("health_check", kModes[policy.health_check()])};
}

JobSettings UpdateKeys(const jobs::Rolling& policy) {
  JobSettings keys = RollingKeys(policy);
  keys.insert(keys.end(),
              {TimeKey("healthy_deadline", policy.healthy_deadline_ns()),
               TimeKey("progress_deadline", policy.progress_deadline_ns()),
               NumberKey("canary", policy.canaries()),
               BoolKey("auto_revert", policy.auto_revert()),
               BoolKey("auto_promote", policy.auto_promote())});
  return keys;
}

JobSettings MigrateKeys(const jobs::Group& group) {
  JobSettings keys = RollingKeys(group.migrate());
  keys.push_back(BoolKey(
      "rebalance", group.rebalance() &&
                       jobs::FindValue(group.meta(), "rebalance") == nullptr));
  return keys;
}

JobSettings CheckRestartKeys(const jobs::Check& check) {
  return {NumberKey("limit", check.restart_limit()),
          TimeKey("grace", check.restart_grace_ns())};
}

class JobDocumentBuilder {
 public:
  JobDocumentBuilder(const jobs::Job& job, Prng& prng)
      : job_(job), prng_(prng), defaults_(DefaultGroupOf(job.type())) {}

  JobSetting Build() {
    const bool by_name = prng_.Chance(1, 4);
    open_.push_back(NamedSetting(JobSetting::kBlock, "job",
                                 by_name ? job_.name() : job_.id()));
    if (by_name) Add(TextKey("id/ID", job_.id()));
    Optional(TextKey("name", job_.name()), job_.id());
    Optional(TextKey("type", jobs::TypeName(job_.type())), "service");
    Optional(NumberKey("priority", job_.priority()), 50);
    AddUnless(job_.datacenters_size() == 1 && job_.datacenters(0) == "*",
              ListKey("datacenters", job_.datacenters()));
    AddUnless(true, TextKey("region", "global"));
    AddUnless(true, TextKey("node_pool", "default"));
    AddUnless(true, BoolKey("all_at_once", false));
    AddCommon(job_);
    AddSpreads(job_);
    AddParent();
    if (!IsImplied(job_.groups(0))) AddOuterPolicies(job_.groups(0));
    for (const jobs::Group& group : job_.groups()) AddGroup(group);
    return std::move(open_.back());
  }

 private:
  // Returns true for the group of a task that stands directly in the job.
  static bool IsImplied(const jobs::Group& group) {
    return group.name() == group.tasks(0).name();
  }

  void AddOuterPolicies(const jobs::Group& first) {
    restart_ = AddOuter("restart/RestartPolicy",
                        RestartKeys(first.tasks(0).restart()));
    if (!jobs::IsOnEveryHost(job_.type()))
      reschedule_ = AddOuter("reschedule", RescheduleKeys(first.reschedule()));
    if (first.has_update())
      update_ = AddOuter("update", UpdateKeys(first.update()));
    if (first.has_migrate()) migrate_ = AddOuter("migrate", MigrateKeys(first));
  }

  void Add(JobSetting setting) {
    open_.back().children.push_back(std::move(setting));
  }
  // A setting that is not needed is still written now and then.
  void AddUnless(bool implied, JobSetting setting) {
    if (!implied || prng_.Chance(1, 8)) Add(std::move(setting));
  }
  void Optional(JobSetting setting, int64_t usual = 0) {
    const bool implied = setting.number == usual && setting.text.empty() &&
                         setting.children.empty();
    AddUnless(implied, std::move(setting));
  }
  void Optional(JobSetting setting, const std::string& usual) {
    const bool implied = setting.text == usual;
    AddUnless(implied, std::move(setting));
  }

  void Open(absl::string_view name) {
    open_.push_back(NamedSetting(JobSetting::kBlock, name));
  }
  void OpenRepeated(absl::string_view name, const std::string& label = "") {
    open_.push_back(NamedSetting(JobSetting::kRepeatedBlock, name, label));
  }
  void Close(bool even_if_empty = false) {
    JobSetting block = std::move(open_.back());
    open_.pop_back();
    const bool implied =
        !even_if_empty && block.children.empty() && block.text.empty();
    AddUnless(implied, std::move(block));
  }

  // Writes some of the keys for inner blocks to inherit, and returns them. Some
  // get other values, which the inner blocks must override.
  JobSettings AddOuter(absl::string_view name, JobSettings keys) {
    if (prng_.Chance(1, 2)) return {};
    Open(name);
    for (JobSetting& key : keys) {
      if (prng_.Chance(1, 2)) continue;
      if (key.kind != JobSetting::kText && prng_.Chance(1, 2))
        key.number =
            key.kind == JobSetting::kBool ? 1 - key.number : key.number / 2 + 1;
      if (key.key == "mode") key.text = DrawWord({"fail", "delay"}, prng_);
      if (key.key == "delay_function") key.text = "fibonacci";
      if (key.key == "health_check") key.text = "task_states";
      Add(key);
    }
    JobSettings written = open_.back().children;
    Close();
    return written;
  }

  void AddInner(absl::string_view name, const JobSettings& keys,
                const JobSettings& outer, const JobSettings& defaults) {
    Open(name);
    for (size_t i = 0; i < keys.size(); ++i) {
      const auto set = absl::c_find_if(
          outer, [&](const JobSetting& one) { return one.key == keys[i].key; });
      const JobSetting& inherited = set == outer.end() ? defaults[i] : *set;
      AddUnless(
          inherited.number == keys[i].number && inherited.text == keys[i].text,
          keys[i]);
    }
    Close();
  }

  void AddCondition(const jobs::Constraint& condition) {
    std::string operand = condition.operand();
    const bool shorthand = prng_.Chance(1, 2);
    if (operand == "distinct_hosts")
      return Add(shorthand ? BoolKey(operand, true)
                           : TextKey("operator/Operand", operand));
    if (operand == "distinct_property" && shorthand) {
      Add(TextKey(operand, condition.left()));
      return Optional(
          TextKey("value/RTarget",
                  condition.right().empty() ? "1" : condition.right()),
          "1");
    }
    Add(TextKey("attribute/LTarget", condition.left()));
    if (shorthand && (operand == "regexp" || operand == "version" ||
                      operand == "semver" || operand.starts_with("set_")))
      return Add(TextKey(operand, condition.right()));
    if (operand == "=") operand = DrawWord({"=", "==", "is"}, prng_);
    if (operand == "!=") operand = DrawWord({"!=", "not"}, prng_);
    if (operand == "set_contains") operand += DrawWord({"", "_all"}, prng_);
    Optional(TextKey("operator/Operand", operand), "=");
    Optional(TextKey("value/RTarget", condition.right()));
  }

  template <typename Owner>
  void AddCommon(const Owner& owner) {
    Optional(MapKey("meta", owner.meta()));
    for (const jobs::Constraint& one : owner.constraints()) {
      OpenRepeated("constraint/Constraints");
      AddCondition(one);
      Close();
    }
    for (const jobs::Affinity& one : owner.affinities()) {
      OpenRepeated("affinity/Affinities");
      AddCondition(one.condition());
      Optional(NumberKey("weight", one.weight()), 50);
      Close();
    }
  }

  template <typename Owner>
  void AddSpreads(const Owner& owner) {
    for (const jobs::Spread& one : owner.spreads()) {
      OpenRepeated("spread/Spreads");
      Add(TextKey("attribute", one.attribute()));
      Optional(NumberKey("weight", one.weight()), 50);
      for (const jobs::SpreadTarget& target : one.targets()) {
        OpenRepeated("target/SpreadTarget", target.value());
        Add(NumberKey("percent", target.percent()));
        Close();
      }
      Close();
    }
  }

  void AddParent() {
    if (job_.has_periodic()) {
      const jobs::Periodic& periodic = job_.periodic();
      Open("periodic");
      Add(periodic.crons_size() == 1 && prng_.Chance(1, 2)
              ? TextKey("cron/Spec", periodic.crons(0))
              : ListKey("crons/Specs", periodic.crons()));
      Optional(
          TextKey("time_zone",
                  periodic.time_zone().empty() ? "UTC" : periodic.time_zone()),
          "UTC");
      Optional(BoolKey("prohibit_overlap", periodic.prohibit_overlap()));
      Optional(BoolKey("enabled", !periodic.disabled()), 1);
      Close();
    }
    if (!job_.has_parameterized()) return;
    constexpr const char* kRules[] = {"optional", "required", "forbidden"};
    const jobs::Parameterized& rules = job_.parameterized();
    Open("parameterized/ParameterizedJob");
    Optional(TextKey("payload", kRules[rules.payload()]), "optional");
    Optional(ListKey("meta_required", rules.meta_required()));
    Optional(
        ListKey("meta_optional", std::vector(rules.meta_optional().rbegin(),
                                             rules.meta_optional().rend())));
    Close(/*even_if_empty=*/true);
  }

  void AddPolicies(const jobs::Group& group) {
    AddInner("restart/RestartPolicy", RestartKeys(group.restart()), restart_,
             RestartKeys(defaults_.restart()));
    // In an `update` block, a system job has the defaults of a service.
    if (group.has_update())
      AddInner("update", UpdateKeys(group.update()), update_,
               UpdateKeys(DefaultGroupOf(jobs::JOB_TYPE_SERVICE).update()));
    if (group.has_migrate())
      AddInner("migrate", MigrateKeys(group), migrate_, MigrateKeys(defaults_));
    if (jobs::IsOnEveryHost(job_.type())) return;
    // Setting either of `attempts` and `unlimited` turns the other one off.
    jobs::ReschedulePolicy usual = defaults_.reschedule();
    if (group.reschedule().attempts() > 0) usual.set_unlimited(false);
    if (group.reschedule().unlimited()) usual.set_attempts(0);
    AddInner("reschedule/ReschedulePolicy", RescheduleKeys(group.reschedule()),
             reschedule_, RescheduleKeys(usual));
  }

  void AddNetwork(const jobs::Group& group) {
    OpenRepeated("network/Networks");
    AddUnless(true, TextKey("mode", "host"));
    AddUnless(true, NumberKey("mbits", 10));
    for (const jobs::Port& port : group.ports()) {
      OpenRepeated(
          port.number() == 0 ? "port/DynamicPorts" : "port/ReservedPorts",
          port.label());
      Optional(NumberKey("static/Value", port.number()));
      Close();
    }
    if (prng_.Chance(1, 2)) absl::c_reverse(open_.back().children);
    Close();
  }

  void AddGroup(const jobs::Group& group) {
    if (IsImplied(group)) return AddTask(group, group.tasks(0));
    OpenRepeated("group/TaskGroups", group.name());
    Optional(NumberKey("count", group.count()), 1);
    Optional(TimeKey("shutdown_delay", group.shutdown_delay_ns()));
    AddCommon(group);
    if (prng_.Chance(1, 10)) {
      OpenRepeated("constraint/Constraints");
      Add(BoolKey("distinct_hosts", false));
      Close();
    }
    AddSpreads(group);
    AddPolicies(group);
    AddNetwork(group);
    Open("ephemeral_disk");
    Optional(NumberKey("size/SizeMB", group.disk_mb()), 300);
    AddUnless(true, BoolKey("sticky", false));
    Close();
    if (prng_.Chance(1, 3)) {
      Optional(TimeKey("stop_after_client_disconnect",
                       group.stop_on_client_after_ns()));
    } else {
      Open("disconnect");
      Optional(
          TimeKey("stop_on_client_after", group.stop_on_client_after_ns()));
      Close();
    }
    for (const jobs::Task& task : group.tasks()) AddTask(group, task);
    AddServices(group, "");
    Close();
  }

  void AddTask(const jobs::Group& group, const jobs::Task& task) {
    OpenRepeated("task/Tasks", task.name());
    Add(TextKey("driver", task.driver()));
    Optional(TextKey("user", task.user()));
    Optional(BoolKey("leader", task.leader()));
    Optional(
        TextKey("kill_signal",
                task.kill_signal().empty() ? "SIGINT" : task.kill_signal()),
        "SIGINT");
    Optional(TimeKey("kill_timeout", task.kill_timeout_ns()), 5 * kSecondNs);
    Optional(TimeKey("shutdown_delay", task.shutdown_delay_ns()));
    Optional(MapKey("env", task.env()));
    AddCommon(task);
    Open("config");
    Add(TextKey("command/command", task.command()));
    Optional(ListKey("args/args", task.args()));
    Optional(TextKey("work_dir/work_dir", task.work_dir()));
    Optional(TextKey("image/image", task.image()));
    Close();
    Open("resources");
    Optional(NumberKey("cpu/CPU", task.cpu_mhz()), 100);
    Optional(NumberKey("memory/MemoryMB", task.memory_mb()), 300);
    Optional(NumberKey("memory_max/MemoryMaxMB", task.memory_max_mb()));
    Close();
    Open("logs/LogConfig");
    Optional(NumberKey("max_files", task.log_files()), 10);
    Optional(NumberKey("max_file_size/MaxFileSizeMB", task.log_file_mb()), 10);
    Optional(BoolKey("disabled", task.logs_disabled()));
    Close();
    Open("dispatch_payload");
    Optional(TextKey("file", task.payload_file()));
    Close();
    AddInner("restart/RestartPolicy", RestartKeys(task.restart()), {},
             RestartKeys(group.restart()));
    for (const jobs::Template& one : task.templates()) AddTemplate(one);
    AddServices(group, task.name());
    Close();
  }

  void AddTemplate(const jobs::Template& one) {
    constexpr const char* kModes[] = {"restart", "signal", "noop"};
    OpenRepeated("template/Templates");
    Add(TextKey("data/EmbeddedTmpl", one.text()));
    Add(TextKey(
        "destination/DestPath",
        prng_.Chance(1, 2)
            ? one.destination()
            : absl::StrReplaceAll(one.destination(),
                                  {{"local", "${NOMAD_TASK_DIR}"},
                                   {"secrets", "${NOMAD_SECRETS_DIR}"}})));
    Optional(BoolKey("env/Envvars", one.is_env()));
    Optional(TextKey("change_mode", kModes[one.change_mode()]), "restart");
    Optional(
        TextKey("change_signal",
                one.change_signal().empty() ? "SIGHUP" : one.change_signal()),
        "SIGHUP");
    Optional(TextKey("perms", absl::StrCat(one.mode() / 64, one.mode() / 8 % 8,
                                           one.mode() % 8)),
             "644");
    Optional(TimeKey("splay", one.splay_ns()), 5 * kSecondNs);
    Close();
  }

  void AddServices(const jobs::Group& group, const std::string& task) {
    for (const jobs::Service& service : group.services()) {
      if (service.task() != task) continue;
      OpenRepeated("service/Services");
      const std::string job_variable =
          DrawWord({"${JOB}", "${NOMAD_JOB_NAME}", job_.name().c_str()}, prng_);
      AddUnless(task.empty() && service.name() == absl::StrCat(job_.name(), "-",
                                                               group.name()),
                TextKey("name",
                        absl::StrReplaceAll(service.name(),
                                            {{job_.name(), job_variable},
                                             {group.name(), "${TASKGROUP}"}})));
      Add(TextKey("port/PortLabel", service.port()));
      AddUnless(true, TextKey("provider", "consul"));
      Optional(TextKey("address", service.address()));
      Optional(ListKey("tags", service.tags()));
      Optional(ListKey("canary_tags", service.canary_tags()));
      // As in Nomad, a limit of 0 in a check does not override its service's.
      const bool shares =
          !service.checks().empty() &&
          absl::c_all_of(service.checks(), [](const jobs::Check& one) {
            return one.restart_limit() > 0;
          });
      const JobSettings restart =
          shares
              ? AddOuter("check_restart", CheckRestartKeys(service.checks(0)))
              : JobSettings();
      for (const jobs::Check& check : service.checks())
        AddCheck(service, check, restart);
      Close();
    }
  }

  void AddCheck(const jobs::Service& service, const jobs::Check& check,
                const JobSettings& restart) {
    constexpr const char* kTypes[] = {"tcp", "http", "script"};
    OpenRepeated("check/Checks");
    Add(TextKey("type", kTypes[check.type()]));
    Optional(TextKey("name", check.name()),
             absl::StrCat("service: \"", service.name(), "\" check"));
    Optional(TextKey("port/PortLabel",
                     check.port().empty() ? service.port() : check.port()),
             service.port());
    Optional(TextKey("task/TaskName", check.task()));
    if (!service.address().empty()) Add(TextKey("address_mode", "host"));
    Optional(TimeKey("interval", check.interval_ns()), 10 * kSecondNs);
    Optional(TimeKey("timeout", check.timeout_ns()), 2 * kSecondNs);
    Optional(TextKey("path", check.path()));
    Optional(TextKey("method", check.method().empty() ? "GET" : check.method()),
             "GET");
    Optional(TextKey("body", check.body()));
    JobSetting headers = NamedSetting(JobSetting::kMap, "header");
    for (const jobs::Pair& one : check.headers())
      headers.children.push_back(ListKey(one.key(), std::vector{one.value()}));
    Optional(std::move(headers));
    Optional(TextKey("command", check.command()));
    Optional(ListKey("args", check.args()));
    AddInner("check_restart", CheckRestartKeys(check), restart,
             {NumberKey("limit", 0),
              TimeKey("grace", check.restart_limit() > 0 ? kSecondNs : 0)});
    Close();
  }

  const jobs::Job& job_;
  Prng& prng_;
  const jobs::Group defaults_;
  JobSettings open_;  // The unfinished blocks, outermost first.
  // The policies that the job block sets.
  JobSettings restart_, reschedule_, update_, migrate_;
};

}  // namespace

JobSetting DrawJobDocument(const jobs::Job& job, Prng& prng) {
  return JobDocumentBuilder(job, prng).Build();
}

}  // namespace jaco::sim
