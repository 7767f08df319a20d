#include "jaco/jobs/template/template.h"

#include <cstdint>
#include <fstream>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;
using testing::Parsed;

std::string ErrorIn(const std::string& text) {
  Template one;
  one.set_text(text);
  return ValidateTemplate(one);
}

absl::StatusOr<std::string> TryRender(const std::string& text,
                                      const Template& options = {}) {
  Inputs inputs;
  inputs[{Input::KIND_KEY, "a"}].set_value(" One\n");
  inputs[{Input::KIND_KEY, "none"}];
  inputs[{Input::KIND_KEY, "huge"}].set_too_large(true);
  inputs[{Input::KIND_PREFIX, "app/"}] = Parsed<Input>(
      "entries { key: 'x' value: '1' } entries { key: 'deep/y' value: '2' }");
  inputs[{Input::KIND_SERVICE, "db"}] = Parsed<Input>(
      "instances { address: 'h1' port: 1 tags: ['main', 'v2'] healthy: true } "
      "instances { address: 'h2' port: 2 healthy: true } instances { port: 9 "
      "}");
  inputs[{Input::KIND_SERVICE, "gone"}];
  inputs[{Input::KIND_SERVICE, "far"}] =
      Parsed<Input>(R"(instances { job_id: 'ops\037j' healthy: true )"
                    "meta { key: 'a' value: 'b' } }");
  inputs[{Input::KIND_SERVICES, "default"}] =
      Parsed<Input>("instances { name: 'db' } instances { name: 'gone' }");
  // tools/nomad/check_templates.py creates the same variable.
  inputs[{Input::KIND_VARIABLES, ""}] =
      inputs[{Input::KIND_VARIABLE, "nomad/jobs/cases"}] = Parsed<Input>(
          "variables { name_space: 'default' path: 'nomad/jobs/cases' } "
          "entries { key: 'a' value: 'x\"y' } entries { key: 'b' value: 'z' }");
  inputs[{Input::KIND_VARIABLE, "nomad/jobs"}];
  inputs[{Input::KIND_VARIABLES, "none"}];
  inputs[{Input::KIND_VARIABLE, "other"}].set_refusal("permission denied");
  inputs[{Input::KIND_SECRET, "kv/a"}].set_value(R"({"data":{"n":12345678}})");
  inputs[{Input::KIND_SECRET, std::string("w\0a=pw", 6)}].set_refusal("no");
  const auto find = [&inputs](const InputName& name) {
    return inputs.contains(name) ? &inputs.at(name) : nullptr;
  };
  const Job job = testing::JobOf("web", 1);
  const HostFacts facts = Parsed<HostFacts>("name: 'h'");
  const Variables variables({"id", facts, "id", 3, job.groups(0).ports()}, job,
                            job.groups(0), nullptr);
  return Render(options, text, {find, variables, "default"});
}

// Returns the rendered text, or the error message.
std::string Rendered(const std::string& text) {
  const absl::StatusOr<std::string> result = TryRender(text);
  return result.ok() ? *result : std::string(result.status().message());
}

void ExpectAsInNomad(const std::string& text, const std::string& expected) {
  SCOPED_TRACE(text);
  absl::StatusOr<std::string> result = TryRender(text);
  ASSERT_EQ(result.ok(), expected != "error") << result.status();
  if (!result.ok()) return;
  if (absl::StartsWith(text, "V=")) result = ReadEnvironment(*result)->at("V");
  hcl::Source json("expected", expected);
  EXPECT_EQ(*result, hcl::ReadJson(json).text);
  EXPECT_TRUE(json.ok());
}

TEST(TemplateTest, RendersWhatNomadRenders) {
  std::ifstream cases("jaco/jobs/template/testdata/nomad.txt");
  int count = 0;
  for (std::string before, line; std::getline(cases, line); before = line) {
    if (!absl::StartsWith(line, "=> ")) continue;
    ExpectAsInNomad(before, line.substr(3));
    ++count;
  }
  EXPECT_GT(count, 0);
}

TEST(TemplateTest, ReshapesKeysAndInstances) {
  EXPECT_EQ(Rendered("{{ (index (service `db`) 1).Port }}"), "2");
  EXPECT_EQ(Rendered("{{ or (index (service `db`) 1).Port }}"), "2");
  EXPECT_EQ(Rendered("{{ tree `app` | explode }}"), "map[deep:map[y:2] x:1]");
  EXPECT_EQ(Rendered("{{ tree `app` | byKey | toJSON }}"),
            R"({"deep":[{"Key":"y","Value":"2"}]})");
  EXPECT_EQ(
      Rendered("{{ range (service `db` | byTag).v2 }}{{ .Port }}{{ end }}"),
      "1");
  EXPECT_EQ(Rendered("{{ nomadService 1 `k` `db` | len }}"
                     "{{ nomadService 5 `k` `db` | len }}"),
            "12");
}

TEST(TemplateTest, NamedTemplatesHaveInputsAndLineNumbers) {
  Task task;
  task.add_templates()->set_text("{{ define `t` }}{{ key `a` }}{{ end }}");
  EXPECT_THAT(InputsOf(task), ElementsAre(Pair(Input::KIND_KEY, "a")));
  EXPECT_EQ(Rendered("{{ define `t` }}\n{{ modulo 0 1 }}{{ end }}\n"
                     "{{ executeTemplate `t` | len }}"),
            "line 2: modulo: division by zero");
  EXPECT_THAT(ErrorIn("{{ template `t` }}"), HasSubstr("not defined"));
  EXPECT_THAT(ErrorIn("{{ block `t` 1 }}a{{ end }}"
                      "{{ define `t` }}b{{ end }}"),
              HasSubstr("defined twice"));
}

TEST(TemplateTest, ErrorsDoNotQuoteValues) {
  for (const char* call :
       {"parseJSON `{\"pw9\":1,\"pw9\":2}`", "parseYAML `!pw9 a`",
        "regexMatch `(pw9` ``", "add 1 `pw9`", "mustEnv `pw9`"}) {
    const std::string error = Rendered(absl::StrCat("{{ ", call, " }}"));
    EXPECT_THAT(error, HasSubstr("line 1: "));
    EXPECT_FALSE(absl::StrContains(error, "pw9")) << error;
  }
}

TEST(TemplateTest, LimitsDepthAndSize) {
  for (const char* call : {"template", "executeTemplate"}) {
    EXPECT_THAT(Rendered(absl::StrCat("{{ block `t` 1 }}{{ ", call,
                                      " `t` }}{{ end }}")),
                HasSubstr("too deep"));
  }
  for (const char* use : {"print", "toJSON", "toYAML", "toTOML", "mergeMap $m",
                          "sprig_deepEqual $m"}) {
    EXPECT_THAT(
        Rendered(absl::StrCat("{{ $m := sprig_dict }}{{ sprig_set $m `m` $m | ",
                              use, " }}")),
        HasSubstr("too deep"));
  }
  for (const char* call : {"sprig_repeat 9999999999 $s", "replaceAll ` ` $s $s",
                           "regexReplaceAll ` ` $s $s"}) {
    EXPECT_THAT(Rendered(absl::StrCat("{{ $s := printf `%9999s` `` }}{{ ", call,
                                      " | len }}")),
                HasSubstr("grows to more than"));
  }
  EXPECT_THAT(Rendered("{{ loop 9999999999 }}"), HasSubstr("too many steps"));
}

absl::Status RegisterAtLevel(uint32_t level, const std::string& text) {
  Command command;
  Job& job = *command.mutable_job_register()->mutable_job();
  job = testing::JobOf("web", 1);
  Template& one = *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_destination("local/x");
  one.set_text(text);
  testing::JobRig rig;
  rig.feature_level = level;
  return rig.Try(command).status();
}

TEST(TemplateTest, WhatOlderServersRejectNeedsLevel8) {
  for (const char* text :
       {"{{ print 1 }}", "{{ $ }}", "{{ 1.5 }}", "{{ 'a' }}", "{{ (.).Key }}",
        "{{ index . 1 2 }}", "{{ range . }}{{ break }}{{ end }}",
        "{{ with 1 }}{{ else with 2 }}{{ end }}", "{{ define `a` }}{{ end }}",
        "{{ nomadService 1 `a` `b` }}", "{{ key (env `X`) }}", "{{ .Status }}",
        "{{ service `a` `any` }}", "{{ service `a|passing,warning` }}",
        "{{ nomadVar `a` }}", "{{ service `a_b` }}"}) {
    EXPECT_THAT(RegisterAtLevel(7, text).ToString(),
                HasSubstr("needs feature level 8"))
        << text;
    EXPECT_TRUE(RegisterAtLevel(8, text).ok()) << text;
  }
}

TEST(TemplateTest, WhatOlderServersAcceptStaysValid) {
  for (const char* text : {"{{ key `a` }}", "{{ 08 }}", "{{ eq (1).Port }}"}) {
    EXPECT_TRUE(RegisterAtLevel(7, text).ok()) << text;
    EXPECT_TRUE(RegisterAtLevel(8, text).ok()) << text;
  }
  EXPECT_THAT(*ReadEnvironment("A=it's # c\nB=\"\\d\""),
              ElementsAre(Pair("A", "it's"), Pair("B", "\\d")));
}

TEST(TemplateTest, StoredTemplatesKeepTheirOutput) {
  EXPECT_EQ(Rendered("{{ . }}{{ toUpper . }}{{ len . }}{{ eq . `` }}"),
            "0true");
  EXPECT_EQ(Rendered("{{ $tags := `` }}{{ join `,` $tags }}"), "");
  EXPECT_EQ(Rendered("{{ range ls `app` }}{{ . }} {{ join `=` . }} "
                     "{{ index . 1 }} {{ contains `x` . }}{{ end }}"),
            "[x 1] x=1 1 true");
}

TEST(TemplateTest, LimitsRegularExpressions) {
  for (const char* part : {"\\pL", "a{0,999}b"}) {
    EXPECT_THAT(Rendered(absl::StrCat("{{ regexMatch (sprig_repeat 999 `", part,
                                      "`) `a` }}")),
                HasSubstr("too large"));
  }
  EXPECT_THAT(Rendered("{{ regexMatch (sprig_repeat 2000 `(a?)`) `a` }}"),
              HasSubstr("too many steps"));
}

TEST(TemplateTest, ReadsKeysAndVariables) {
  EXPECT_EQ(
      Rendered(
          R"({{ key "a" | trimSpace | toUpper }}{{ keyOrDefault `none` "\t" }})"),
      "ONE\t");
  EXPECT_EQ(
      Rendered(
          R"({{env "NOMAD_ALLOC_INDEX"}} {{ env "node.unique.name" }}{{ env "X" }})"),
      "3 h");
  EXPECT_EQ(
      Rendered(
          R"({{ range ls "app" }}{{ .Key }}={{ .Value }};{{ end }}{{ len (tree "app/") }})"),
      "x=1;2");
}

TEST(TemplateTest, AKeyIsMissingOnlyWhereItIsReached) {
  EXPECT_EQ(Rendered(R"({{ key "none" }})"), "key none");
  EXPECT_EQ(
      Rendered(
          R"({{ if keyExists "none" }}{{ key "none" }}{{ else }}no{{ end }})"),
      "no");
  EXPECT_THAT(Rendered(R"({{ key "huge" }})"), HasSubstr("more than"));
}

TEST(TemplateTest, NamesAnInputThatIsMissingOrRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {"nomadVar `/nomad/jobs/`", "variable nomad/jobs"},
      {"nomadVarExists `other`", "variable other: permission denied"},
      {"nomadVarListSafe `none`", "variables under none"},
      {"secret `w` `a=pw`", "Vault secret w: no"}};
  for (const auto& [call, message] : cases) {
    EXPECT_EQ(TryRender(absl::StrCat("{{ ", call, " }}")).status(),
              absl::UnavailableError(message));
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(
      TryRender("{{ keyOrDefault `unfetched` `x` | parseInt }}").status()));
}

TEST(TemplateTest, ReadsComputedNamesAndSecrets) {
  EXPECT_EQ(
      Rendered("{{ range services }}{{ service .Name `any` | len }}{{ end }}"),
      "30");
  EXPECT_EQ(Rendered("{{ (secret (print `kv/` `a`)).Data.n }}"), "12345678");
  EXPECT_EQ(Rendered("{{ range service `far` }}{{ .ServiceMeta.a }}{{ "
                     ".ServiceMeta.none }}{{ end }}"),
            "b");
  EXPECT_EQ(Rendered("{{ with node }}{{ .Node.Node }}{{ end }}"), "h");
  EXPECT_EQ(Rendered("{{ len (nomadService `far`) }}{{ range service `far` }}"
                     "{{ .Namespace }}/{{ .JobID }}{{ end }}"),
            "0ops/j");
  EXPECT_THAT(Rendered("{{ key (print `\xff`) }}"), HasSubstr("UTF-8"));
}

TEST(TemplateTest, AComputedKeyIsLimitedToItsFixedPrefix) {
  Group group;
  Template& one = *group.add_tasks()->add_templates();
  one.set_text("{{ nomadVar (env `X`) }}{{ secret `a` }}");
  EXPECT_FALSE(AccessOf(group).ReadsKeys());
  one.set_text("{{ key (printf `app/%s` (env `X`)) }}");
  EXPECT_TRUE(AccessOf(group).ReadsKeys());
  EXPECT_TRUE(AccessOf(group).Allows({Input::KIND_KEY, "app/x"}));
  EXPECT_FALSE(AccessOf(group).Allows({Input::KIND_KEY, "apple"}));
  EXPECT_FALSE(AccessOf(group).Allows({Input::KIND_NODES, ""}));
  one.set_source("local/in");
  EXPECT_TRUE(AccessOf(group).Allows({Input::KIND_KEY, "apple"}));
  EXPECT_FALSE(AccessOf(group).Allows({Input::KIND_PREFIX, ""}));
}

TEST(TemplateTest, HasOtherDelimitersAndStrictKeys) {
  const auto options = Parsed<Template>(
      "left_delimiter: '<|' right_delimiter: '|>' error_on_missing_key: true");
  EXPECT_EQ(*TryRender("{{ a }} <|- `b` | len -|> <|1|>", options),
            "{{ a }}11");
  EXPECT_EQ(TryRender("<| (sprig_dict).a |>", options).status().message(),
            "line 1: the map has no key a");
}

TEST(TemplateTest, ListsServices) {
  EXPECT_EQ(Rendered(R"({{ range $i, $s := nomadService "db" -}}
      {{ if ne $i 0 }},{{ end }}{{ $s.Address }}:{{ .Port }}
      {{- end }})"),
            "h1:1,h2:2");
  EXPECT_EQ(
      Rendered(
          R"({{ range service "main.db" }}{{ .Tags | join "+" }}{{ end }})"),
      "main+v2");
  EXPECT_EQ(Rendered(R"({{ range service "gone" }}x{{ else }}down{{ end }})"),
            "down");
  EXPECT_EQ(*TryRender("{{ service `db` | len }}",
                       Parsed<Template>("any_health_queries: 'db'")),
            "3");
}

TEST(TemplateTest, AConfinedTemplateFindsOnlyItsOwnNamespace) {
  const std::string text = "{{ service `db` | len }}{{ service `far` | len }}";
  EXPECT_EQ(Rendered(text), "21");
  for (const char* reader : {"text: '{{ service `a` }}'", "source: 'local/in'",
                             "text: '{{ service (env `A`) }}'"})
    EXPECT_TRUE(MayReadService(Parsed<Template>(reader))) << reader;
  EXPECT_FALSE(
      MayReadService(Parsed<Template>("text: '{{ nomadVar `service` }}'")));
  EXPECT_EQ(*TryRender(text, Parsed<Template>("confined: true")), "20");
}

TEST(TemplateTest, HasBranchesVariablesAndComments) {
  EXPECT_EQ(Rendered("{{ $n := 0 }}{{ range service `db` }}{{ $n = add $n "
                     ".Port }}{{ end }}"
                     "{{- /* }} */ -}} {{ if lt $n 3 }}a{{ else if eq $n 2 3 "
                     "}}b{{ else }}c{{ end }}"
                     "{{ with or `` $n }}{{ . }}{{ end }}"),
            "b3");
}

TEST(TemplateTest, ErrorsIncludeLineNumbers) {
  EXPECT_EQ(ErrorIn("\n{{ plugin `x` }}"),
            "line 2: the function \"plugin\" is not supported");
  EXPECT_THAT(ErrorIn("{{ key `` }}"), HasSubstr("takes a name"));
  EXPECT_THAT(ErrorIn("{{ if 1 }}\n"),
              HasSubstr("block that starts on line 1 has no end"));
  EXPECT_THAT(ErrorIn("{{ end }}"), HasSubstr("has no matching"));
  EXPECT_THAT(ErrorIn("{{ if 1 }}{{ $a := 1 }}{{ end }}{{ $a }}"),
              HasSubstr("$a is not"));
  EXPECT_THAT(ErrorIn("{{ " + std::string(1000, '(')), HasSubstr("too deep"));
  EXPECT_EQ(Rendered("{{ range service `db` }}{{ .Key }}{{ end }}"),
            "line 1: unknown field .Key");
}

TEST(TemplateTest, AWrongValueIsAnErrorAndNoText) {
  EXPECT_EQ(Rendered("{{ `a*` | base64Decode }}"),
            "line 1: base64Decode: the string is not valid base64");
  for (const char* wrong : {"parseInt `10k`", "add `10` 1", "gt `10` 9",
                            "index (service `db`) 2"}) {
    EXPECT_THAT(Rendered(absl::StrCat("{{ ", wrong, " }}")),
                HasSubstr("line 1: "));
  }
  EXPECT_THAT(ErrorIn("{{ service `db@dc1` }}"), HasSubstr("TAG.NAME"));
  EXPECT_THAT(ErrorIn("{{ .Adress }}"), HasSubstr("unknown field"));
}

TEST(TemplateTest, MeansWhatItDoesUnderNomad) {
  EXPECT_EQ(Rendered("{{ and (keyExists `none`) (key `none`) }}"), "false");
  EXPECT_EQ(
      Rendered("{{ ` ` | split `,` | len }} {{ service `db|any` | len }}"),
      "0 3");
  EXPECT_THAT(*ReadEnvironment("A=b # c\nB=\"#\" # c"),
              ElementsAre(Pair("A", "b"), Pair("B", "#")));
}

TEST(TemplateTest, NoTemplateRestartsItsOwnServiceWithoutEnd) {
  Job job = testing::JobOf("web", 1, "services { name: 'peer' }");
  Template& one = *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_destination("local/peers");
  one.set_text("{{ service `peer` }}");
  EXPECT_THAT(ValidationErrorsOf(job), ElementsAre(HasSubstr("peer|any")));
  one.set_text("{{ service `peer|any` }}");
  EXPECT_THAT(ValidationErrorsOf(job), ElementsAre());
}

TEST(TemplateTest, GroupsMayNotRestartEachOtherInACircle) {
  Job job = testing::JobOf("a", 1);
  const Group plain = job.groups(0);
  job.clear_groups();
  for (int i = 0; i < 3; ++i) {
    Group& group = *job.add_groups() = plain;
    group.set_name(absl::StrCat("g", i));
    group.add_services()->set_name(absl::StrCat("s", i));
    Template& one = *group.mutable_tasks(0)->add_templates();
    one.set_destination("local/x");
    one.set_text(
        absl::StrCat("{{ service `s", i + 1, "` }}{{ service `s3` }}"));
  }
  EXPECT_THAT(ValidationErrorsOf(job), ElementsAre());
  job.mutable_groups(2)->mutable_tasks(0)->mutable_templates(0)->set_text(
      "{{ service `s0` }}");
  EXPECT_THAT(ValidationErrorsOf(job), ElementsAre(HasSubstr("s0|any")));
  job.mutable_groups(2)->mutable_tasks(0)->mutable_templates(0)->set_text(
      "{{ service `first.s0` }}");
  EXPECT_THAT(ValidationErrorsOf(job), ElementsAre());
  job.mutable_groups(0)->mutable_services(0)->add_tags("first");
  EXPECT_THAT(ValidationErrorsOf(job), ElementsAre(HasSubstr("first.s0|any")));
}

TEST(TemplateTest, AVariableNamesAServiceThatCanExist) {
  Job job = testing::JobOf("a", 1);
  job.mutable_groups(0)->mutable_tasks(0)->add_args(
      "${service.v_1.db|any} ${service.my_db}");
  EXPECT_THAT(ValidationErrorsOf(job),
              ElementsAre(HasSubstr("${service.my_db}")));
}

TEST(TemplateTest, AComposeJobLeavesItsEnvironmentToTheShell) {
  Job job = testing::JobOf("web", 1);
  SetValue("jaco.compose", "1", job.mutable_meta());
  const HostFacts facts;
  Variables variables({"id", facts, "id", 3, job.groups(0).ports()}, job,
                      job.groups(0), nullptr, {{"PW", "x"}});
  EXPECT_EQ(variables.Replace("${PW} ${NOMAD_ALLOC_INDEX}"), "${PW} 3");
}

TEST(TemplateTest, NoTemplateRunsForLong) {
  std::string text = "{{ $l := split `` `0123456789` }}";
  for (int i = 0; i < 12; ++i) text += "{{ range $l }}";
  for (int i = 0; i < 12; ++i) text += "{{ end }}";
  EXPECT_THAT(Rendered(text), HasSubstr("too many steps"));
}

TEST(TemplateTest, ReadsAnEnvironmentAsPeopleWriteIt) {
  EXPECT_THAT(
      *ReadEnvironment(
          "\xef\xbb\xbf# x\r\nexport A = \"a\\nb\"\r\n\nB='c\\n'\nC=d=e"),
      ElementsAre(Pair("A", "a\nb"), Pair("B", "c\\n"), Pair("C", "d=e")));
  EXPECT_EQ(ReadEnvironment("A=1\nsecret").status().message(),
            "line 2 of the rendered template is not NAME=VALUE");
}

TEST(TemplateTest, OnlyKeysNeedACapabilityAndFilesStayInTheTask) {
  Job job = testing::JobOf("web", 1);
  Template& one = *job.mutable_groups(0)->mutable_tasks(0)->add_templates();
  one.set_text("{{ service `db` }}");
  EXPECT_FALSE(RequiredCapabilities(job).reads_keys());
  one.set_text("{{ if false }}{{ `a` | ls }}{{ end }}");
  EXPECT_TRUE(RequiredCapabilities(job).reads_keys());
  for (const char* path :
       {"", "/etc/x", "local/../../x", "../other/x", "local/"}) {
    one.set_destination(path);
    EXPECT_THAT(ValidationErrorsOf(job),
                ElementsAre(HasSubstr("inside the task")))
        << path;
  }
  one.set_destination("${NOMAD_SECRETS_DIR}/.env");
  EXPECT_THAT(ValidationErrorsOf(job), ElementsAre());
}

}  // namespace
}  // namespace jaco::jobs
