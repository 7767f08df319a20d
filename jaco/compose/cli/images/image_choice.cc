#include "jaco/compose/cli/images/image_choice.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/images/deployed_images.h"
#include "jaco/compose/cli/images/image_history.h"
#include "jaco/compose/cli/uploads/image_build.h"
#include "jaco/compose/cli/uploads/project_uploads.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/service_labels.h"

namespace jaco::compose::cli {
namespace {

constexpr size_t kImageConfigBytesMax = 4 << 20;

bool IsPinnedImage(const cmd::Json& config, const std::string& image) {
  return absl::StripSuffix(config["image"].Text(), ":latest") ==
             absl::StripSuffix(image, ":latest") &&
         !config["image_digest"].IsNull();
}

// The configuration is the second blob of an image.
jobs::Container ImageOfBuild(const jobs::Upload& upload,
                             const std::vector<LocalBlob>& blobs) {
  const int file =
      std::ranges::find(blobs, upload.digests(1), &LocalBlob::digest)
          ->file.get();
  lseek(file, 0, SEEK_SET);
  return images::FactsOfConfig(env::ReadRest(file, kImageConfigBytesMax));
}

}  // namespace

bool ImageChoice::Choose(const ComposedJob& first) {
  job_ = first.job;
  for (const ComposeImage& policy : first.pulls) {
    if (!AddService(policy)) return false;
  }
  return Find() && TakeNewer() && Pull() && Build(first);
}

bool ImageChoice::AddService(const ComposeImage& policy) {
  const jobs::Task& task =
      job_.groups(policy.slot.group).tasks(policy.slot.task);
  Service& service =
      services_.emplace_back(Service{task.name(),
                                     task.image(),
                                     policy,
                                     {policy.slot},
                                     ConfigOfService(deployed_, task.name())});
  // A file on the nodes counts like an image that `docker load` has replaced.
  const std::string pull =
      images::IsLocalFile(task.image()) ? "always" : options_.pull;
  if (!pull.empty()) {
    service.policy.may_pull = pull != "never";
    service.policy.age_max_ms.reset();
    if (pull == "always") service.policy.age_max_ms = 0;
  }
  service.question.offline = !service.policy.may_pull;
  service.question.newest = service.policy.age_max_ms.has_value();
  if (!service.question.newest) KeepDeployed(service);
  return AddLogin(service);
}

bool ImageChoice::AddLogin(Service& service) const {
  const std::string registry = RegistryOfImage(service.image);
  if (!options_.sends_logins || registry.empty()) {
    if (!service.deployed["auth"].IsNull())
      service.question.stored_login = registry;
    return true;
  }
  const auto config = client_.Take(DockerConfig::Read(client_.world()));
  if (!config) return false;
  const auto login = client_.Take(config->Find(registry));
  if (login) service.question.login = *login;
  return login.has_value();
}

// A service that is new to an image gets the one that other services have.
void ImageChoice::KeepDeployed(Service& service) {
  if (IsPinnedImage(service.deployed, service.image))
    return Settle(service, ImageOfConfig(service.deployed));
  if (service.deployed["image"].Text() == service.image) return;
  for (const cmd::Json& task : ServiceTasksOf(deployed_)) {
    if (IsPinnedImage(task["Config"], service.image))
      return Settle(service, ImageOfConfig(task["Config"]));
  }
}

void ImageChoice::Settle(Service& service, jobs::Container image) {
  images_[service.name] = std::move(image);
  service.is_settled = true;
}

std::optional<std::vector<cmd::Json>> ImageChoice::Ask(
    const char* step, const std::vector<Service*>& services) {
  std::vector<ImageQuestion> questions;
  questions.reserve(services.size());
  for (const Service* service : services)
    questions.push_back(service->question);
  // A token may be allowed to plan jobs but not to submit them.
  return AskAboutImages(client_, job_, step, questions, options_.dry_run);
}

bool ImageChoice::Find() {
  std::vector<Service*> asked;
  for (Service& service : services_) {
    if (!service.is_settled && service.policy.age_max_ms != 0)
      asked.push_back(&service);
  }
  const auto results = Ask("find", asked);
  for (size_t i = 0; results && i < asked.size(); ++i) {
    if (!TakeFound(*asked[i], (*results)[i])) return false;
  }
  return results.has_value();
}

bool ImageChoice::TakeFound(Service& service, const cmd::Json& result) {
  if (!result["Error"].Text().empty())
    return Fail(service, result["Error"].Text());
  const std::optional<int64_t> age_max_ms = service.policy.age_max_ms;
  if (!age_max_ms && service.deployed["image"].Text() == service.image &&
      result["Partial"].IsTrue() && !result["Running"].IsTrue())
    return LeaveUnpinned(service, "the node that has its image is down");
  // The loss of one node must not take the only copy of the image.
  service.question.spare = result["OnlyOnNodes"].IsTrue();
  const int64_t age_ms =
      absl::ToUnixMillis(absl::Now()) - result["UnixMillis"].Number();
  if (!result["Digest"].Text().empty() && (!age_max_ms || age_ms < *age_max_ms))
    Settle(service, ImageOfResult(result));
  return true;
}

// Docker Compose runs the image that `docker compose pull` has left behind.
bool ImageChoice::TakeNewer() {
  std::vector<Service*> asked;
  for (Service& service : services_) {
    if (!options_.takes_pulled || !images_.contains(service.name) ||
        service.policy.age_max_ms)
      continue;
    service.question.newest = true;
    asked.push_back(&service);
  }
  const auto results = Ask("find", asked);
  for (size_t i = 0; results && i < asked.size(); ++i) {
    Service& service = *asked[i];
    const cmd::Json& result = (*results)[i];
    const std::string digest = result["Digest"].Text();
    if (digest.empty() || digest == images_[service.name].image_digest())
      continue;
    // Without a time to compare, a node that is down may have a newer image.
    const bool is_newer =
        IsPinnedImage(service.deployed, service.image)
            ? absl::FromUnixMillis(result["UnixMillis"].Number()) >
                  DeployedSince(client_, deployed_, service.name)
            : service.deployed.IsNull() && !result["Partial"].IsTrue();
    if (is_newer) Settle(service, ImageOfResult(result));
  }
  return results.has_value();
}

// Pulls each name once, so that its services get the same image.
bool ImageChoice::Pull() {
  std::vector<Service*> asked;
  std::map<std::string, size_t> positions;
  for (Service& service : services_) {
    if (service.is_settled) continue;
    if (options_.dry_run) {
      client_.session().Tell(
          cmd::Line("Note: a dry run does not pull ", service.image,
                    ", so it shows no change that the image would cause"));
      Settle(service, ImageOfConfig(service.deployed));
    } else if (!service.policy.may_pull) {
      return Fail(service, "no node has it, and the pull policy is never");
    } else if (positions.emplace(service.image, asked.size()).second) {
      if (!options_.quiet && !images::IsLocalFile(service.image))
        client_.session().Tell(cmd::Line("Pulling ", service.image));
      asked.push_back(&service);
    } else if (!service.question.stored_login.empty()) {
      asked[positions[service.image]] = &service;
    }
  }
  const auto results = Ask("pull", asked);
  return results && std::ranges::all_of(services_, [&](Service& service) {
           return service.is_settled ||
                  TakePulled(service, (*results)[positions[service.image]]);
         });
}

bool ImageChoice::TakePulled(Service& service, const cmd::Json& result) {
  if (!result["HasNodes"].IsTrue())
    return LeaveUnpinned(service, "no ready node can pull its image");
  if (result["Digest"].Text().empty()) {
    const jobs::Group& group = job_.groups(service.policy.slot.group);
    const bool is_unused = group.count() == 0 && !jobs::IsScheduled(group);
    return is_unused ? LeaveUnpinned(service, result["Error"].Text())
                     : Fail(service, result["Error"].Text());
  }
  Settle(service, ImageOfResult(result));
  return true;
}

// Without its image's VOLUMEs, a service must have nothing to lose: it is new,
// or it already runs that name without a digest.
bool ImageChoice::LeaveUnpinned(Service& service, const std::string& why) {
  const bool is_safe =
      service.deployed.IsNull()
          ? !service.policy.has_volumes
          : service.deployed["image"].Text() == service.image &&
                ImageOfConfig(service.deployed).ByteSizeLong() == 0;
  if (!is_safe) return Fail(service, why);
  client_.session().Tell(cmd::Line(
      "Warning: service \"", service.name,
      "\" gets its image's digest and volumes only with the next apply: ",
      why));
  service.is_settled = true;
  return true;
}

bool ImageChoice::Fail(const Service& service, const std::string& why) {
  const bool lacks_login = !options_.sends_logins &&
                           (absl::StrContains(why, "unauthorized") ||
                            absl::StrContains(why, "authentication required") ||
                            absl::StrContains(why, "denied"));
  client_.Fail(
      ErrorCode::kValidationFailed,
      absl::StrCat("cannot get the image ", service.image, " of service \"",
                   service.name, "\", so nothing was changed: ", why,
                   lacks_login
                       ? "; for a private image, add --with-registry-auth"
                       : ""));
  return false;
}

// Returns true after giving the build's services a deployed image instead.
bool ImageChoice::KeepBuild(const ComposeBuild& build,
                            const std::optional<BuildRecord>& record) {
  if (Rebuilds()) return false;
  const auto task_of = [this](const ComposeSlot& slot) -> const jobs::Task& {
    return job_.groups(slot.group).tasks(slot.task);
  };
  std::map<std::string, cmd::Json> sources;  // By service.
  for (const ComposeSlot& slot : build.uploads) {
    const jobs::Task& task = task_of(slot);
    const cmd::Json source =
        TaskWithBuild(deployed_, task.name(), {task.image(), build.image});
    if (source.IsNull() ||
        (record && IsNewerBuild(client_, deployed_, source, *record)))
      return false;
    sources[task.name()] = source;
  }
  for (const auto& [service, source] : sources) {
    built_[service] = BuildOfTask(source);
    images_[service] = ImageOfConfig(source["Config"]);
  }
  return true;
}

const std::string& ImageChoice::ClusterId() {
  if (cluster_id_.empty()) {
    cluster_id_ = absl::StrCat(
        "cluster ",
        client_.GetIfAllowed("/v1/cluster/status")["cluster_id"].Text());
  }
  return cluster_id_;
}

// Prefers the recorded image, because the files or variables may have changed.
std::optional<std::vector<LocalBlob>> ImageChoice::MakeImage(
    const ComposeBuild& build, const std::optional<BuildRecord>& record) {
  const cmd::CliWorld& world = client_.world();
  if (record) {
    client_.session().Tell(
        cmd::Line("Using the image of ", build.service, " that was built ",
                  cmd::Roughly(absl::Now() - record->time), " ago"));
    if (record->arguments != HashOfArguments(build)) {
      client_.session().Tell(
          "Warning: it was built with other arguments than the files give "
          "now; add --build to use those\n");
    }
    auto blobs = ReadBuiltImage(world, build, record->config);
    if (blobs.ok()) return *std::move(blobs);
  }
  if (options_.builds == Builds::kNever) {
    client_.Fail(ErrorCode::kValidationFailed,
                 absl::StrCat("--no-build: there is no image of service \"",
                              build.service, "\"; run `jaco compose build`"));
    return std::nullopt;
  }
  client_.session().Tell(cmd::Line("Building ", build.service));
  auto blobs = client_.Take(BuildImage(world, build));
  // An older record must not be used again.
  if (!blobs || (options_.builds != Builds::kAndRecord &&
                 !LatestBuild(world, build, ClusterId())))
    return blobs;
  const absl::Status recorded = RecordBuild(world, build, ClusterId(), *blobs);
  if (!recorded.ok())
    client_.session().Tell(cmd::Line("Warning: ", recorded.message()));
  return blobs;
}

bool ImageChoice::Build(const ComposedJob& first) {
  jobs::Job job = first.job;
  for (const ComposeBuild& build : first.builds) {
    const auto record = Rebuilds()
                            ? std::nullopt
                            : LatestBuild(client_.world(), build, ClusterId());
    if (KeepBuild(build, record)) continue;
    if (!options_.dry_run) {
      auto made = MakeImage(build, record);
      if (!made) return false;
      AssignBlobs(*std::move(made), build.uploads, job, blobs_);
    }
    for (const ComposeSlot& slot : build.uploads) {
      const jobs::Task& task = job.groups(slot.group).tasks(slot.task);
      const jobs::Upload& upload = built_[task.name()] =
          task.uploads(slot.index);
      images_[task.name()] =
          options_.dry_run
              ? ImageOfConfig(ConfigOfService(deployed_, task.name()))
              : ImageOfBuild(upload, blobs_);
    }
  }
  return true;
}

bool ImageChoice::Deliver(ComposedJob& second) {
  if (options_.dry_run && Rebuilds()) return true;
  for (const ComposeBuild& build : std::exchange(second.builds, {})) {
    for (const ComposeSlot& slot : build.uploads) {
      jobs::Task& task =
          *second.job.mutable_groups(slot.group)->mutable_tasks(slot.task);
      *task.mutable_uploads(slot.index) = built_[task.name()];
    }
  }
  if (options_.dry_run) return true;
  job_ = second.job;
  return Fetch() && SendUploads(client_, blobs_);
}

bool ImageChoice::Fetch() {
  std::vector<Service*> asked;
  for (Service& service : services_) {
    if (images_.contains(service.name) &&
        images_[service.name].image_digest() !=
            service.deployed["image_digest"].Text())
      asked.push_back(&service);
  }
  const auto results = Ask("fetch", asked);
  for (size_t i = 0; results && i < asked.size(); ++i) {
    const std::string error = (*results)[i]["Error"].Text();
    if (!error.empty()) return Fail(*asked[i], error);
  }
  return results.has_value();
}

}  // namespace jaco::compose::cli
