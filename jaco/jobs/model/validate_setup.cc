// Validates what the agent sets up for a group and its tasks: the network,
// volumes, artifacts, uploads and tokens.

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/blob_digest.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/validation_context.h"

namespace jaco::jobs {
namespace {

constexpr Duration kIdentityTtlShortest = Seconds(2);

void CheckVolumeRequest(const Job& job, const Group& group,
                        const VolumeRequest& volume, ValidationContext& in) {
  const std::string what = absl::StrCat("Volume ", volume.name(), ": ");
  in.CheckName("Volume name", volume.name());
  in.CheckName("Volume source", volume.source());
  in.Want(!volume.source().empty(), what, "volume has an empty source");
  in.Want(!absl::StrContains(volume.source(), "${"), what,
          "the source cannot contain a variable; use per_alloc");
  in.CheckChoice("access_mode", volume.access_mode(),
                 "single-node-reader-only, single-node-writer, "
                 "single-node-single-writer, single-node-multi-writer");
  in.Want(
      !volume.per_alloc() || (!IsOnEveryHost(job, group) && !volume.sticky() &&
                              group.update().canaries() == 0),
      what, "per_alloc cannot be used with canaries, sticky or a system job");
}

// A service's canary runs beside the allocation that it replaces.
void CheckCanaryVolumes(const Job& job, const Group& group,
                        ValidationContext& in) {
  if (job.type() != JOB_TYPE_SERVICE || group.update().canaries() == 0) return;
  for (const Task& task : group.tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      in.Want(mount.kind() != Mount::KIND_VOLUME || mount.read_only(),
              "A canary and the old version would both write to volume \"",
              mount.source(),
              "\"; remove canary, or share the volume with a volume block");
    }
  }
}

void CheckVolumeLimits(const Group& group, ValidationContext& in) {
  int volumes = group.volumes_size();
  bool has_own = false;
  for (const VolumeRequest& volume : group.volumes()) {
    has_own |= volume.per_alloc() || volume.sticky();
  }
  for (const Task& task : group.tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      if (mount.kind() != Mount::KIND_VOLUME) continue;
      ++volumes;
      has_own |= absl::StrContains(mount.source(), "${");
    }
  }
  in.CheckCount("volumes", volumes, kVolumeRequestsMax);
  in.Want(!has_own || group.count() <= kCountWithOwnVolumesMax,
          "Count cannot exceed ", kCountWithOwnVolumesMax,
          " if each allocation has its own volume");
}

void CheckVolumeMounts(const Group& group, const Task& task,
                       ValidationContext& in) {
  in.CheckCount("volume mounts", task.volume_mounts_size(), kMountsMax);
  in.Want(task.volume_mounts().empty() || task.driver() != "raw_exec",
          "The raw_exec driver cannot mount volumes");
  for (const VolumeMount& mount : task.volume_mounts()) {
    in.Want(std::any_of(group.volumes().begin(), group.volumes().end(),
                        [&mount](const VolumeRequest& volume) {
                          return volume.name() == mount.volume();
                        }),
            "Volume Mount references undefined volume ", mount.volume());
    CheckMountTarget(mount.destination(), mount.propagation(), in);
  }
}

bool IsSupportedArtifactSource(absl::string_view source) {
  for (const char* getter : {"git::", "http::", "https::"}) {
    absl::ConsumePrefix(&source, getter);
  }
  for (const char* start : {"http://", "https://", "github.com/", "gitlab.com/",
                            "bitbucket.org/", "${"}) {
    if (absl::StartsWithIgnoreCase(source, start)) return true;
  }
  return false;
}

void CheckArtifact(const Artifact& artifact, ValidationContext& in) {
  // Messages omit the rest of the source, which may contain a password.
  const std::string& source = artifact.source();
  in.Want(IsSupportedArtifactSource(source),
          "An artifact source of the kind \"",
          source.substr(0, source.find_first_of(":/")),
          "\" is not supported; use HTTP, HTTPS, or git over one of them");
  in.Want(!HasControl(source), "Artifact source contains a control character");
  in.CheckChoice("Artifact mode", artifact.mode(), "file, dir");
  const absl::string_view path = absl::StripSuffix(artifact.destination(), "/");
  in.Want(path.empty() || path == "." || path == "../alloc" ||
              StaysInAllocation(path),
          "Artifact destination escapes allocation directory");
  in.Want(path != "secrets" && !absl::StartsWith(path, "secrets/"),
          "An artifact destination in secrets/ is not supported");
  in.CheckPairs("Artifact options", artifact.options());
  for (const Pair& option : artifact.options()) {
    in.Want(option.key() != "sshkey" && !option.key().starts_with("aws_"),
            "The artifact option ", option.key(), " is not supported");
  }
  CheckHeaders(artifact.headers(), in);
}

void CheckUpload(const Task& task, const Upload& upload,
                 ValidationContext& in) {
  const auto& digests = upload.digests();
  in.CheckCount("digests in an upload", digests.size(), kUploadDigestsMax);
  in.Want(!digests.empty() &&
              std::all_of(digests.begin(), digests.end(), IsBlobDigest),
          "An upload needs digests of the form sha256:HEX");
  const std::string& path = upload.destination();
  if (upload.kind() == Upload::KIND_IMAGE) {
    return in.Want(
        IsContainer(task) && task.container().load().empty() && path.empty(),
        "An uploaded image needs the driver docker or podman, and cannot be "
        "used with load or a destination");
  }
  in.Want(upload.kind() == Upload::KIND_FILES && digests.size() <= 1,
          "An upload of files has only one digest");
  in.Want(StaysWithin(path) && !path.starts_with(".") &&
              !absl::StrContains(path, "${") &&
              !(path + "/").starts_with("secrets/"),
          "The destination \"", path,
          "\" of an upload must be inside the task's directory, outside "
          "secrets/, and without variables");
}

void CheckUploads(const Task& task, ValidationContext& in) {
  in.CheckCount("uploads", task.uploads_size(), kUploadsMax);
  int images = 0;
  for (const Upload& upload : task.uploads()) {
    CheckUpload(task, upload, in);
    images += upload.kind() == Upload::KIND_IMAGE ? 1 : 0;
  }
  in.CheckCount("uploaded image", images, 1);
}

template <typename Token>
void CheckTokenChange(absl::string_view what, const Token& token,
                      ValidationContext& in) {
  in.Want(token.change_mode() != CHANGE_MODE_SCRIPT, what,
          " change_mode cannot be script");
  in.Want(token.change_mode() != CHANGE_MODE_SIGNAL ||
              IsSignal(token.change_signal()),
          what, " change_signal is not one of ", kSignals);
}

void CheckIdentities(const Task& task, ValidationContext& in) {
  in.CheckCount("identities", task.identities_size(), kIdentitiesMax);
  std::set<absl::string_view> names;
  for (const Identity& identity : task.identities()) {
    const std::string& name = identity.name();
    in.Want(name.empty() || IsPlainName(name, "-_"), "Identity name \"", name,
            "\" must consist of letters, digits, dashes and underscores");
    in.Want(names.insert(name).second, "Identity \"", name, "\" is duplicate");
    in.CheckTime("Identity ttl", identity.ttl_ns());
    in.Want(identity.ttl_ns() == 0 ||
                identity.ttl_ns() >= kIdentityTtlShortest.nanoseconds(),
            "Identity ttl must be at least 2s");
    in.Want(identity.file_path().empty() ||
                (identity.file() && StaysWithin(identity.file_path())),
            "Identity filepath needs file = true and must be inside the task's "
            "directory");
    CheckTokenChange("Identity", identity, in);
  }
}

void CheckActions(const Task& task, ValidationContext& in) {
  std::set<absl::string_view> names;
  for (const Action& action : task.actions()) {
    in.CheckName("Action name", action.name());
    in.Want(!action.name().empty() && names.insert(action.name()).second,
            "An action needs a unique name");
    in.Want(!action.command().empty(), "Action ", action.name(),
            " needs a command");
    in.CheckCommand(action);
  }
}

}  // namespace

bool IsPlainName(absl::string_view name, absl::string_view punctuation) {
  return !name.empty() && name.size() <= kNameBytesMax &&
         std::all_of(name.begin(), name.end(), [punctuation](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                  absl::StrContains(punctuation, c);
         });
}

void CheckDns(const Dns& dns, ValidationContext& inspection) {
  for (const auto* list : {&dns.servers(), &dns.searches(), &dns.options()}) {
    for (const std::string& word : *list) {
      inspection.CheckWord("A DNS setting", word);
    }
  }
}

void CheckSetup(const Job& job, const Group& group,
                ValidationContext& inspection) {
  inspection.CheckChoice("Network mode", group.network().mode(),
                         "bridge, mesh, none");
  inspection.CheckWord("hostname", group.network().hostname());
  CheckDns(group.network().dns(), inspection);
  CheckVolumeLimits(group, inspection);
  CheckCanaryVolumes(job, group, inspection);
  absl::string_view previous;
  for (const VolumeRequest& volume : group.volumes()) {
    inspection.Want(previous < volume.name(),
                    "Volumes need unique names and must be sorted by name");
    previous = volume.name();
    CheckVolumeRequest(job, group, volume, inspection);
  }
}

void CheckSetup(const Group& group, const Task& task,
                ValidationContext& inspection) {
  CheckVolumeMounts(group, task, inspection);
  inspection.CheckCount("artifacts", task.artifacts_size(), kArtifactsMax);
  for (const Artifact& one : task.artifacts()) CheckArtifact(one, inspection);
  CheckUploads(task, inspection);
  CheckIdentities(task, inspection);
  inspection.CheckName("Vault role", task.vault().role());
  inspection.CheckName("Vault namespace", task.vault().vault_namespace());
  CheckTokenChange("Vault", task.vault(), inspection);
  CheckActions(task, inspection);
  for (const Pair& port : task.own_ports()) {
    inspection.Want(HasPortLabel(group, port.value()),
                    "the group's network has no port \"", port.value(), "\"");
  }
}

}  // namespace jaco::jobs
