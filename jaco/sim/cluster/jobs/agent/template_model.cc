#include "jaco/sim/cluster/jobs/agent/template_model.h"

#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/agent/catalog_model.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

// What a line may read. Reading an absent input marks the output as missing.
struct TemplateScope {
  const jobs::Input& Input(jobs::Input::Kind kind, const char* name) {
    const auto found = inputs.find({kind, name});
    unfetched |= found == inputs.end();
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

  // Rendering stops at the first problem.
  void Stop(TemplateOutput::Status why) {
    if (status == TemplateOutput::kComplete) status = why;
  }
  std::string RequiredKey(const char* name) {
    if (!Key(name).has_value() && status == TemplateOutput::kComplete) {
      status = TemplateOutput::kMissingInput;
      missing_key = name;
    }
    return Key(name).value();
  }
  std::string Env(const char* name) const {
    return variables.Find(name).value_or("");
  }

  const TemplateInputs& inputs;
  const TaskVariables& variables;
  bool unfetched = false;
  const char* missing_key = "";
  TemplateOutput::Status status = TemplateOutput::kComplete;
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
       return absl::StrCat(scope.Env("NOMAD_ALLOC_INDEX"), "@",
                           scope.Env("node.unique.name"));
     }},
    {"{{ env `MODE` }} {{ env `FROM_KEY` }} {{ env `NOMAD_META_lane` }} {{ env "
     "`NOMAD_TASK_DIR` }} {{ env `attr.os` }}",
     [](TemplateScope& scope) {
       return absl::StrCat(scope.Env("MODE"), " ", scope.Env("FROM_KEY"), " ",
                           scope.Env("NOMAD_META_lane"), " ",
                           scope.Env("NOMAD_TASK_DIR"), " ",
                           scope.Env("attr.os"));
     }},
    {"{{ if not (keyExists `app/a`) }}{{ parseInt `x` }}{{ end }}",
     [](TemplateScope& scope) {
       if (!scope.Key("app/a").has_value()) scope.Stop(TemplateOutput::kError);
       return std::string();
     }},
    // These keys never exist, but other inputs have similar names. Only
    // `/conf` falls back to one of them.
    {"{{ keyExists `app/` }} {{ keyExists `/conf` }} {{ len (ls `ap`) }}",
     [](TemplateScope& scope) -> std::string {
       scope.Key("app/");
       const bool has_conf = scope.Key("/conf").has_value();
       scope.Input(jobs::Input::KIND_PREFIX, "ap/");
       return has_conf ? "false true 0" : "false false 0";
     }},
    {"{{ range service `v1.2.web0|any` }}{{ .ID }} {{ .Node }};{{ end }}{{ len "
     "(service `web0|passing`) }}",
     [](TemplateScope& scope) {
       std::string text;
       int healthy = 0;
       for (const jobs::Instance& one : scope.Instances()) {
         if (one.healthy()) ++healthy;
         if (absl::c_linear_search(one.tags(), "v1.2"))
           absl::StrAppend(&text, one.id(), " ", one.host_name(), ";");
       }
       return absl::StrCat(text, healthy);
     }},
    {"{{ key `conf` }}",
     [](TemplateScope& scope) { return scope.RequiredKey(kConfigKey); }},
    {"{{ keyOrDefault `conf` `none` }}",
     [](TemplateScope& scope) { return scope.KeyOr(kConfigKey, "none"); }},
    {"{{ key `app/a` }}",
     [](TemplateScope& scope) { return scope.RequiredKey("app/a"); }},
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
         scope.Stop(TemplateOutput::kError);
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

struct EnvFileLine {
  const char* text;
  const char* name;
  const char* value;
};

constexpr EnvFileLine kEnvFileLines[] = {
    {"export MODE='file' # note", "MODE", "file"},
    {"MODE=", "MODE", ""},
    {"MODE = a=b#c  # note", "MODE", "a=b"},
    {R"(EXTRA="a\n\"b\" # c")", "EXTRA", "a\n\"b\" # c"},
    {R"(EXTRA=' a\n ')", "EXTRA", " a\\n "},
    {"a.b=two words", "a.b", "two words"},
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

}  // namespace

std::string DrawTemplateText(bool with_keys, bool with_services, Prng& prng) {
  std::string text;
  for (uint64_t left = prng.Between(1, 2); left > 0; --left) {
    const char* line = DrawFrom(kComputedLines, prng).text;
    if (absl::StrContains(line, kWatchedService) ? with_services : with_keys)
      absl::StrAppend(&text, line, "\n");
  }
  // Without its last newline, a template may render to an empty file.
  if (!text.empty() && prng.Chance(1, 4))
    return text.substr(0, text.size() - 1);
  return absl::StrCat(DrawFrom(kConstantLines, prng).text, "\n", text);
}

std::string DrawEnvTemplateText(bool with_keys, Prng& prng) {
  std::string text = "# settings\n\n";
  for (uint64_t left = prng.Between(1, 2); left > 0; --left)
    absl::StrAppend(&text, DrawFrom(kEnvFileLines, prng).text, "\n");
  if (with_keys && prng.Chance(2, 3))
    absl::StrAppend(&text, kEnvTemplateLine, "\n");
  if (prng.Chance(1, 2)) text.pop_back();
  return text;
}

void ApplyEnvFile(const std::string& file, TaskVariables& variables) {
  for (absl::string_view text : absl::StrSplit(file, '\n')) {
    for (const EnvFileLine& line : kEnvFileLines) {
      if (text == line.text) variables.Set(line.name, line.value);
    }
    if (absl::ConsumePrefix(&text, "FROM_KEY=\""))
      variables.Set("FROM_KEY", std::string(absl::StripSuffix(text, "\"")));
  }
}

bool WaitsForPeers(const jobs::Task& task) {
  return jobs::FindValue(task.env(), kPeersVariable) != nullptr;
}

bool ReadsWatchedService(const jobs::Task& task) {
  return WaitsForPeers(task) ||
         absl::c_any_of(task.templates(), [](const jobs::Template& one) {
           return absl::StrContains(one.text(), kWatchedService);
         });
}

TemplateOutput PredictTemplates(const jobs::Task& task, TaskVariables variables,
                                const TemplateInputs& inputs) {
  TemplateScope scope{inputs, variables};
  TemplateOutput output;
  if (WaitsForPeers(task)) {
    for (const jobs::Instance& one : scope.Instances()) {
      if (!one.healthy()) continue;
      absl::StrAppend(&output.peers, output.peers.empty() ? "" : ",",
                      one.port() == 0
                          ? one.address()
                          : PredictEndpoint(one.address(), one.port()));
    }
    if (output.peers.empty()) scope.Stop(TemplateOutput::kMissingInput);
  }
  for (const jobs::Template& one : task.templates()) {
    std::vector<std::string> lines = absl::StrSplit(one.text(), '\n');
    for (std::string& line : lines) line = PredictTemplateLine(line, scope);
    output.files.push_back(absl::StrJoin(lines, "\n"));
    if (one.is_env()) ApplyEnvFile(output.files.back(), variables);
  }
  if (!scope.unfetched) output.missing_key = scope.missing_key;
  output.status =
      scope.unfetched ? TemplateOutput::kMissingInput : scope.status;
  return output;
}

jobs::Input PredictTemplateInput(
    const jobs::Input& asked, const jobs::JobTables& tables,
    const std::map<std::string, std::string>& keys) {
  jobs::Input input;
  input.set_kind(asked.kind());
  input.set_name(asked.name());
  input.set_mark(asked.mark());
  const absl::string_view key_name =
      absl::StripPrefix(asked.name(), keys.contains(asked.name()) ? "" : "/");
  for (const auto& [key, value] : keys) {
    if (asked.kind() == jobs::Input::KIND_KEY && key == key_name)
      input.set_value(value);
    if (asked.kind() != jobs::Input::KIND_PREFIX ||
        !absl::StartsWith(key, asked.name()))
      continue;
    jobs::Input::Entry& entry = *input.add_entries();
    entry.set_key(key.substr(asked.name().size()));
    entry.set_value(value);
  }
  if (asked.kind() != jobs::Input::KIND_SERVICE) return input;
  for (jobs::Instance& one : PredictCatalog(tables)) {
    if (one.name() == asked.name()) *input.add_instances() = std::move(one);
  }
  return input;
}

}  // namespace jaco::sim
