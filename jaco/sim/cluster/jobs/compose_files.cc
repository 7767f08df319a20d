#include "jaco/sim/cluster/jobs/compose_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/base/time.h"
#include "jaco/compose/compose.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"

namespace jaco::sim {
namespace {

constexpr char kComposeServiceStart[] =
    ":\n    mem_limit: 50m\n    stop_grace_period: 500ms\n";

enum class ComposeRole { kWork, kServer, kCheckedServer };

void AddComposeKey(std::string& text, absl::string_view key,
                   absl::string_view value) {
  absl::StrAppend(&text, "    ", key, ": ", value, "\n");
}

std::string DrawComposeDependencies(const std::vector<ComposeRole>& earlier,
                                    Prng& shape) {
  std::string text = "{";
  for (size_t i = 0; i < earlier.size(); ++i) {
    if (shape.Chance(1, 4)) continue;
    const char* condition = earlier[i] == ComposeRole::kWork
                                ? "completed_successfully"
                            : earlier[i] == ComposeRole::kServer ? "started"
                                                                 : "healthy";
    absl::StrAppend(&text, "g", i + 1, ": {condition: service_", condition,
                    shape.Chance(1, 5) ? ", required: false" : "", "}, ");
  }
  return text + "}";
}

void DrawComposeServer(size_t number, Prng& shape, Prng& prng,
                       std::string& text) {
  const bool is_global = shape.Chance(1, 6);
  AddComposeKey(
      text, "restart",
      is_global
          ? "always"
          : DrawWord({"always", "unless-stopped", "on-failure:2"}, shape));
  if (shape.Chance(1, 2))
    AddComposeKey(text, "ports", absl::StrCat("['910", number, ":80']"));
  std::string update = "update_config: {failure_action: " +
                       DrawWord({"pause", "rollback"}, shape);
  update +=
      DrawWord({"", "", ", order: start-first", ", order: stop-first"}, shape) +
      "}}";
  AddComposeKey(
      text, "deploy",
      absl::StrCat(
          is_global
              ? "{mode: global, "
              : absl::StrCat("{replicas: ", prng.Chance(1, 5) ? 2 : 1, ", "),
          update));
}

int64_t AtMost(int64_t nanoseconds, Duration max) {
  return std::min(nanoseconds, max.nanoseconds());
}

void ShortenRestarts(jobs::RestartPolicy& restart) {
  restart.set_attempts(std::min(restart.attempts(), 2U));
  restart.set_delay_ns(AtMost(restart.delay_ns(), Milliseconds(200)));
  if (restart.waits()) restart.set_interval_ns(Seconds(5).nanoseconds());
}

void ShortenTimes(jobs::Group& group) {
  for (jobs::Rolling* rolling :
       {group.mutable_update(), group.mutable_migrate()}) {
    rolling->set_min_healthy_time_ns(
        AtMost(rolling->min_healthy_time_ns(), Milliseconds(500)));
    rolling->set_healthy_deadline_ns(
        AtMost(rolling->healthy_deadline_ns(), Seconds(4)));
    rolling->set_progress_deadline_ns(
        AtMost(rolling->progress_deadline_ns(), Seconds(6)));
  }
  group.set_shutdown_delay_ns(
      AtMost(group.shutdown_delay_ns(), Milliseconds(500)));
  group.mutable_reschedule()->set_delay_ns(Seconds(1).nanoseconds());
  group.mutable_reschedule()->set_max_delay_ns(Seconds(2).nanoseconds());
  ShortenRestarts(*group.mutable_restart());
  ShortenRestarts(*group.mutable_tasks(0)->mutable_restart());
  for (jobs::Check& check : *group.mutable_services(0)->mutable_checks()) {
    check.set_interval_ns(AtMost(check.interval_ns(), Milliseconds(500)));
    check.set_timeout_ns(AtMost(check.timeout_ns(), Milliseconds(200)));
  }
}

}  // namespace

std::string DrawComposeStack(uint64_t shape_seed, Prng& prng) {
  Prng shape(shape_seed);
  std::string text = absl::StrCat("name: ", kComposeStackId, "\nservices:\n");
  std::vector<ComposeRole> roles;
  for (size_t number = 1, last = shape.Between(1, 3); number <= last;
       ++number) {
    const auto role = static_cast<ComposeRole>(shape.Below(3));
    absl::StrAppend(&text, "  g", number, kComposeServiceStart);
    AddComposeKey(
        text, "image",
        role == ComposeRole::kWork ? kWorkImage : "registry.test/app:1");
    const std::string program =
        prng.Chance(1, 6) ? DrawWord({"crashes", "sick"}, prng) : "sound";
    AddComposeKey(text, "command",
                  absl::StrCat("[", program, ", v", prng.Below(2), "]"));
    AddComposeKey(text, "depends_on", DrawComposeDependencies(roles, shape));
    AddComposeKey(
        text, "networks",
        DrawWord({"[default]", "[default, back]", "{back: {aliases: [db]}}"},
                 shape));
    if (role == ComposeRole::kCheckedServer)
      AddComposeKey(text, "healthcheck",
                    "{test: [CMD, check], interval: 500ms}");
    if (role != ComposeRole::kWork)
      DrawComposeServer(number, shape, prng, text);
    roles.push_back(role);
  }
  return text + "networks: {back: {}}\n";
}

std::string ComposeFileWithVolumes(const std::string& name,
                                   const std::vector<std::string>& volumes) {
  std::string text = absl::StrCat("name: ", name, "\nservices:\n  ", name,
                                  kComposeServiceStart);
  std::string mounts;
  std::string declarations;
  for (const std::string& volume : volumes) {
    absl::StrAppend(&mounts, "'", volume, ":/", volume, "', ");
    absl::StrAppend(&declarations, volume, ": {name: ", volume, "}, ");
  }
  AddComposeKey(text, "image", "registry.test/app:1");
  AddComposeKey(text, "restart", "always");
  AddComposeKey(text, "network_mode", "none");
  AddComposeKey(text, "volumes", absl::StrCat("[", mounts, "]"));
  return absl::StrCat(text, "volumes: {", declarations, "}\n");
}

jobs::Job JobOfComposeFile(const std::string& text, bool keeps_data,
                           Findings& findings) {
  compose::ComposeFiles files;
  files.keeps_data = keeps_data;
  files.workstation.working_directory = "/project";
  files.workstation.read =
      [&text](const std::string& path) -> absl::StatusOr<std::string> {
    if (path.ends_with("compose.yaml")) return text;
    return MakeError(ErrorCode::kNotFound, path + " does not exist");
  };
  absl::StatusOr<compose::ComposedJob> composed = compose::ReadCompose(files);
  if (!composed.ok()) {
    findings.Report("job_file",
                    absl::StrCat("a Compose file is refused: ",
                                 composed.status().message(), "\n", text));
    return {};
  }
  JACO_RARE("jobs: a Compose file is applied");
  for (jobs::Group& group : *composed->job.mutable_groups())
    ShortenTimes(group);
  return composed->job;
}

}  // namespace jaco::sim
