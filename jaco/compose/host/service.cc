#include "jaco/compose/host/service.h"

#include <string>
#include <utility>
#include <vector>

#include "jaco/compose/loader/values.h"
#include "jaco/compose/settings.h"

namespace jaco::compose {
namespace {

constexpr Refused kRefusedInService[] = {
    {"volumes volumes_from volume_driver tmpfs",
     "tasks only have the directories /local and /alloc, which are deleted "
     "with the allocation"},
    {"networks links external_links net hostname domainname dns dns_opt "
     "dns_search extra_hosts mac_address",
     "tasks share the network of their node"},
    {"build dockerfile develop",
     "build the image first, and name it with image"},
    {"depends_on", "services start together, and one that fails is restarted"},
    {"configs secrets", "use environment or env_file, or a job with templates"},
    {"privileged cap_add cap_drop devices device_cgroup_rules gpus group_add "
     "security_opt sysctls ulimits pid ipc uts "
     "cgroup cgroup_parent userns_mode isolation runtime read_only",
     "all tasks run in the same kind of sandbox"},
    {"log_driver log_opt", "use `jaco logs` to read the output"},
    {"annotations attach blkio_config cpu_count cpu_percent cpu_period "
     "cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares "
     "cpuset credential_spec mem_swappiness "
     "memswap_limit models oom_kill_disable "
     "oom_score_adj pids_limit post_start pre_stop provider "
     "shm_size storage_opt use_api_socket",
     ""},
};

constexpr Refused kRefusedInDeploy[] = {
    {"placement", "set placement and hosts in the overlay"},
    {"restart_policy", "use the service's restart key"},
    {"endpoint_mode rollback_config", ""},
};

// Sets the task's command and args. The task's command overrides the image's
// entrypoint, and its args override the image's command.
void FillCommand(const Document& document, Keys& keys, jobs::Task& task) {
  const Value* entrypoint = keys["entrypoint"];
  const Value* command = keys["command"];
  Words words = WordsOf(document, entrypoint);
  if (words == Words{""}) words.clear();
  for (std::string& word : WordsOf(document, command))
    words.push_back(std::move(word));
  if (words.empty()) {
    if (entrypoint != nullptr) {
      document.Refuse(entrypoint->line,
                      "an empty entrypoint needs a command beside it");
    } else if (command != nullptr) {
      document.Warn(command->line,
                    "the command is empty, so the image's command runs");
    }
    return;
  }
  if (entrypoint != nullptr) task.set_command(words[0]);
  task.mutable_args()->Add(words.begin() + (entrypoint != nullptr ? 1 : 0),
                           words.end());
}

void FillStop(const Document& document, Keys& keys, jobs::Task& task) {
  const std::string signal = SignalOf(document, keys["stop_signal"], "SIGTERM");
  task.set_kill_signal(signal == "SIGINT" ? "" : signal);
  task.set_kill_timeout_ns(
      document.Nanoseconds(keys["stop_grace_period"], 10 * kSecond));
}

void FillTask(const Document& document, const Value& service, Keys& keys,
              jobs::Task& task) {
  task.set_name(service.name);
  task.set_image(document.Text(keys["image"]));
  task.set_user(document.Text(keys["user"]));
  task.set_work_dir(document.Text(keys["working_dir"]));
  FillCommand(document, keys, task);
  FillEnvironment(document, keys, task);
  FillStop(document, keys, task);
}

bool IsOnDefaultNetwork(const Value& service) {
  const auto networks = ItemsAt(service, "networks");
  return networks.size() == 1 && networks[0].name == "default" &&
         networks[0].items.empty();
}

}  // namespace

bool FillGroup(const Document& document, const Value& service,
               jobs::Group& group) {
  const std::string owner = "service " + Quoted(service.name);
  Keys keys(document, &service, owner);
  Keys deploy(document, keys["deploy"], "deploy of " + owner);
  group.set_name(service.name);
  group.set_count(
      document.Count(deploy["replicas"], document.Count(keys["scale"], 1)));
  const bool global =
      document.Choice(deploy["mode"], {"replicated", "global"}) == "global";
  Environment labels;
  AddPairs(document, deploy["labels"], labels);
  AddPairs(document, keys["labels"], labels);
  CopyPairs(labels, group.mutable_meta());
  FillTask(document, service, keys, *group.mutable_tasks(0));
  FillResources(document, keys, deploy, *group.mutable_tasks(0));
  jobs::Service& found = *group.add_services();
  found.set_name(DiscoveryName(service.name));
  FillPorts(document, keys, group);
  FillHealthCheck(document, keys, found);
  FillRestart(document, keys, group);
  FillUpdate(document, deploy, group);
  document.Choice(keys["network_mode"], {"host"});
  keys["profiles"];  // The loader has applied them.
  if (IsOnDefaultNetwork(service)) keys["networks"];
  keys.WarnOfUseless({"container_name", "init", "logging", "platform",
                      "pull_policy", "pull_refresh_after", "stdin_open",
                      "tty"});
  keys.RefuseRest(kRefusedInService);
  deploy.RefuseRest(kRefusedInDeploy);
  return global;
}

}  // namespace jaco::compose
