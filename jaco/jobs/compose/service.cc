#include "jaco/jobs/compose/service.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/compose/interpolation.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs::compose {
namespace {

using Words = std::vector<std::string>;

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
     "cpuset credential_spec extends label_file mem_swappiness "
     "memswap_limit models oom_kill_disable "
     "oom_score_adj pids_limit post_start pre_stop profiles provider "
     "shm_size storage_opt use_api_socket",
     ""},
};

constexpr Refused kRefusedInDeploy[] = {
    {"placement", "set placement and hosts in the overlay"},
    {"restart_policy", "use the service's restart key"},
    {"endpoint_mode rollback_config", ""},
};

// Splits `text` at whitespace, handling quotes and backslashes like a shell.
// Returns nullopt if a quote is not closed.
std::optional<Words> SplitWords(absl::string_view text) {
  Words words;
  char quote = 0;
  bool in_word = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool blank = quote == 0 && absl::ascii_isspace(c);
    if (!std::exchange(in_word, !blank) && !blank) words.emplace_back();
    if (blank) continue;
    if (c == '\\' && i + 1 < text.size() &&
        (quote == 0 ||
         (quote == '"' && absl::StrContains("\"\\$`", text[i + 1])))) {
      words.back() += text[++i];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  return quote == 0 ? std::optional(words) : std::nullopt;
}

Words WordsOf(const Document& document, const Value* value) {
  if (value != nullptr && value->IsScalar()) {
    const std::optional<Words> words = SplitWords(document.Text(value));
    if (!words.has_value())
      document.Refuse(value->line, "a quote in ", value->name,
                      " is not closed");
    return words.value_or(Words());
  }
  Words words;
  for (const Value& item : document.Items(value))
    words.push_back(document.Text(&item));
  return words;
}

// Sets the task's command and args. The task's command overrides the image's
// entrypoint, and its args override the image's command.
void FillCommand(const Document& document, Keys& keys, Task& task) {
  const Value* entrypoint = keys["entrypoint"];
  const Value* command = keys["command"];
  Words words = WordsOf(document, entrypoint);
  if (words == Words{""}) words.clear();
  for (std::string& word : WordsOf(document, command))
    words.push_back(std::move(word));
  if (words.empty()) {
    if (const Value* given = entrypoint != nullptr ? entrypoint : command;
        given != nullptr &&
        (given->kind == Value::kList || file::IsZero(*given))) {
      document.Refuse(given->line, "an empty ", given->name, " needs ",
                      given == command ? "an entrypoint" : "a command",
                      " beside it");
    }
    return;
  }
  if (entrypoint != nullptr) task.set_command(words[0]);
  task.mutable_args()->Add(words.begin() + (entrypoint != nullptr ? 1 : 0),
                           words.end());
}

// Adds a map, or a list of NAME=VALUE, to `pairs`. A name without a value takes
// its value from `usual`, and is omitted if `usual` does not have it. If
// `usual` is null, the value is empty.
void AddPairs(const Document& document, const Value* given,
              const Environment* usual, Environment& pairs) {
  if (given == nullptr) return;
  const bool map = given->kind == Value::kObject;
  for (const Value& item :
       map ? absl::MakeConstSpan(given->items) : document.Items(given)) {
    const std::string text =
        map && item.kind == Value::kNull ? "" : document.Text(&item);
    const size_t sign = text.find('=');
    const std::string name = map ? item.name : text.substr(0, sign);
    if (!IsUtf8(name)) {
      document.Refuse(item.line, Quoted(name), " is not valid UTF-8");
    } else if (map ? item.kind != Value::kNull : sign != text.npos) {
      pairs[name] = map ? text : text.substr(sign + 1);
    } else if (usual == nullptr) {
      pairs[name] = "";
    } else if (!usual->contains(name)) {
      document.Warn(item.line, "the variable ", Quoted(name),
                    " is not set, and is left out");
      pairs.erase(name);
    } else if (document.reading().Spend(usual->at(name).size())) {
      pairs[name] = usual->at(name);
    }
  }
}

void AddEnvFile(const Document& document, const Value& given,
                Environment& environment) {
  Keys keys(document, given.IsScalar() ? nullptr : &given, "env_file");
  const std::string name =
      document.Text(given.IsScalar() ? &given : keys["path"]);
  const bool required = document.Flag(keys["required"], true);
  keys.RefuseRest({{"format", ""}});
  if (name.empty()) return document.Refuse(given.line, "env_file needs a path");
  const std::string path = document.Beside(name);
  const absl::StatusOr<std::string> text = document.reading().Load(path);
  if (text.ok()) {
    ReadEnvFile(Document(&document.reading(), path, nullptr), *text,
                document.variables(), environment);
  } else if (required || CodeOf(text.status()) != ErrorCode::kNotFound) {
    document.Refuse(given.line, "env_file: ", text.status().message());
  }
}

void CopyPairs(const Environment& from, Pairs* to) {
  for (const auto& [key, value] : from) {
    Pair& pair = *to->Add();
    pair.set_key(key);
    pair.set_value(value);
  }
}

void FillEnvironment(const Document& document, Keys& keys, Task& task) {
  Environment environment;
  const Value* files = keys["env_file"];
  if (files != nullptr && files->IsScalar()) {
    AddEnvFile(document, *files, environment);
  } else {
    for (const Value& one : document.Items(files))
      AddEnvFile(document, one, environment);
  }
  AddPairs(document, keys["environment"], &document.variables(), environment);
  CopyPairs(environment, task.mutable_env());
}

void FillStop(const Document& document, Keys& keys, Task& task) {
  const Value* given = keys["stop_signal"];
  std::string signal =
      given == nullptr ? "TERM" : absl::AsciiStrToUpper(document.Text(given));
  if (!absl::StartsWith(signal, "SIG")) signal.insert(0, "SIG");
  if (given != nullptr && !IsSignal(signal))
    document.Misfit(*given, "a signal name such as SIGTERM", given->text);
  task.set_kill_signal(signal == "SIGINT" ? "" : signal);
  task.set_kill_timeout_ns(
      document.Nanoseconds(keys["stop_grace_period"], 10 * kSecond));
}

void FillTask(const Document& document, const Value& service, Keys& keys,
              Task& task) {
  task.set_name(service.name);
  task.set_image(document.Text(keys["image"]));
  if (task.image().empty()) {
    document.Refuse(service.line, "service ", Quoted(service.name),
                    " has no image");
  }
  task.set_user(document.Text(keys["user"]));
  task.set_work_dir(document.Text(keys["working_dir"]));
  FillCommand(document, keys, task);
  FillEnvironment(document, keys, task);
  FillStop(document, keys, task);
}

}  // namespace

bool FillGroup(const Document& document, const Value& service, Group& group) {
  const std::string owner = "service " + Quoted(service.name);
  Keys keys(document, &service, owner);
  Keys deploy(document, keys["deploy"], "deploy of " + owner);
  group.set_name(service.name);
  group.set_count(
      document.Count(deploy["replicas"], document.Count(keys["scale"], 1)));
  const bool global =
      document.Choice(deploy["mode"], {"replicated", "global"}) == "global";
  Environment labels;
  AddPairs(document, deploy["labels"], nullptr, labels);
  AddPairs(document, keys["labels"], nullptr, labels);
  CopyPairs(labels, group.mutable_meta());
  FillTask(document, service, keys, *group.mutable_tasks(0));
  FillResources(document, keys, deploy, *group.mutable_tasks(0));
  Service& found = *group.add_services();
  found.set_name(absl::StrReplaceAll(service.name, {{"_", "-"}, {".", "-"}}));
  FillPorts(document, keys, group);
  FillHealthCheck(document, keys, found);
  FillRestart(document, keys, group);
  FillUpdate(document, deploy, group);
  document.Choice(keys["network_mode"], {"host"});
  keys.WarnOfUseless({"container_name", "init", "logging", "platform",
                      "pull_policy", "stdin_open", "tty"});
  keys.RefuseRest(kRefusedInService);
  deploy.RefuseRest(kRefusedInDeploy);
  return global;
}

}  // namespace jaco::jobs::compose
