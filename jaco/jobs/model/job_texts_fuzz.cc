// Fuzzes the small languages inside a job: templates, environment files, cron
// patterns and version ranges. Also covers mesh pools, keys and endpoints.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/base/check.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/cron.h"
#include "jaco/jobs/model/mesh.h"
#include "jaco/jobs/template/program.h"
#include "jaco/jobs/template/template.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace jaco::jobs;  // NOLINT(google-build-using-namespace)
  const std::string text(reinterpret_cast<const char*>(data), size);
  Task task;
  Template& one = *task.add_templates();
  one.set_text(text);
  Input input;
  input.set_value(R"({"data":{"a":1}})");
  input.add_instances()->add_tags("a");
  input.add_entries()->set_key("a");
  input.add_variables()->set_path("a");
  const HostFacts facts;
  Group group;
  *group.add_tasks() = task;
  // The servers must grant every shared input that the template reads.
  const auto find = [&input, access = AccessOf(group)](const InputName& name) {
    JACO_CHECK(IsPerTask(name.first) || IsFromVault(name.first) ||
               access.Allows(name));
    return &input;
  };
  const Variables variables({"", facts, "", 0, group.ports()}, Job(), group,
                            &task);
  JACO_CHECK(!Render(one, text, {find, variables, "default"}).ok() ||
             ValidateTemplate(one).empty());
  // Servers of all feature levels must agree on what a template reads.
  if (const auto basic = tmpl::Compile(text, tmpl::Dialect::kBasic);
      basic.ok()) {
    JACO_CHECK(basic->access.names == InputsOf(task));
    JACO_CHECK(basic->health_watched == HealthWatchedBy(one));
  }
  ReadEnvironment(text).IgnoreError();

  Periodic periodic;
  periodic.add_crons(text.substr(0, 128));
  constexpr int64_t kNow = 4'000'000'000'000;
  const int64_t next = NextMatch(
      periodic, kNow, [](absl::string_view, absl::Time) { return 0; });
  JACO_CHECK(next == 0 || next > kNow);

  Constraint constraint;
  constraint.set_left(text.substr(0, size / 2));
  constraint.set_right(text.substr(size / 2));
  for (const char* operand : {"version", "semver"}) {
    constraint.set_operand(operand);
    Holds(constraint, Host());
  }

  if (const auto pool = MeshPool::Parse(text)) {
    JACO_CHECK(MeshPool::Parse(pool->Subnet(pool->subnets - 1)).has_value());
  }
  MeshFacts mesh;
  mesh.set_endpoint(text);
  for (const std::string& key : {text, std::string(43, 'A') + "="}) {
    mesh.set_public_key(key);
    JACO_CHECK(!HasKeyAndEndpoint(mesh) ||
               text.find_first_of(" \n") == std::string::npos);
  }
  return 0;
}
