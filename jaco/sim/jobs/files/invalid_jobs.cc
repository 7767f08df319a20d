#include "jaco/sim/jobs/files/invalid_jobs.h"

#include <iterator>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// A mistake, and the place at which it is inserted into a valid job.
struct JobMistake {
  enum Place {
    kWholeFile,
    kVariableFile,
    kTop,
    kJob,
    kGroup,
    kTask,
    kValue,
    kService,
    kTemplate,
    kPlaces
  };
  Place place;
  const char* text;
  const char* reason;
};

constexpr JobMistake kJobMistakes[] = {
    {JobMistake::kWholeFile, "locals {}", "no block job"},
    {JobMistake::kWholeFile, "job \"invalid\" {", "has no \"}\""},
    {JobMistake::kWholeFile, "job \"invalid\" {}", "Missing job task groups"},
    {JobMistake::kWholeFile, "job \"invalid\" {\ntask \"t\" {}\n}",
     "Missing task driver"},
    {JobMistake::kWholeFile, "{\"ID\":\n\"invalid\",]", ":2"},
    {JobMistake::kWholeFile, R"({"Job": {}, "Extra": 1})", "Extra"},
    {JobMistake::kWholeFile, R"({"ID": "invalid", "Priority": 1.5})", "1.5"},
    {JobMistake::kWholeFile, R"({"ID": "invalid", "ParentID": "p"})",
     "ParentID"},
    {JobMistake::kWholeFile, R"({"ID": "invalid", "TaskGroups": 3})",
     "TaskGroups"},
    {JobMistake::kWholeFile, R"({"Type": "batch", "Update": {"Canary": 2}})",
     "update"},
    {JobMistake::kWholeFile, "ID: invalid\nMeta: [a", "input.hcl"},
    {JobMistake::kWholeFile, "ID: invalid\n<<: 3", "<<"},
    {JobMistake::kWholeFile, "ID: invalid\nPriorty: 3\nMeta: ~", "Priorty"},
    {JobMistake::kWholeFile, "ID: invalid\n---\nID: other", "input.hcl"},
    {JobMistake::kVariableFile, "x = 1", "no variable"},
    {JobMistake::kVariableFile, R"({"x": 1})", "no variable"},
    {JobMistake::kVariableFile, "x {}", "expected"},
    {JobMistake::kTop, "job \"other\" {}", "only one job"},
    {JobMistake::kTop, "local {}", "unknown key"},
    {JobMistake::kTop, "variable {}", "expected variable"},
    {JobMistake::kTop, "variable \"x\" {}", "has no value"},
    {JobMistake::kTop, "variable \"x\" { defalt = 1 }", "defalt"},
    {JobMistake::kTop, "variable \"x\" { type = text }", "not supported"},
    {JobMistake::kTop, "variable \"x\" { default = var.y }", "plain value"},
    {JobMistake::kTop, "variable \"x\" {\nvalidation {}\n}", "validation"},
    {JobMistake::kTop, "variable \"x\" {\ntype = number\ndefault = \"a\"\n}",
     "valid number"},
    {JobMistake::kTop, "variable \"x\" {\ntype = list(bool)\ndefault = [2]\n}",
     "valid bool"},
    {JobMistake::kTop, "locals {\na = local.b\nb = local.a\n}",
     "depends on itself"},
    {JobMistake::kTop, "locals {\na = [1]\nb = local.a[1]\n}", "no item"},
    {JobMistake::kTop, "locals { a = 1 }\nlocals { a = 2 }", "twice"},
    {JobMistake::kTop, "/* open", "comment"},
    {JobMistake::kValue, "var.missing", "no variable"},
    {JobMistake::kValue, "upper(\"a\")", "upper"},
    {JobMistake::kValue, "concat(1)", "takes lists"},
    {JobMistake::kValue, "join(1)", "separator"},
    {JobMistake::kValue, "1 + 2", "operator"},
    {JobMistake::kValue, "true ? 1 : 2", "not supported"},
    {JobMistake::kValue, "[for x in y : x]", "\"for\""},
    {JobMistake::kValue, "[1 2]", "expected"},
    {JobMistake::kValue, "[1]", "user"},
    {JobMistake::kValue, "{ a = 1, a = 2 }", "twice"},
    {JobMistake::kValue, "5s", "need quotes"},
    {JobMistake::kValue, "\"open", "closing quote"},
    {JobMistake::kValue, R"("\q")", "escape"},
    {JobMistake::kValue, "\"%{ if x }\"", "directives"},
    {JobMistake::kValue, "\"a${[1]}\"", "expected a string"},
    {JobMistake::kValue, "<<EOF", "heredoc"},
    {JobMistake::kJob, "priority = 101", "priority"},
    {JobMistake::kJob, "type = \"daemon\"", "daemon"},
    {JobMistake::kJob, "namespace = \"other\"", "namespace"},
    {JobMistake::kJob, "datacenters = [\"\"]", "datacenter"},
    {JobMistake::kJob, "group \"g\" {}", "redefines"},
    {JobMistake::kJob, "group {}", "group"},
    {JobMistake::kJob, "dynamic \"group\" {}", "dynamic"},
    {JobMistake::kJob, "periodic { cron = \"@daily\" }", "batch"},
    {JobMistake::kJob, "type = \"batch\"\nperiodic { cron = \"60 * * * *\" }",
     "minute"},
    {JobMistake::kJob, "type = \"batch\"\nperiodic { cron = \"* * *\" }",
     "fields"},
    {JobMistake::kJob, "type = \"batch\"\nupdate {}", "update"},
    {JobMistake::kJob,
     "type = \"batch\"\nparameterized {\nmeta_required = "
     "[\"a\"]\nmeta_optional = [\"a\"]\n}",
     "disjoint"},
    {JobMistake::kJob, "type = \"system\"\nreschedule {}", "reschedule"},
    {JobMistake::kJob, "type = \"system\"\nupdate { canary = 1 }", "canary"},
    {JobMistake::kJob, "type = \"system\"\nspread {}", "spread"},
    {JobMistake::kGroup, "cuont = 2", "cuont"},
    {JobMistake::kGroup, "count = -1", "count"},
    {JobMistake::kGroup, "count = 50001", "50000"},
    {JobMistake::kGroup, "count = 4294967297", "count"},
    {JobMistake::kGroup, "count = 1\ncount = 2", "twice"},
    {JobMistake::kGroup, "shutdown_delay = \"5 days\"", "5 days"},
    {JobMistake::kGroup, "shutdown_delay = \"-1s\"", "shutdown_delay"},
    {JobMistake::kGroup, "update { auto_promote = true }", "Canary"},
    {JobMistake::kGroup, "update { auto_revert = 7 }", "auto_revert"},
    {JobMistake::kGroup, "update { min_healthy_time = \"5m\" }",
     "healthy deadline"},
    {JobMistake::kGroup, "update { progress_deadline = \"5m\" }",
     "progress deadline"},
    {JobMistake::kGroup, "reschedule { attempts = 1 }", "interval"},
    {JobMistake::kGroup, "reschedule { max_delay = \"29s\" }", "max_delay"},
    {JobMistake::kGroup, "restart { interval = \"29s\" }", "Restart interval"},
    {JobMistake::kGroup, "ephemeral_disk { sticky = true }", "sticky"},
    {JobMistake::kGroup, "ephemeral_disk { size = 100 }", "log storage"},
    {JobMistake::kGroup, "network {}\nnetwork {}", "one network"},
    {JobMistake::kGroup, "network {\nport \"a\" { static = 65536 }\n}",
     "65535"},
    {JobMistake::kGroup, "network {\nport \"a\" {}\nport \"a\" {}\n}",
     "already in use"},
    {JobMistake::kGroup,
     "network {\nport \"a\" { static = 1 }\nport \"b\" { static = 1 }\n}",
     "already reserved"},
    {JobMistake::kGroup, "constraint { operator = \"~\" }", "operator"},
    {JobMistake::kGroup, "constraint { value = \"a\" }", "no attribute"},
    {JobMistake::kGroup,
     "constraint {\nattribute = \"meta.a\"\nregexp = \"(\"\n}", "compile"},
    {JobMistake::kGroup,
     "constraint {\nattribute = \"a\"\nsemver = \"~> 1\"\n}", "Malformed"},
    {JobMistake::kGroup, "constraint {\nvalue = \"a\"\nregexp = \"b\"\n}",
     "already sets"},
    {JobMistake::kGroup,
     "constraint {\ndistinct_property = \"a\"\nvalue = 0\n}", "1 or greater"},
    {JobMistake::kGroup, "affinity {\nattribute = \"a\"\nweight = 0\n}",
     "weight"},
    {JobMistake::kGroup,
     "spread {\ntarget \"a\" { percent = 60 }\ntarget \"b\" { percent = 41 "
     "}\n}",
     "101"},
    {JobMistake::kGroup, "task \"../x\" {}", "slashes"},
    {JobMistake::kGroup, "task \"u\" {}\ntask \"u\" {}", "redefines"},
    {JobMistake::kGroup, "task \"u\" { driver = \"docker\" }", "docker"},
    {JobMistake::kGroup,
     "task \"u\" { leader = true }\ntask \"v\" { leader = true }", "leader"},
    {JobMistake::kTask, "lifecycle { hook = \"prestart\" }", "lifecycle"},
    {JobMistake::kTask, "count = 2", "count"},
    {JobMistake::kTask, "kill_signal = \"SIGNONE\"", "SIGNONE"},
    {JobMistake::kTask, "resources { memory = 9 }", "MemoryMB"},
    {JobMistake::kTask, "constraint { distinct_hosts = true }", "only allowed"},
    {JobMistake::kTask, "dispatch_payload { file = \"a/../../x\" }",
     "inside local"},
    {JobMistake::kTask, "template { destination = \"local/../../x\" }",
     "destination"},
    {JobMistake::kTask, "template { perms = \"888\" }", "octal"},
    {JobMistake::kTask, "env { A = \"${service.a_b}\" }", "service name"},
    {JobMistake::kService, "name = \"${TASK}-${NOMAD_META_x}\"", "every node"},
    {JobMistake::kService, "name = \"a_b\"", "dashes"},
    {JobMistake::kService, "port = \"none\"", "no port"},
    {JobMistake::kService, "check {}", "needs a type"},
    {JobMistake::kService, "check { type = \"http\" }", "needs a path"},
    {JobMistake::kService, "check { type = \"script\" }", "needs a command"},
    {JobMistake::kTemplate, "{{ service `invalid-g-t` }}", "restart forever"},
    {JobMistake::kTemplate, "{{ if true }}", "Template"},
    {JobMistake::kTemplate, "{{ end }}", "Template"},
    {JobMistake::kTemplate, "{{ key }}", "key"},
    {JobMistake::kTemplate, "{{ key (env `A`) }}", "key"},
    {JobMistake::kTemplate, "{{ secret `a` }}", "secret"},
    {JobMistake::kTemplate, "{{ `open }}", "Template"},
    {JobMistake::kTemplate, "{{ (len `a` }}", "Template"},
};

}  // namespace

size_t InvalidJobCount() { return std::size(kJobMistakes); }

InvalidJob InvalidJobAt(size_t number) {
  JACO_CHECK(number < InvalidJobCount());
  const JobMistake& mistake = kJobMistakes[number];
  if (mistake.place == JobMistake::kWholeFile)
    return {{mistake.text}, mistake.reason};
  std::string at[JobMistake::kPlaces];
  at[JobMistake::kValue] = "null";
  at[mistake.place] = mistake.text;
  return {
      {absl::StrCat("job \"", kInvalidJobId, "\" {\n", at[JobMistake::kJob],
                    "\ngroup \"g\" {\n", at[JobMistake::kGroup],
                    "\ntask \"t\" {\ndriver = \"raw_exec\"\nconfig {\ncommand "
                    "= \"serve\"\nargs = [\"sound\"]\n}\n",
                    at[JobMistake::kTask], "\nuser = ", at[JobMistake::kValue],
                    "\nservice {\n", at[JobMistake::kService],
                    "\n}\ntemplate {\ndestination = \"local/a\"\ndata = \"x",
                    at[JobMistake::kTemplate], "\"\n}\n}\n}\n}\n",
                    at[JobMistake::kTop], "\n"),
       at[JobMistake::kVariableFile]},
      mistake.reason};
}

}  // namespace jaco::sim
