#include "jaco/agent/task_spec.h"

#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"
#include "jaco/jobs/constraint.h"
#include "jaco/jobs/facts.h"

namespace jaco::agent {
namespace {

// No program can be started with more, so replacing stops there.
constexpr size_t kReplacedBytesMax = 4 << 20;
constexpr size_t kShortIdBytes = 8;

std::string VariableName(absl::string_view prefix, absl::string_view key) {
  std::string name = absl::StrCat(prefix, key);
  for (char& c : name) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c))) c = '_';
  }
  return name;
}

class Variables {
 public:
  Variables(const AgentOptions& options, absl::string_view host_id)
      : facts_(options.facts), host_id_(host_id) {
    for (const std::string& variable : options.task_env) {
      values_.insert(std::pair<std::string, std::string>(
          absl::StrSplit(variable, absl::MaxSplits('=', 1))));
    }
  }

  template <typename Value>
  void Set(absl::string_view name, const Value& value) {
    values_[std::string(name)] = absl::StrCat(value);
  }

  // The pairs do not see each other, since they have no order.
  void SetAll(const jobs::Pairs& pairs, bool as_meta) {
    std::map<std::string, std::string> added;
    for (const jobs::Pair& pair : pairs) {
      const std::string value = Replace(pair.value());
      if (!as_meta) {
        added[pair.key()] = value;
        continue;
      }
      const std::string name = VariableName("NOMAD_META_", pair.key());
      added[name] = added[absl::AsciiStrToUpper(name)] = value;
    }
    added.merge(values_);
    values_ = std::move(added);
  }

  std::string Replace(absl::string_view text) {
    std::string result;
    for (;;) {
      const size_t close = text.find('}', text.find("${"));
      if (close == text.npos) return absl::StrCat(result, text);
      // In a shell's ${A:-${B}} the inner one counts.
      const size_t open = text.rfind("${", close);
      const auto value = Find(text.substr(open + 2, close - open - 2));
      replaced_bytes_ += value.value_or("").size();
      if (value.has_value() && replaced_bytes_ <= kReplacedBytesMax) {
        absl::StrAppend(&result, text.substr(0, open), *value);
      } else {
        absl::StrAppend(&result, text.substr(0, close + 1));
      }
      text.remove_prefix(close + 1);
    }
  }

  std::vector<std::string> All() const {
    std::vector<std::string> all;
    for (const auto& [name, value] : values_) {
      all.push_back(absl::StrCat(name, "=", value));
    }
    return all;
  }

 private:
  std::optional<absl::string_view> Find(absl::string_view name) const {
    name = absl::StripAsciiWhitespace(name);
    if (absl::EndsWith(name, "\"]") && absl::ConsumePrefix(&name, "env[\"")) {
      name = absl::StripSuffix(name, "\"]");
    }
    const auto variable = values_.find(std::string(name));
    if (variable != values_.end()) return variable->second;
    // Labels and keys of meta may be written as the job has them.
    const auto cleaned = values_.find(VariableName("", name));
    if (absl::StartsWith(name, "NOMAD_") && cleaned != values_.end()) {
      return cleaned->second;
    }
    return jobs::HostValue(name, host_id_, facts_);
  }

  const jobs::HostFacts& facts_;
  const absl::string_view host_id_;
  std::map<std::string, std::string> values_;
  size_t replaced_bytes_ = 0;
};

void SetPorts(const jobs::Assignment& assignment, const std::string& ip,
              Variables& variables) {
  for (const jobs::Port& port : assignment.ports()) {
    const auto set = [&](absl::string_view prefix, const auto& value) {
      variables.Set(VariableName(prefix, port.label()), value);
    };
    for (const absl::string_view side : {"NOMAD_", "NOMAD_HOST_"}) {
      set(absl::StrCat(side, "PORT_"), port.number());
      set(absl::StrCat(side, "IP_"), ip);
      set(absl::StrCat(side, "ADDR_"),
          JoinHostPort(ip, static_cast<uint16_t>(port.number())));
    }
    set("NOMAD_ALLOC_PORT_", port.number());
  }
}

void SetNames(const jobs::Assignment& assignment, const jobs::Task& task,
              Variables& variables) {
  const jobs::Job& job = assignment.job();
  const std::string& group = job.groups(0).name();
  variables.Set("NOMAD_ALLOC_ID", assignment.id());
  variables.Set("NOMAD_SHORT_ALLOC_ID",
                assignment.id().substr(0, kShortIdBytes));
  variables.Set("NOMAD_ALLOC_NAME",
                jobs::NameOf(job.id(), group, assignment.slot()));
  variables.Set("NOMAD_ALLOC_INDEX", assignment.slot());
  variables.Set("NOMAD_TASK_NAME", task.name());
  variables.Set("NOMAD_GROUP_NAME", group);
  variables.Set("NOMAD_JOB_ID", job.id());
  variables.Set("NOMAD_JOB_NAME", job.name());
  variables.Set("NOMAD_NAMESPACE", "default");
  variables.Set("NOMAD_REGION", "global");
  variables.Set("NOMAD_CPU_LIMIT", task.cpu_mhz());
  variables.Set("NOMAD_MEMORY_LIMIT", task.memory_mb());
}

}  // namespace

env::StopPolicy StopPolicyOf(const jobs::Task& task) {
  env::StopPolicy policy{.timeout = Nanoseconds(task.kill_timeout_ns())};
  if (!task.kill_signal().empty()) policy.signal = task.kill_signal();
  return policy;
}

env::ProcessSpec SpecOf(const jobs::Assignment& assignment,
                        const jobs::Task& task, const AgentOptions& options,
                        absl::string_view host_id,
                        absl::string_view directory) {
  Variables variables(options, host_id);
  SetNames(assignment, task, variables);
  SetPorts(assignment, options.facts.address(), variables);
  variables.Set("NOMAD_DC", options.facts.datacenter());
  variables.Set("NOMAD_ALLOC_DIR", absl::StrCat(directory, "/alloc"));
  const std::string own = absl::StrCat(directory, "/", task.name());
  variables.Set("NOMAD_TASK_DIR", absl::StrCat(own, "/local"));
  variables.Set("NOMAD_SECRETS_DIR", absl::StrCat(own, "/secrets"));
  variables.SetAll(assignment.job().meta(), /*as_meta=*/true);
  variables.SetAll(assignment.job().groups(0).meta(), /*as_meta=*/true);
  variables.SetAll(task.meta(), /*as_meta=*/true);
  variables.SetAll(task.env(), /*as_meta=*/false);

  env::ProcessSpec spec;
  spec.command = variables.Replace(task.command());
  for (const std::string& arg : task.args()) {
    spec.args.push_back(variables.Replace(arg));
  }
  spec.env = variables.All();
  spec.user = task.user();
  spec.work_dir = variables.Replace(task.work_dir());
  spec.log_files = task.logs_disabled() ? 0 : task.log_files();
  spec.log_file_bytes = uint64_t{task.log_file_mb()} << 20;
  spec.stop = StopPolicyOf(task);
  return spec;
}

}  // namespace jaco::agent
