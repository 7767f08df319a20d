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
#include "jaco/net/api/nomad_calls.h"

namespace jaco::net {
namespace {

jobs::compose::Workstation WorkstationOfRequest(
    const job_body::Members& members) {
  std::map<std::string, std::string> texts = {
      {"compose.yaml", members.String("Compose")},
      {jobs::kUsualOverlay, members.String("Overlay")},
      {".env", members.String("Env")}};
  jobs::compose::Workstation workstation;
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
  workstation.kind_of = [](const std::string&) {
    return jobs::compose::PathKind::kFile;
  };
  return workstation;
}

absl::StatusOr<std::string> TranslateComposeRequest(
    const job_body::Members& members) {
  if (members.String("Compose").empty())
    return job_body::Invalid("Compose must be specified");
  jobs::ComposeFiles files;
  files.project.name = members.String("Name");
  files.workstation = WorkstationOfRequest(members);
  if (members.Bool("HostNetwork")) files.form = jobs::ComposeForm::kHost;
  const auto composed = jobs::ReadCompose(files);
  if (!composed.ok()) return composed.status();
  if (!composed->packs.empty() || !composed->builds.empty() ||
      !composed->secrets.empty()) {
    return job_body::Invalid(
        "the project has builds, secrets or mounts of its own files; deploy it "
        "with `jaco apply`");
  }
  return boost::json::serialize(
      boost::json::object{{"Job", jobs::JobToJson(composed->job)},
                          {"Warnings", TextsValue(composed->warnings)}});
}

absl::StatusOr<std::string> ParseCompose(absl::string_view body) {
  return job_body::Decode<std::string>(body, TranslateComposeRequest);
}

constexpr Route kComposeRoutes[] = {ReadOnlyPutRoute(
    "/v1/compose/parse", AnswerParsed<ParseCompose>, Access::kParseJobs)};

}  // namespace

RouteList ComposeRoutes() {
  static const absl::Span<const Route> kAll = WithPosts({kComposeRoutes});
  return {&kJobPaths, kAll};
}

}  // namespace jaco::net
