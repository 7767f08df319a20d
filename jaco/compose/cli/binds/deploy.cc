#include "jaco/compose/cli/binds/deploy.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/sharing.h"
#include "jaco/compose/cli/binds/volume_update.h"
#include "jaco/compose/cli/uploads/file_pack.h"
#include "jaco/compose/cli/uploads/project_uploads.h"
#include "jaco/compose/cli/workstation.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mesh.h"

namespace jaco::compose::cli {
namespace {

// Deploys one path. Methods that return false have printed an error.
class PathDeployment {
 public:
  PathDeployment(BindContext& context, const std::string& volume,
                 const ComposeBind& bind)
      : context_(context), volume_(volume), bind_(bind) {}

  // Takes the volume away from the groups that cannot be on its node.
  bool Separate(BindSharing& sharing) {
    const std::set<std::string> excluded = sharing.Exclude(volume_, mounts());
    if (excluded.empty()) return true;
    context_.client.session().Tell(
        cmd::Line("Warning: ", bind_.shown, ": the replicas of ",
                  absl::StrJoin(excluded, ", "),
                  " cannot all run on one node with its other users, so they "
                  "have files of their own and do not see the others' writes"));
    std::set<const jobs::Group*> writers;
    for (const BindMount& one : mounts()) {
      if (!one.mount->read_only() && !IsImplied(one)) writers.insert(one.group);
    }
    return std::ranges::all_of(mounts(), [&](const BindMount& one) {
      if (!excluded.contains(one.group->name())) return true;
      if (!writers.contains(one.group)) return UseCopy(one);
      UseOtherVolume(one, UnsharedSource(volume_, context_.job, *one.group));
      return true;
    });
  }

  bool Run() {
    return (mounts().empty() || UpdateVolume()) &&
           std::ranges::all_of(others_, [&](const std::string& source) {
             VolumeUpdate update(context_, bind_, source, /*is_shared=*/false);
             return update.Inspect() && update.Complete();
           });
  }

 private:
  std::vector<BindMount> mounts() const {
    return MountsOfVolume(context_.job, volume_, context_.deployed);
  }
  bool IsImplied(const BindMount& one) const {
    return bind_.implied.contains({one.task->name(), one.mount->target()});
  }

  bool UpdateVolume() {
    const bool is_shared =
        std::ranges::none_of(mounts(), [&](const BindMount& one) {
          return jobs::IsOnEveryHost(context_.job, *one.group);
        });
    VolumeUpdate update(context_, bind_, volume_, is_shared);
    if (!update.Inspect()) return false;
    const bool is_needless = update.IsNeedless();
    const std::string files = volume_ + "-files";
    for (const BindMount& one : mounts()) {
      // A plain volume has never had the files that are mounted on their own.
      const bool is_apart =
          one.before.source() == files ||
          (update.IsPlain() && !one.mount->subpath().empty() &&
           context_.KindOf(bind_, one.mount->subpath()) == PathKind::kFile);
      if (is_apart && !one.mount->read_only()) {
        UseOtherVolume(one, files);
      } else if ((is_apart || is_needless) && !UseCopy(one)) {
        return false;
      }
    }
    return update.Complete();
  }

  void UseOtherVolume(const BindMount& one, const std::string& source) {
    one.mount->set_source(source);
    others_.insert(source);
  }

  // Gives a reader the local files.
  bool UseCopy(const BindMount& one) {
    const std::string subpath = one.mount->subpath();
    jobs::Mount copy;
    copy.set_target(one.mount->target());
    copy.set_read_only(true);
    if (!context_.HasFiles(bind_, subpath)) {
      copy.set_kind(jobs::Mount::KIND_TMPFS);
    } else {
      std::set<std::string> holes;
      for (absl::string_view hole : bind_.holes) {
        if (subpath.empty() || absl::ConsumePrefix(&hole, subpath + "/"))
          holes.emplace(hole);
      }
      const auto digest = context_.Keep(PackFiles(
          context_.client.world(),
          absl::StrCat(bind_.path, subpath.empty() ? "" : "/", subpath),
          kComposePackEntry, holes));
      if (!digest) return false;
      copy.set_source(
          absl::StrCat(one.AddUpload("copy", *digest), "/", kComposePackEntry));
    }
    *one.mount = std::move(copy);
    return true;
  }

  BindContext& context_;
  const std::string& volume_;
  const ComposeBind& bind_;
  std::set<std::string> others_;  // The sources that replace `volume_`.
};

}  // namespace

bool DeployBinds(jobs::cli::JobClient& client, const cmd::Json& deployed,
                 bool dry_run, const std::set<std::string>& left_alone,
                 ComposedJob& composed) {
  BindContext context{client,
                      composed.job,
                      WorkstationOf(client.world()),
                      ProjectOrigin(composed, deployed),
                      DeployedMountsOf(deployed),
                      dry_run,
                      left_alone};
  // Below feature level 10, the job stays what older clients make of the files.
  if (composed.job.groups(0).durable()) context.origin.RecordIn(composed.job);
  if (composed.binds.empty()) return true;
  BindSharing sharing(composed, context.deployed,
                      client.GetIfAllowed(jobs::cli::PathOf(
                          "job", composed.job.id(), "/allocations")),
                      client.GetIfAllowed("/v1/volumes?type=host"));
  std::vector<PathDeployment> paths;
  for (const auto& [volume, bind] : composed.binds) {
    if (!paths.emplace_back(context, volume, bind).Separate(sharing))
      return false;
  }
  return std::ranges::all_of(paths, &PathDeployment::Run) &&
         (dry_run || SendUploads(client, context.blobs));
}

}  // namespace jaco::compose::cli
