// Assembles a container's mounts from `volumes`, `mount`, `mounts` and `tmpfs`.

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/file/assembly.h"

namespace jaco::jobs::file {
namespace {

void SetPropagation(absl::string_view name, Mount& mount) {
  mount.set_propagation(name == "rprivate" ? "" : std::string(name));
}

// Returns false if the option is not supported.
bool ApplyMountOption(absl::string_view option, Mount& mount) {
  if (option == "ro" || option == "rw") {
    mount.set_read_only(option == "ro");
  } else if (mount.kind() == Mount::KIND_TMPFS) {
    if (!absl::ConsumePrefix(&option, "size=")) {
      return IsListed(option, "nodev, noexec, nosuid, mode=1777");  // Defaults.
    }
    mount.set_tmpfs_bytes(
        static_cast<uint64_t>(ParseBytes(option).value_or(0)));
    return mount.tmpfs_bytes() > 0;
  } else if (mount.kind() == Mount::KIND_VOLUME && option == "nocopy") {
    mount.set_no_copy(true);
  } else if (mount.kind() == Mount::KIND_BIND &&
             IsListed(absl::StripPrefix(option, "r"),
                      "private, slave, shared")) {
    SetPropagation(option, mount);
  } else {
    // These are the default, or only concern SELinux and Docker Desktop.
    return IsListed(option, "bind, rbind, z, Z, cached, consistent, delegated");
  }
  return true;
}

void ApplyMountOptions(const Assembly& assembly, const Setting& list,
                       absl::string_view options, Mount& mount) {
  for (const absl::string_view option :
       absl::StrSplit(options, ',', absl::SkipEmpty())) {
    if (ApplyMountOption(option, mount)) continue;
    assembly.Refuse(list, "the mount option " + hcl::Quoted(option) +
                              " is not supported yet");
  }
}

// Unlike Docker, Nomad reads a plain name as a path in the task's directory
// unless the task has a volume driver.
Mount MountOfVolume(const Assembly& assembly, const Setting& list,
                    const std::string& text, bool has_volume_driver) {
  std::vector<std::string> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 2));
  parts.resize(3);
  if (parts[0].empty() || parts[1].empty()) {
    assembly.Refuse(list, "volumes takes SOURCE:TARGET[:OPTIONS], not " +
                              hcl::Quoted(text));
  }
  Mount mount;
  if (has_volume_driver && parts[0].find('/') == std::string::npos) {
    mount.set_kind(Mount::KIND_VOLUME);
    mount.set_source(parts[0]);
  } else {
    mount.set_source(SourcePath(parts[0]));
    mount.set_creates_source(true);
  }
  mount.set_target(parts[1]);
  ApplyMountOptions(assembly, list, parts[2], mount);
  return mount;
}

// With options, Docker's local volume driver mounts a share or a directory.
void ApplyDriverOptions(const Assembly& assembly, const Setting& given,
                        Mount& mount) {
  for (const auto& [name, value] : given.pairs) {
    if (IsListed(name, "type, device, o")) continue;
    assembly.Refuse(given, "the volume option " + hcl::Quoted(name) +
                               " is not supported; it can be: type, device, o");
  }
  std::map<std::string, std::string> options = given.pairs;
  mount.set_source(options["device"]);
  mount.clear_no_copy();
  const std::set<absl::string_view> flags = absl::StrSplit(options["o"], ',');
  if (!flags.contains("bind") && !flags.contains("rbind")) {
    mount.set_kind(Mount::KIND_FILE_SYSTEM);
    mount.set_file_system(options["type"]);
    mount.set_file_system_options(options["o"]);
    return;
  }
  if (!mount.source().starts_with("/")) {
    assembly.Refuse(given,
                    "the device of a bind mount must be an absolute path");
  }
  const bool read_only = mount.read_only();
  mount.set_kind(Mount::KIND_BIND);
  ApplyMountOptions(assembly, given, options["o"], mount);
  if (read_only) mount.set_read_only(true);
}

Mount MountOfBlock(const Assembly& assembly, const Setting& given) {
  const std::string type = given.Text("type", "volume");
  for (const Setting& member : given.members) {
    absl::string_view kind = member.key;
    if (absl::ConsumeSuffix(&kind, "_options") && kind != type &&
        !member.IsEmpty()) {
      assembly.Refuse(member,
                      absl::StrCat(member.key, " needs the type ", kind));
    }
  }
  Mount mount;
  mount.set_kind(type == "bind"    ? Mount::KIND_BIND
                 : type == "tmpfs" ? Mount::KIND_TMPFS
                                   : Mount::KIND_VOLUME);
  const std::string source = given.Text("source");
  mount.set_source(type == "bind" ? SourcePath(source) : source);
  mount.set_target(given.Text("target"));
  mount.set_read_only(given.Flag("readonly"));
  SetPropagation(given.Block("bind_options").Text("propagation"), mount);
  const Setting& volume = given.Block("volume_options");
  mount.set_no_copy(volume.Flag("no_copy"));
  mount.set_subpath(volume.Text("subpath"));
  mount.set_seed(volume.Text("seed"));
  mount.set_owned_by_user(volume.Flag("owned_by_user"));
  mount.set_project(volume.Text("project"));
  mount.set_former_seed(volume.Text("former_seed"));
  mount.set_fills_read_only(volume.Flag("fill_readonly"));
  mount.set_time_zone(given.Block("bind_options").Flag("time_zone"));
  const Setting& tmpfs = given.Block("tmpfs_options");
  mount.set_tmpfs_bytes(static_cast<uint64_t>(tmpfs.Block("size").number));
  mount.set_tmpfs_mode(tmpfs.Count("mode"));
  mount.set_file_system_options(tmpfs.Text("options"));
  const Setting& options = volume.Block("driver_config").Block("options");
  if (!options.pairs.empty()) ApplyDriverOptions(assembly, options, mount);
  if (mount.kind() == Mount::KIND_BIND &&
      (!mount.subpath().empty() || !mount.seed().empty() ||
       mount.owned_by_user())) {
    assembly.Refuse(volume,
                    "subpath, seed and owned_by_user need a named volume");
  }
  return mount;
}

Mount MountOfTmpfs(const Assembly& assembly, const Setting& list,
                   const std::string& text) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 1));
  Mount mount;
  mount.set_kind(Mount::KIND_TMPFS);
  mount.set_target(parts.first);
  ApplyMountOptions(assembly, list, parts.second, mount);
  return mount;
}

}  // namespace

void AddMounts(const Assembly& assembly, const Setting& config,
               Repeated<Mount>* mounts) {
  const Setting& volumes = config.Block("volumes");
  const bool has_volume_driver = config.Find("volume_driver") != nullptr;
  for (const std::string& text : volumes.texts) {
    *mounts->Add() = MountOfVolume(assembly, volumes, text, has_volume_driver);
  }
  // JobToJson prints named volumes as `mount` blocks, which are read later.
  std::stable_partition(
      mounts->pointer_begin(), mounts->pointer_end(),
      [](const Mount* mount) { return mount->creates_source(); });
  for (const char* key : {"mount", "mounts"}) {
    for (const Setting* given : config.All(key)) {
      *mounts->Add() = MountOfBlock(assembly, *given);
    }
  }
  const Setting& tmpfs = config.Block("tmpfs");
  for (const std::string& text : tmpfs.texts) {
    *mounts->Add() = MountOfTmpfs(assembly, tmpfs, text);
  }
}

}  // namespace jaco::jobs::file
