#include "jaco/sim/jobs/agent/template_model.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/jobs/agent/launch_model.h"
#include "jaco/sim/jobs/files/draw_from.h"
#include "jaco/sim/jobs/models/job_entry.h"
#include "jaco/sim/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

// What a line may read. Reading an absent input marks the output as missing.
struct TemplateScope {
  const jobs::Input& Input(jobs::Input::Kind kind, const char* name) {
    const auto found = inputs.find({kind, name});
    missing |= found == inputs.end();
    return found == inputs.end() ? jobs::Input::default_instance()
                                 : found->second;
  }
  const jobs::Input& Key(const char* name) {
    return Input(jobs::Input::KIND_KEY, name);
  }
  std::string KeyOr(const char* name, const char* otherwise) {
    return Key(name).value().empty() ? otherwise : Key(name).value();
  }
  std::string Entries(bool nested) {
    std::string text;
    for (const auto& entry :
         Input(jobs::Input::KIND_PREFIX, "app/").entries()) {
      if (nested || !absl::StrContains(entry.key(), '/'))
        absl::StrAppend(&text, entry.key(), "=", entry.value(), ";");
    }
    return text;
  }
  const auto& Instances() {
    return Input(jobs::Input::KIND_SERVICE, kWatchedService).instances();
  }

  const TemplateInputs& inputs;
  uint32_t slot = 0;
  const std::string& node_name;
  bool missing = false;
  bool failed = false;
};

struct ConstantLine {
  const char* text;
  const char* output;
};

constexpr ConstantLine kConstantLines[] = {
    {"a {{- /* note */ -}}  b {{ \"q\\\"\\t\" }}", "ab q\"\t"},
    {"{{ if lt 2 10 }}a{{ end }}{{ if lt `2` `10` }}b{{ else if ge 3 3 }}c{{ "
     "else }}d{{ end }}",
     "ac"},
    {"{{ eq 1 2 1 }} {{ ne `a` `a` }} {{ le 2 2 }} {{ gt 2 2 }} {{ not 0 }}",
     "true false true false true"},
    {"{{ and 1 0 2 }} {{ or `` `x` `y` }} {{ and true 5 }}", "0 x 5"},
    {"{{ $l := split `,` `a,b,c` }}{{ len $l }} {{ index $l 1 }} {{ $l }} {{ "
     "$l | contains `c` }}",
     "3 b [a b c] true"},
    {"{{ range $i, $x := split ` ` `p q` }}{{ add $i -1 }}{{ $x }}{{ . }}{{ "
     "end }}",
     "-1pp0qq"},
    {"{{ range split `,` `` }}x{{ else }}empty{{ end }}", "empty"},
    {"{{ with `v` }}{{ . | toUpper }}{{ end }}{{ with `` }}x{{ else }}y{{ end "
     "}}",
     "Vy"},
    {"{{ ` A-B-C ` | trimSpace | replaceAll `-` `+` | toLower }}", "a+b+c"},
    {"{{ base64Encode `hi` }} {{ base64Decode `aGk=` }} {{ contains `b` "
     "(toLower `ABC`) }}",
     "aGk= hi true"},
    {"{{ $n := 1 }}{{ if true }}{{ $n = 2 }}{{ $n := 3 }}{{ end }}{{ $n }}",
     "2"},
};

struct ComputedLine {
  const char* text;
  std::string (*output)(TemplateScope& scope);
};

constexpr char kEnvTemplateLine[] =
    "FROM_KEY=\"{{ keyOrDefault `app/b` `none` }} b\"";

constexpr ComputedLine kComputedLines[] = {
    {"{{ env `NOMAD_ALLOC_INDEX` }}@{{ env `node.unique.name` }}{{ env `UNSET` "
     "}}",
     [](TemplateScope& scope) {
       return absl::StrCat(scope.slot, "@", scope.node_name);
     }},
    {"{{ key `conf` }}",
     [](TemplateScope& scope) {
       if (!scope.Key(kConfigKey).has_value()) scope.missing = true;
       return scope.KeyOr(kConfigKey, "");
     }},
    {"{{ keyOrDefault `conf` `none` }}",
     [](TemplateScope& scope) { return scope.KeyOr(kConfigKey, "none"); }},
    {"{{ key `app/a` }}",
     [](TemplateScope& scope) {
       if (!scope.Key("app/a").has_value()) scope.missing = true;
       return scope.KeyOr("app/a", "");
     }},
    {kEnvTemplateLine,
     [](TemplateScope& scope) {
       return absl::StrCat("FROM_KEY=\"", scope.KeyOr("app/b", "none"), " b\"");
     }},
    {"{{ if keyExists `app/b` }}is {{ key `app/b` }}{{ end }}",
     [](TemplateScope& scope) {
       return scope.Key("app/b").has_value() ? "is " + scope.KeyOr("app/b", "")
                                             : "";
     }},
    {"{{ keyOrDefault `app/n` `7` | parseInt | add 1 }}",
     [](TemplateScope& scope) {
       int number = 0;
       if (!absl::SimpleAtoi(scope.KeyOr(kNumberKey, "7"), &number))
         scope.failed = true;
       return absl::StrCat(number + 1);
     }},
    {"{{ range ls `app` }}{{ .Key }}={{ .Value }};{{ end }}",
     [](TemplateScope& scope) { return scope.Entries(/*nested=*/false); }},
    {"{{ range tree `app/` }}{{ .Key }}={{ .Value }};{{ end }}",
     [](TemplateScope& scope) { return scope.Entries(/*nested=*/true); }},
    {"{{ range service `web0` }}{{ .AllocID }} {{ end }}",
     [](TemplateScope& scope) {
       std::string text;
       for (const jobs::Instance& one : scope.Instances()) {
         if (one.healthy()) absl::StrAppend(&text, one.allocation_id(), " ");
       }
       return text;
     }},
    {"{{ range nomadService `web0|any` }}{{ .Address }}:{{ .Port }} {{ .Tags | "
     "join `,` }};{{ end }}",
     [](TemplateScope& scope) {
       std::string text;
       for (const jobs::Instance& one : scope.Instances())
         absl::StrAppend(&text, one.address(), ":", one.port(), " ",
                         absl::StrJoin(one.tags(), ","), ";");
       return text;
     }},
    {"{{ range service `blue.web0` }}{{ .Name }} {{ .JobID }} {{ .Datacenter "
     "}};{{ end }}",
     [](TemplateScope& scope) {
       std::string text;
       for (const jobs::Instance& one : scope.Instances()) {
         if (one.healthy() && absl::c_linear_search(one.tags(), "blue"))
           absl::StrAppend(&text, one.name(), " ", one.job_id(), " ",
                           one.datacenter(), ";");
       }
       return text;
     }},
};

std::string PredictTemplateLine(const std::string& text, TemplateScope& scope) {
  for (const ConstantLine& line : kConstantLines) {
    if (text == line.text) return line.output;
  }
  for (const ComputedLine& line : kComputedLines) {
    if (text == line.text) return line.output(scope);
  }
  return text;
}

// Returns an instance with the fields that generated templates read. `check` is
// the position of the service's first check in its group.
jobs::Instance PredictInstance(const jobs::HostFacts& node,
                               const jobs::Allocation& one,
                               const jobs::Service& service, int check) {
  jobs::Instance instance;
  instance.set_name(service.name());
  instance.set_allocation_id(one.id());
  instance.set_job_id(one.job_id());
  instance.set_host_id(one.host_id());
  instance.set_host_name(node.name());
  instance.set_datacenter(node.datacenter());
  instance.set_address(service.address().empty() ? node.address()
                                                 : service.address());
  instance.set_port(PredictPort(service.port(), one.ports()));
  for (const std::string& tag : one.canary() && !service.canary_tags().empty()
                                    ? service.canary_tags()
                                    : service.tags()) {
    instance.add_tags(absl::StrReplaceAll(
        tag, {{"${NOMAD_ALLOC_INDEX}", absl::StrCat(one.slot())}}));
  }
  instance.set_healthy(
      absl::c_all_of(one.tasks(), [&](const jobs::TaskState& task) {
        return task.phase() == jobs::TASK_PHASE_RUNNING ||
               (!service.task().empty() && service.task() != task.name());
      }));
  for (int i = check; i < check + service.checks_size(); ++i) {
    if (i >= one.checks_size() ||
        one.checks(i).status() != jobs::CHECK_STATUS_PASSING)
      instance.set_healthy(false);
  }
  return instance;
}

}  // namespace

std::string DrawTemplateText(bool with_keys, bool with_services, Prng& prng) {
  std::string text = absl::StrCat(DrawFrom(kConstantLines, prng).text, "\n");
  for (int i = 0; i < 2; ++i) {
    const char* line = DrawFrom(kComputedLines, prng).text;
    if (absl::StrContains(line, kWatchedService) ? with_services : with_keys)
      absl::StrAppend(&text, line, "\n");
  }
  return text;
}

std::string EnvTemplateText() {
  return absl::StrCat("# settings\n\nexport MODE='file' # note\n",
                      kEnvTemplateLine, "\n");
}

TemplateOutput PredictTemplates(const jobs::Task& task, uint32_t slot,
                                const std::string& node_name,
                                const TemplateInputs& inputs) {
  TemplateScope scope{inputs, slot, node_name};
  TemplateOutput output;
  for (const jobs::Template& one : task.templates()) {
    std::vector<std::string> lines = absl::StrSplit(one.text(), '\n');
    for (std::string& line : lines) line = PredictTemplateLine(line, scope);
    output.files.push_back(absl::StrJoin(lines, "\n"));
  }
  if (scope.missing) output.status = TemplateOutput::kMissingInput;
  if (scope.failed) output.status = TemplateOutput::kError;
  return output;
}

jobs::Input PredictTemplateInput(
    const jobs::Input& asked, const jobs::JobTables& tables,
    const std::map<std::string, std::string>& keys) {
  jobs::Input input;
  input.set_kind(asked.kind());
  input.set_name(asked.name());
  input.set_mark(asked.mark());
  for (const auto& [key, value] : keys) {
    if (asked.kind() == jobs::Input::KIND_KEY && key == asked.name())
      input.set_value(value);
    if (asked.kind() != jobs::Input::KIND_PREFIX ||
        !absl::StartsWith(key, asked.name()))
      continue;
    jobs::Input::Entry& entry = *input.add_entries();
    entry.set_key(key.substr(asked.name().size()));
    entry.set_value(value);
  }
  if (asked.kind() != jobs::Input::KIND_SERVICE) return input;
  std::map<uint64_t, const jobs::Allocation*> registered;
  for (const auto& [id, one] : tables.allocations()) {
    if (ShouldRun(one) && !one.tasks().empty()) registered[one.serial()] = &one;
  }
  for (const auto& [serial, one] : registered) {
    int check = 0;
    for (const jobs::Service& service : tables.GroupOf(*one).services()) {
      if (service.name() == asked.name())
        *input.add_instances() = PredictInstance(
            tables.FindHost(one->host_id())->facts(), *one, service, check);
      check += service.checks_size();
    }
  }
  return input;
}

}  // namespace jaco::sim
