#include "jaco/compose/cli/binds/volume_update.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/uploads/file_pack.h"
#include "jaco/jobs/cli/transfer/import.h"
#include "jaco/jobs/cli/transfer/stream.h"
#include "jaco/jobs/exec/volume_actions.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/files/lone_database.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::compose::cli {
namespace {

using jobs::files::ScopeOf;
using jobs::files::VolumeFiles;

bool IsCopyReady(const cmd::Json& copy) { return copy["Ready"].IsTrue(); }

}  // namespace

VolumeUpdate::VolumeUpdate(BindContext& context, const ComposeBind& bind,
                           std::string source, bool is_shared)
    : context_(context),
      bind_(bind),
      source_(std::move(source)),
      is_shared_(is_shared) {
  for (const DeployedMount& one : context.deployed) {
    if (one.source() != source_) continue;
    is_deployed_ = true;
    is_deployed_plain_ = one.Option("project").IsNull();
  }
}

std::string VolumeUpdate::WaysOut(const std::string& volume) const {
  return absl::StrCat(
      "\n  To ignore your files, set ", bind_.shown,
      " to seeded_volume in the overlay's paths.",
      is_shared_ ? absl::StrCat("\n  To replace all the data with your files, "
                                "run `jaco volume import ",
                                volume, " ", bind_.shown, " --accept-loss`.")
                 : "");
}

// ---- The local side.

std::string VolumeUpdate::ChoiceFor(const std::string& subpath) const {
  const bool is_file = context_.KindOf(bind_, subpath) == PathKind::kFile;
  std::string found;
  for (const auto& [path, choice] : bind_.choices) {
    if (path == subpath ||
        (!is_file && jobs::files::IsInScope(ScopeOf(subpath), ScopeOf(path))))
      found = choice;
  }
  return found;
}

LocalTree VolumeUpdate::Tree() const {
  LocalTree tree{jobs::cli::ResolveLocalPath(bind_.path).value_or(bind_.path)};
  for (const std::string& hole : bind_.holes) tree.holes.insert(ScopeOf(hole));
  for (const BindMount& one : mounts()) {
    const std::string& subpath = one.mount->subpath();
    const std::string choice = ChoiceFor(subpath);
    const bool seeds =
        choice == "seeded_volume" && !is_shared_ && !is_deployed_;
    tree.has_readers |= one.mount->read_only();
    tree.scopes[ScopeOf(subpath)] =
        context_.HasFiles(bind_, subpath) && (choice.empty() || seeds);
  }
  return tree;
}

std::string VolumeUpdate::LocalPathOf(const BindMount& one) const {
  const std::string& subpath = one.mount->subpath();
  return absl::StrCat(
      jobs::cli::ResolveLocalPath(bind_.path).value_or(bind_.path),
      subpath.empty() ? "" : "/", subpath);
}

bool VolumeUpdate::HasLocalFiles() const {
  return std::ranges::any_of(Tree().scopes,
                             [](const auto& one) { return one.second; });
}

bool VolumeUpdate::IsPreparedDirectory() const {
  struct stat info = {};
  if (context_.KindOf(bind_, "") != PathKind::kEmptyDirectory ||
      stat(bind_.path.c_str(), &info) != 0)
    return false;
  const bool has_usual_mode = (info.st_mode & 07757) == 0755;
  // Without an import, a container's user gets the directory. That does not
  // help one that starts as root and then switches.
  return std::ranges::any_of(mounts(), [&](const BindMount& one) {
    std::string user = one.task->user().empty()
                           ? one.task->container().image_user()
                           : one.task->user();
    user = user.substr(0, user.find(':'));
    const bool is_root = user.empty() || user == "0" || user == "root";
    return one.mount->no_copy() && !one.mount->read_only() &&
           (!has_usual_mode || (is_root && info.st_uid != 0));
  });
}

// ---- The cluster's side.

bool VolumeUpdate::InspectNamed(const std::string& name) {
  jobs::cli::JobClient& client = context_.client;
  const bool reads = !is_deployed_ || HasLocalFiles();
  std::optional<cmd::Json> found;
  // A node takes a moment to report a new volume.
  for (jobs::cli::PollBackoff backoff(client.world());; backoff.Pause()) {
    found = client.Get(jobs::cli::VolumeFilesUrl(name));
    if (!found) return false;
    if (!reads || !is_shared_ ||
        std::ranges::all_of((*found)["Copies"].Items(), IsCopyReady) ||
        backoff.waited() >= client.world().retry_for / 2)
      break;
  }
  obstacle_ = (*found)["Obstacle"].Text();
  is_new_ = is_new_ && obstacle_.empty() && (*found)["Copies"].Items().empty();
  for (const cmd::Json& copy : (*found)["Copies"].Items()) {
    if (!IsCopyReady(copy))
      obstacle_ = "is not available on " + copy["NodeName"].Text();
    if (!reads || !IsCopyReady(copy)) continue;
    const auto text = client.Take(
        AskVolume(client, copy["ID"].Text(), jobs::kDescribeAction));
    auto files = text ? client.Take(jobs::files::DecodeVolumeFiles(*text))
                      : std::nullopt;
    if (!files ||
        (!is_deployed_ && !context_.Report(context_.origin.CheckVolume(
                              files->project, /*changes=*/false))))
      return false;
    const std::string guess = context_.origin.WarningForVolume(files->project);
    if (!is_deployed_ && !guess.empty()) Warn(guess);
    if (!files->set_aside.empty()) {
      Warn(
          absl::StrCat("the copies of two replicas could not be merged; take "
                       "what you need from ",
                       jobs::files::kStateDirectory, "/", files->set_aside,
                       " in the directory of volume ", name, " on ",
                       copy["NodeName"].Text(), ", and delete it"));
    }
    copies_.push_back({copy["ID"].Text(), name, *std::move(files)});
  }
  return true;
}

bool VolumeUpdate::Inspect() {
  copies_.clear();
  is_new_ = true;
  const uint32_t slots =
      source_.ends_with(kSlotVariable) ? mounts().at(0).group->count() : 1;
  for (uint32_t slot = 0; slot < slots; ++slot) {
    if (!InspectNamed(absl::StrReplaceAll(
            source_, {{kSlotVariable, absl::StrCat(slot)}})))
      return false;
  }
  return true;
}

bool VolumeUpdate::IsPlain() const {
  if (is_deployed_plain_ && !is_new_) return !Has(VolumeFiles::kTracked);
  return is_shared_ && Has(VolumeFiles::kPlain);
}

bool VolumeUpdate::IsNeedless() {
  const auto could_be_copy = [&](const BindMount& one) {
    return one.mount->read_only() &&
           context_.HasFiles(bind_, one.mount->subpath());
  };
  if (!bind_.choices.empty() || !std::ranges::all_of(mounts(), could_be_copy))
    return false;
  if (!obstacle_.empty())
    return std::ranges::all_of(mounts(), [](const BindMount& one) {
      return one.before.json["type"].Text() == "bind";
    });
  return std::ranges::all_of(copies_, [&](const InspectedCopy& copy) {
    return copy.files.layout == VolumeFiles::kTracked &&
           AskVolume(context_.client, copy.id, jobs::kUnwrittenAction)
                   .value_or("") == "true";
  });
}

bool VolumeUpdate::CheckNotRenamed() {
  jobs::cli::JobClient& client = context_.client;
  const std::string stamp =
      jobs::files::StampOfDirectory(AT_FDCWD, Tree().path);
  for (const BindMount& one : mounts()) {
    const std::string old = one.before.source();
    if (old == source_ || one.before.Option("project").IsNull()) continue;
    for (const cmd::Json& copy :
         client.GetIfAllowed(jobs::cli::VolumeFilesUrl(old))["Copies"]
             .Items()) {
      const auto ask = [&](const char* action) {
        return AskVolume(client, copy["ID"].Text(), action).value_or("");
      };
      const auto files =
          jobs::files::DecodeVolumeFiles(ask(jobs::kDescribeAction));
      if (!files.ok() ||
          EntryAt(files->imported, jobs::files::kContent).stamp != stamp ||
          ask(jobs::kUnwrittenAction) == "true")
        continue;
      return context_.Report(MakeError(
          ErrorCode::kConflict,
          absl::StrCat(
              bind_.shown, " has been renamed, and volume ", old,
              " has its newer data; rename it back, or stop the stack and "
              "replace the directory by the result of `jaco volume export ",
              old, " PATH`")));
    }
  }
  return true;
}

bool VolumeUpdate::ImportIfNew() {
  // The copy of a running task has newer data than the project.
  const bool has_copies = std::ranges::any_of(
      mounts(),
      [](const BindMount& one) { return !one.FormerDigest().empty(); });
  if (!is_shared_ || has_copies || IsPlain() ||
      !(is_new_ || Has(VolumeFiles::kEmpty)) ||
      !(context_.HasFiles(bind_, "") || IsPreparedDirectory()) ||
      ChoiceFor("") == "volume")
    return true;
  if (!CheckNotRenamed()) return false;
  if (context_.dry_run) {
    context_.client.session().Tell(cmd::Line(
        "Note: ", bind_.shown, " would be imported into volume ", source_));
    changes_.emplace();
    return true;
  }
  jobs::cli::VolumeImport request{
      .volume = source_,
      .path = bind_.path,
      .accepts_loss = !is_new_,
      .of_project = true,
      .project = context_.origin.text(),
      .skipped = Tree().holes,
      .job = boost::json::serialize(jobs::JobToJson(context_.job))};
  for (const auto& [subpath, choice] : bind_.choices) {
    if (choice == "volume") request.skipped.insert(ScopeOf(subpath));
  }
  // A database refuses to initialize a directory that has a placeholder.
  for (const char* name : {".gitkeep", ".gitignore", ".keep"}) {
    if (!context_.HasFiles(bind_, "")) request.skipped.insert(ScopeOf(name));
  }
  is_deployed_plain_ = false;
  return ImportVolume(context_.client, request) && Inspect();
}

// ---- The changes.

// Such a file looks unchanged while its writes are in a container's log.
jobs::files::Manifest VolumeUpdate::EditedLoneDatabases(
    const VolumeFiles& files, const LocalChanges& changes) const {
  jobs::files::Manifest edited;
  for (const BindMount& one : mounts()) {
    const std::string scope = ScopeOf(one.mount->subpath()),
                      path = LocalPathOf(one);
    const jobs::files::Entry deployed = EntryAt(
        files.applied.contains(scope) ? files.applied : files.imported, scope);
    const jobs::files::Entry wanted = EntryAt(
        changes.entries.contains(scope) ? changes.entries : files.imported,
        scope);
    if (!one.mount->read_only() && deployed.kind == jobs::files::Entry::kFile &&
        !wanted.HasContentOf(deployed) &&
        (jobs::files::UsesWriteAheadLog(AT_FDCWD, path) ||
         jobs::files::IsDuckDatabase(AT_FDCWD, path)))
      edited[scope] = wanted;
  }
  return edited;
}

absl::StatusOr<LocalChanges> VolumeUpdate::Compare(
    const InspectedCopy& copy) const {
  auto changes = FindLocalChanges(Tree(), copy.files);
  if (!changes.ok())
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat(changes.status().message(), WaysOut(source_)));
  if (copy.id.empty() || changes->entries == copy.files.applied) return changes;
  if (is_shared_ && !changes->displacing.empty()) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat(
            ListPaths(changes->displacing, bind_.shown),
            " would change data that was imported from elsewhere into volume ",
            copy.name,
            ", so nothing was deployed.\n  To keep that data, remove your "
            "version or replace it with that of `jaco volume export ",
            copy.name, " PATH`.", WaysOut(copy.name)));
  }
  const absl::Status owned =
      is_deployed_
          ? context_.origin.CheckStack(/*changes=*/true)
          : context_.origin.CheckVolume(copy.files.project, /*changes=*/true);
  if (!owned.ok()) return owned;
  const auto text =
      AskVolume(context_.client, copy.id,
                is_shared_ && !context_.dry_run ? jobs::kAcceptAction
                                                : jobs::kCheckAction,
                Encode(changes->entries));
  auto verdict = text.ok() ? jobs::files::DecodeVerdict(*text) : text.status();
  if (!verdict.ok()) return verdict.status();
  for (const auto& [path, entry] : EditedLoneDatabases(copy.files, *changes)) {
    if (!verdict->agreed.contains(path)) verdict->conflicts[path] = entry;
  }
  if (!verdict->conflicts.empty()) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat(
            "both you and a service have changed ",
            ListPaths(verdict->conflicts, bind_.shown),
            ", so nothing was deployed.\n  To keep the service's version, undo "
            "your change, or fetch that version with `jaco volume export ",
            copy.name,
            " PATH`.\n  To deploy your version of a file in a directory, "
            "delete the service's with `jaco exec`.",
            WaysOut(copy.name)));
  }
  for (const auto& [path, entry] : verdict->agreed) {
    changes->entries.erase(path);
    changes->present.erase(path);
  }
  return changes;
}

void VolumeUpdate::TellRemovals(const InspectedCopy& copy) const {
  jobs::files::Manifest removed;
  for (const auto& [path, entry] : changes_->entries) {
    const auto applied = copy.files.applied.find(path);
    if (entry.kind == jobs::files::Entry::kAbsent &&
        (applied == copy.files.applied.end() || applied->second != entry))
      removed.emplace(path, entry);
  }
  if (removed.empty()) return;
  context_.client.session().Tell(
      cmd::Line("Note: this revision removes ", ListPaths(removed, bind_.shown),
                " from volume ", copy.name, "; `jaco rollback` undoes that"));
}

bool VolumeUpdate::FindChanges() {
  if (changes_ || !HasLocalFiles()) return true;
  if (is_shared_ && !obstacle_.empty()) {
    Warn(absl::StrCat("local changes are not deployed, because volume ",
                      source_, " ", obstacle_));
    return true;
  }
  if (IsPlain() || Has(VolumeFiles::kUntracked)) {
    Warn(absl::StrCat(
        "volume ", source_,
        " was filled once and takes no local changes; to confirm this, set the "
        "path to seeded_volume in the overlay's paths"));
    return true;
  }
  for (const InspectedCopy& copy : copies_) {
    if (copy.files.layout != VolumeFiles::kTracked) continue;
    changes_ = context_.client.Take(Compare(copy));
    if (!changes_) return false;
    TellRemovals(copy);
    if (is_shared_) import_id_ = copy.files.import_id;
    if (import_id_ != copy.files.import_id)
      Warn("local changes do not reach the imported copy of volume " +
           copy.name);
  }
  if (!is_shared_ || !changes_) changes_ = context_.client.Take(Compare({}));
  return changes_.has_value();
}

// ---- The mounts.

DeployedMount VolumeUpdate::DeployedLike(const BindMount& one) const {
  const auto is_alike = [&](const DeployedMount& other) {
    return other.source() == source_ &&
           other.Option("subpath").Text() == one.mount->subpath();
  };
  if (is_alike(one.before)) return one.before;
  const auto found = std::ranges::find_if(context_.deployed, is_alike);
  return found == context_.deployed.end() ? DeployedMount() : *found;
}

// Even a mount without local files has a seed, so that adding some later
// changes only a digest, which keeps the container.
std::optional<std::string> VolumeUpdate::SeedFor(const BindMount& one,
                                                 const LocalTree& tree,
                                                 uint32_t round) {
  const std::string scope = ScopeOf(one.mount->subpath());
  const DeployedMount old = DeployedLike(one);
  std::string deployed = old.Option("project").IsNull() ? "" : old.SeedDigest();
  const cmd::CliWorld& world = context_.client.world();
  if (!changes_ || !tree.scopes.at(scope)) {
    if (!deployed.empty() &&
        (!is_shared_ || (!is_new_ && ChoiceFor(one.mount->subpath()).empty())))
      return deployed;
    if (!one.mount->no_copy()) return "";  // The image fills the volume.
    return context_.Keep(
        PackChanges(world, tree.path, {jobs::files::kNoChanges}, {}));
  }
  const jobs::files::Changes changes{import_id_,
                                     PartOf(changes_->entries, scope), round};
  const bool lacks_files =
      std::ranges::any_of(changes.entries, [&](const auto& entry) {
        return entry.second.kind == jobs::files::Entry::kFile &&
               !changes_->present.contains(entry.first);
      });
  if (lacks_files && !deployed.empty() &&
      changes.entries == PartOf(copies_.at(0).files.applied, scope))
    return deployed;
  auto blob =
      PackChanges(world, tree.path, changes, PartOf(changes_->present, scope));
  if (!blob.ok() && CodeOf(blob.status()) == ErrorCode::kTooLarge &&
      is_shared_) {
    blob = MakeError(ErrorCode::kTooLarge,
                     absl::StrCat("more than ", kPackBytesMax >> 20, " MiB or ",
                                  kPackEntriesMax, " files of ", bind_.shown,
                                  " have changed since its volume was created.",
                                  WaysOut(source_)));
  }
  return context_.Keep(std::move(blob));
}

std::optional<std::vector<SeededMount>> VolumeUpdate::PackSeeds(
    const LocalTree& tree, uint32_t round) {
  std::vector<SeededMount> seeds;
  for (const BindMount& one : mounts()) {
    const auto seed = SeedFor(one, tree, round);
    if (!seed) return std::nullopt;
    seeds.push_back({one, *seed});
  }
  return seeds;
}

bool VolumeUpdate::AddSeeds() {
  const auto edits = [this] {
    return VolumeEdits{context_, bind_, source_, copies_, changes_->entries};
  };
  const LocalTree tree = Tree();
  const size_t other_blobs = context_.blobs.size();
  uint32_t round = LatestRoundOf(copies_);
  auto seeds = PackSeeds(tree, round);
  if (seeds && changes_ && edits().NeedsNewRound(tree, *seeds)) {
    context_.blobs.resize(other_blobs);
    seeds = PackSeeds(tree, ++round);
  }
  if (!seeds) return false;
  for (const auto& [one, seed] : *seeds) {
    one.mount->set_project(context_.origin.text());
    if (!seed.empty()) one.mount->set_seed(one.AddUpload("changes", seed));
    if (const std::string former = one.FormerDigest();
        !former.empty() && !IsPlain())
      one.mount->set_former_seed(absl::StrCat(one.AddUpload("former", former),
                                              "/", kComposePackEntry));
  }
  return !changes_ || context_.dry_run || edits().Record(round, *seeds);
}

void VolumeUpdate::WarnOfLoneDatabase() const {
  const bool has_one = std::ranges::any_of(mounts(), [&](const BindMount& one) {
    const std::string path = LocalPathOf(one);
    return !one.mount->read_only() &&
           (jobs::files::IsSqliteDatabase(AT_FDCWD, path) ||
            jobs::files::IsDuckDatabase(AT_FDCWD, path));
  });
  if (has_one)
    Warn(
        "the database keeps a log beside this file, in the container, so "
        "renaming or "
        "deleting the service or changing this mount can lose writes, and "
        "backups and moves may be refused; mount its directory instead");
}

bool VolumeUpdate::Complete() {
  if (mounts().empty()) return true;
  WarnOfLoneDatabase();
  if (!ImportIfNew() || !FindChanges()) return false;
  if (!is_deployed_plain_ || !IsPlain()) return AddSeeds();
  for (const BindMount& one : mounts()) {
    // A global service still fills its volume on each new node.
    const std::string seed = DeployedLike(one).SeedDigest();
    if (!is_shared_ && !seed.empty())
      one.mount->set_seed(
          absl::StrCat(one.AddUpload("seed", seed), "/", kComposePackEntry));
    one.mount->clear_project();
  }
  return true;
}

}  // namespace jaco::compose::cli
