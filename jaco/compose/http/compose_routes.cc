#include "jaco/compose/http/compose_routes.h"

#include <boost/json.hpp>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/http/parse_calls.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/net/api/nomad_calls.h"

namespace jaco::compose {
namespace {

Workstation WorkstationOfRequest(const jobs::http::job_body::Members& members) {
  std::map<std::string, std::string> texts = {
      {"compose.yaml", members.String("Compose")},
      {kUsualOverlay, members.String("Overlay")},
      {".env", members.String("Env")}};
  Workstation workstation;
  workstation.working_directory = "/project";
  workstation.read =
      [texts = std::move(texts)](
          const std::string& path) -> absl::StatusOr<std::string> {
    const auto found =
        texts.find(std::string(absl::StripPrefix(path, "/project/")));
    if (found != texts.end() && !found->second.empty()) return found->second;
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat(
            path,
            " was not sent; use `jaco apply` for a project with more files"));
  };
  // A mounted path that counted as missing would silently become an empty
  // volume.
  workstation.kind_of = [](const std::string&) { return PathKind::kFile; };
  return workstation;
}

// Reads what the client has learned about the stack's volumes and images.
void ReadStackFacts(const jobs::http::job_body::Members& members,
                    ComposeFiles& files) {
  files.keeps_data = members.Bool("KeepsData");
  if (!members.Bool("LabelRoutes"))
    files.why_no_label_routes =
        "they are turned off, or another job uses the ports of routes";
  google::protobuf::RepeatedPtrField<std::string> volumes;
  members.ReadStrings("Volumes", &volumes);
  files.deployed_volumes.insert(volumes.begin(), volumes.end());
  for (const auto& one : members.Objects("Deployed")) {
    jobs::Container& container = files.deployed_containers[one.String("Task")];
    one.ReadStrings("Inner", container.mutable_inner_volumes());
    for (const auto& mount : one.Objects("Mounts")) {
      jobs::Mount& added = *container.add_mounts();
      added.set_source(mount.String("source"));
      added.set_target(mount.String("target"));
      added.set_read_only(mount.Bool("readonly"));
    }
  }
  for (const auto& one : members.Objects("Images")) {
    jobs::Container& image = files.images[one.String("Task")];
    image.set_image_digest(one.String("Digest"));
    image.set_image_user(one.String("User"));
    one.ReadStrings("Volumes", image.mutable_image_volumes());
    one.ReadPairs("Healthcheck", image.mutable_image_healthcheck());
  }
}

boost::json::array PullsToJson(const ComposedJob& composed) {
  boost::json::array pulls;
  for (const ComposeImage& pull : composed.pulls) {
    const jobs::Group& group = composed.job.groups(pull.slot.group);
    const jobs::Task& task = group.tasks(pull.slot.task);
    const bool is_file = images::IsLocalFile(task.image());
    boost::json::object json{{"Group", group.name()},
                             {"Task", task.name()},
                             {"Image", task.image()},
                             {"HasReplicas", group.count() > 0},
                             {"MayPull", pull.may_pull || is_file}};
    if (pull.age_max_ms) json["MaxAgeMillis"] = *pull.age_max_ms;
    if (is_file) json["MaxAgeMillis"] = 0;
    pulls.push_back(std::move(json));
  }
  return pulls;
}

absl::StatusOr<std::string> TranslateComposeRequest(
    const jobs::http::job_body::Members& members) {
  if (members.String("Compose").empty())
    return jobs::http::job_body::Invalid("Compose must be specified");
  ComposeFiles files;
  files.project.name = members.String("Name");
  files.workstation = WorkstationOfRequest(members);
  if (members.Bool("HostNetwork")) files.form = ComposeForm::kHost;
  ReadStackFacts(members, files);
  const auto composed = ReadCompose(files);
  if (!composed.ok()) return composed.status();
  if (!composed->packs.empty() || !composed->binds.empty() ||
      !composed->builds.empty() || !composed->secrets.empty()) {
    return jobs::http::job_body::Invalid(
        "the project has builds, secrets or mounts of its own files; deploy it "
        "with `jaco apply`");
  }
  for (const jobs::Group& group : composed->job.groups()) {
    if (jobs::FindValue(group.tasks(0).container().labels(),
                        jobs::kScheduleLabel))
      return jobs::http::job_body::Invalid(
          "the project has a scheduled service; deploy it with `jaco apply`");
  }
  return boost::json::serialize(boost::json::object{
      {"Job", jobs::JobToJson(composed->job)},
      {"Pulls", PullsToJson(*composed)},
      {"Warnings", jobs::http::TextsValue(composed->warnings)}});
}

absl::StatusOr<std::string> ParseCompose(absl::string_view body) {
  return jobs::http::job_body::Decode<std::string>(body,
                                                   TranslateComposeRequest);
}

constexpr net::Route kComposeRoutes[] = {net::ReadOnlyPutRoute(
    "/v1/compose/parse", jobs::http::AnswerParsed<ParseCompose>,
    net::Access::kParseJobs)};

}  // namespace

net::RouteList ComposeRoutes() {
  static const absl::Span<const net::Route> kAll =
      net::WithPosts({kComposeRoutes});
  return {&net::kJobPaths, kAll};
}

}  // namespace jaco::compose
