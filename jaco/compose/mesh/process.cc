// Converts the keys that describe a container's process and its privileges.

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

void FillArguments(MeshService& service) {
  for (const std::string& word :
       WordsOf(service.document, service.keys["command"]))
    service.task.add_args(word);
  const Value* entrypoint = service.keys["entrypoint"];
  if (entrypoint == nullptr) return;
  Words words = WordsOf(service.document, entrypoint);
  if (words.empty()) words = {""};
  if (words == Words{""} && service.task.args().empty())
    service.document.Refuse(entrypoint->line,
                            "an empty entrypoint needs a command beside it");
  service.container().mutable_entrypoint()->Add(words.begin(), words.end());
}

void FillHook(const Document& document, const Value& given,
              jobs::ContainerHook& hook) {
  Keys keys(document, &given, "a hook");
  for (const std::string& word : WordsOf(document, keys["command"]))
    hook.add_command(word);
  hook.set_user(document.Text(keys["user"]));
  hook.set_work_dir(document.Text(keys["working_dir"]));
  hook.set_privileged(document.Flag(keys["privileged"], false));
  Environment variables;
  AddPairs(document, keys["environment"], variables);
  CopyPairs(variables, hook.mutable_env());
}

void FillStopping(MeshService& service) {
  const Document& document = service.document;
  service.task.set_kill_signal(
      SignalOf(document, service.Given("stop_signal"), ""));
  const Value* grace = service.keys["stop_grace_period"];
  const int64_t wanted = document.Nanoseconds(grace, 10 * kSecond);
  // The hooks get half of the timeout, and the program keeps its grace period.
  const int64_t shares = service.container().pre_stop().empty() ? 1 : 2;
  const int64_t max = jobs::kKillTimeoutMax.nanoseconds() / shares;
  if (grace != nullptr && wanted > max)
    document.Warn(grace->line, "stop_grace_period is reduced to the limit of ",
                  max / kSecond, "s");
  service.task.set_kill_timeout_ns(std::min(wanted, max) * shares);
}

void FillLabels(MeshService& service) {
  Environment labels;
  for (const Value* given : {service.keys["annotations"],
                             service.deploy["labels"], service.keys["labels"]})
    AddPairs(service.document, given, labels);
  for (const char* name :
       {jobs::kScheduleLabel, jobs::kTimeZoneLabel, jobs::kStoppedLabel}) {
    if (labels.contains(name))
      service.Refuse(service.value, "the label " + Quoted(name),
                     "jaco sets it; a schedule belongs in jaco.yaml");
  }
  CopyPairs(labels, service.container().mutable_labels());
  if (labels.contains("rebalance"))
    jobs::SetValue("rebalance", labels["rebalance"],
                   service.group.mutable_meta());
}

void FillLogging(MeshService& service) {
  const Document& document = service.document;
  jobs::Task& task = service.task;
  Keys logging(document, service.keys["logging"], "logging");
  const Value* driver = Either(logging["driver"], service.keys["log_driver"]);
  Keys options(document, Either(logging["options"], service.keys["log_opt"]),
               "options");
  const std::string name = document.Text(driver);
  task.set_logs_disabled(name == "none");
  if (!IsOneOf(name, "json-file local none"))
    service.NoEffect(driver,
                     "the output goes to the files that `jaco logs` reads");
  if (const Value* size = MeshService::NonZero(options["max-size"]);
      size != nullptr && size->text != "-1")
    task.set_log_file_mb(std::max(1U, MegabytesOf(document, size)));
  task.set_log_files(document.Count(MeshService::NonZero(options["max-file"]),
                                    task.log_files()));
  const uint64_t logs_mb = uint64_t{task.log_files()} * task.log_file_mb();
  service.group.set_disk_mb(static_cast<uint32_t>(
      std::clamp<uint64_t>(logs_mb + 1, service.group.disk_mb(), INT32_MAX)));
}

std::set<std::string> CapabilitiesAt(MeshService& service, const char* key) {
  std::set<std::string> names;
  for (const std::string& word : WordsOf(service.document, service.keys[key]))
    names.emplace(absl::StripPrefix(absl::AsciiStrToUpper(word), "CAP_"));
  return names;
}

// Returns the task of the group whose namespace `key` selects, if any.
std::string JoinedTaskAt(MeshService& service, const char* key) {
  const Value* other = service.stack.Referenced(service.Text(key));
  return other != nullptr &&
                 service.stack.OwnerOf(*other).name == service.group.name()
             ? other->name
             : "";
}

// Returns true if `key` selects the node's namespace.
bool SharesNamespace(MeshService& service, const char* key) {
  const Value* given = service.Given(key);
  if (given == nullptr) return false;
  if (!IsOneOf(given->text, "host private shareable"))
    service.Refuse(
        *given, absl::StrCat(key, " ", Quoted(given->text)),
        "use host, or let pid, ipc and network_mode name the same service");
  return given->text == "host";
}

void AddSecurityOption(MeshService& service, const Value& given) {
  const std::string option = absl::StrReplaceAll(given.text, {{":", "="}});
  if (IsOneOf(option,
              "no-new-privileges no-new-privileges=true "
              "no-new-privileges=false seccomp=unconfined "
              "systempaths=unconfined apparmor=unconfined label=disable")) {
    service.container().add_security_options(option);
  } else if (option.starts_with("label=") ||
             option == "apparmor=docker-default") {
    service.document.Warn(given.line,
                          "\"security_opt\" has no effect: containers have no "
                          "SELinux label or AppArmor profile");
  } else {
    service.Refuse(given, "security_opt " + Quoted(given.text),
                   "use the default profile, or unconfined");
  }
}

}  // namespace

void FillProcess(MeshService& service) {
  service.task.set_user(service.Text("user"));
  service.task.set_work_dir(service.Text("working_dir"));
  jobs::Container& container = service.container();
  container.set_init(service.Flag("init"));
  container.set_interactive(service.Flag("stdin_open"));
  container.set_tty(service.Flag("tty"));
  container.set_read_only_root(service.Flag("read_only"));
  FillArguments(service);
  FillEnvironment(service.document, service.keys, service.task);
  for (const Value& hook : service.document.Items(service.keys["post_start"]))
    FillHook(service.document, hook, *container.add_post_start());
  for (const Value& hook : service.document.Items(service.keys["pre_stop"]))
    FillHook(service.document, hook, *container.add_pre_stop());
  FillStopping(service);
  FillLabels(service);
  FillLogging(service);
}

void FillPrivileges(MeshService& service) {
  const Document& document = service.document;
  jobs::Container& container = service.container();
  container.set_privileged(service.Flag("privileged"));
  for (const std::string& name : CapabilitiesAt(service, "cap_add"))
    container.add_cap_add(name);
  for (const std::string& name : CapabilitiesAt(service, "cap_drop"))
    container.add_cap_drop(name);
  for (const Value& name : document.Items(service.keys["group_add"])) {
    if (!name.text.empty()) container.add_group_add(name.text);
  }
  for (const Value& option : document.Items(service.keys["security_opt"]))
    AddSecurityOption(service, option);
  Environment sysctls;
  AddPairs(document, service.keys["sysctls"], sysctls);
  CopyPairs(sysctls, container.mutable_sysctls());
  for (const Value& rule : document.Items(service.keys["device_cgroup_rules"]))
    container.add_device_rules(rule.text);
  container.set_pid_task(JoinedTaskAt(service, "pid"));
  container.set_ipc_task(JoinedTaskAt(service, "ipc"));
  container.set_host_pid(container.pid_task().empty() &&
                         SharesNamespace(service, "pid"));
  container.set_host_ipc(container.ipc_task().empty() &&
                         SharesNamespace(service, "ipc"));
  container.set_host_uts(SharesNamespace(service, "uts"));
  container.set_host_cgroups(SharesNamespace(service, "cgroup"));
  container.set_user_namespace(document.Choice(service.Given("userns_mode"),
                                               {"host", "auto"}) == "auto");
  document.Choice(service.Given("isolation"), {"default"});
}

}  // namespace jaco::compose
