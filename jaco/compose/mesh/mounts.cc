// Converts `volumes`, `volumes_from` and `tmpfs`.

#include "jaco/jobs/model/mounts.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/compose/labels/proxy_guards.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/bind_sources.h"
#include "jaco/compose/mesh/image_settings.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::compose {
namespace {

// An entry of `volumes`, which volumes_from may take from another service.
struct MountEntry {
  const Value* value = nullptr;
  const Value* service = nullptr;
  bool read_only = false;
};

// Adds the entries of `from` whose targets are still free.
void CollectMounts(const MeshService& service, const Value& from,
                   bool read_only, std::set<std::string>& seen,
                   std::map<std::string, MountEntry>& entries) {
  if (!seen.insert(from.name).second) return;
  for (const Value& one : ItemsAt(from, "volumes")) {
    if (entries.size() > jobs::kMountsMax)
      return;  // Validation refuses the task.
    entries.emplace(
        WithoutDots(TextAt(one, "target")),
        MountEntry{&one, &from,
                   read_only || TextAt(one, "read_only") == "true"});
  }
  for (const Value& one : ItemsAt(from, "volumes_from")) {
    absl::string_view name = absl::StripSuffix(one.text, ":rw");
    const bool reads = absl::ConsumeSuffix(&name, ":ro");
    if (const Value* next =
            Either(service.stack.Lookup("services", std::string(name)),
                   service.stack.Referenced(name))) {
      if (!service.stack.keeps_data() && ItemsAt(*next, "volumes").empty() &&
          ItemsAt(*next, "volumes_from").empty())
        service.document.Warn(one.line,
                              "\"volumes_from\" has no effect: an image's own "
                              "volumes are not shared; list them in volumes");
      CollectMounts(service, *next, read_only || reads, seen, entries);
    } else {
      service.Refuse(one, "volumes_from " + Quoted(name),
                     "share an external volume");
    }
  }
}

bool IsEngineSocket(absl::string_view path) {
  return IsOneOf(path.substr(path.rfind('/') + 1),
                 "docker.sock docker.sock.raw podman.sock containerd.sock");
}

void ApplyTmpfsOptions(const MeshService& service, const Value& given,
                       absl::string_view options, jobs::Mount& mount) {
  mount.set_kind(jobs::Mount::KIND_TMPFS);
  std::vector<absl::string_view> passed;
  for (const absl::string_view option :
       absl::StrSplit(options, ',', absl::SkipEmpty())) {
    const size_t sign = option.find('=');
    const Value setting =
        MakeText(given.line, option.substr(sign + 1), option.substr(0, sign));
    if (setting.name == "size") {
      mount.set_tmpfs_bytes(SizeOf(service.document, &setting));
    } else if (setting.name == "mode") {
      mount.set_tmpfs_mode(FileModeOf(service.document, &setting, 0));
    } else if (IsOneOf(setting.name, "exec uid gid")) {
      passed.push_back(option);
    } else if (option == "ro") {
      mount.set_read_only(true);
    } else if (!IsOneOf(option,
                        "rw defaults nodev noexec nosuid noatime relatime")) {
      service.Refuse(given, "the tmpfs option " + Quoted(option),
                     "use size, mode, uid, gid, exec or ro");
    }
  }
  mount.set_file_system_options(absl::StrJoin(passed, ","));
}

class MountTranslation {
 public:
  // The arguments must outlive the object.
  MountTranslation(MeshService& service, const BindSources& sources)
      : service_(service), document_(service.document), sources_(sources) {}

  void Add(const std::string& target, const MountEntry& entry) {
    const Value& given = *entry.value;
    jobs::Mount mount;
    mount.set_target(target);
    mount.set_read_only(entry.read_only);
    const std::string type = TextAt(given, "type");
    const Value* volume =
        service_.stack.Lookup("volumes", TextAt(given, "source"));
    if (const std::string path = BindPathOf(service_.stack, given);
        !path.empty()) {
      if (sources_.contains(path)) FillBind(given, path, mount);
    } else if (type == "tmpfs") {
      Keys options(document_, Find(given, "tmpfs"), "tmpfs");
      mount.set_kind(jobs::Mount::KIND_TMPFS);
      mount.set_tmpfs_bytes(SizeOf(document_, options["size"]));
      mount.set_tmpfs_mode(FileModeOf(document_, options["mode"], 0));
    } else if (type != "volume") {
      service_.Refuse(given, "the mount type " + Quoted(type),
                      "use bind, volume or tmpfs");
    } else if (volume == nullptr) {
      FillNamed(given,
                AnonymousVolumeOf(service_.stack, *entry.service, target),
                mount);
    } else if (TextAt(*volume, "external") == "true") {
      return RequestExternal(given, TextAt(*volume, "name"), mount);
    } else {
      FillDeclared(given, *volume, mount);
    }
    *service_.container().add_mounts() = std::move(mount);
  }

  // Makes the mount of a directory show the other volumes that lie inside it.
  void AddInnerVolumes(const std::string& target,
                       const std::map<std::string, MountEntry>& entries) {
    const MountEntry& entry = entries.at(target);
    const auto outer = sources_.find(BindPathOf(service_.stack, *entry.value));
    if (outer == sources_.end() || outer->second.kind == BindSource::kHostPath)
      return;
    const std::string prefix = outer->first + "/";
    for (auto it = sources_.lower_bound(prefix);
         it != sources_.end() && it->first.starts_with(prefix); ++it) {
      const auto& [path, inner] = *it;
      if (service_.container().mounts_size() > jobs::kMountsMax ||
          !document_.reading().Spend(path.size()))
        return;
      if (inner.kind != BindSource::kVolume || !inner.subpath.empty() ||
          HasLinkBelow(outer->first, path))
        continue;
      AddHole(outer->first, outer->second, path);
      const std::string place = target + path.substr(outer->first.size());
      if (absl::c_any_of(entries, [&](const auto& other) {
            return other.first.size() > target.size() &&
                   jobs::IsWithin(place, other.first);
          }))
        continue;
      jobs::Mount& mount = *service_.container().add_mounts();
      mount.set_target(place);
      mount.set_read_only(entry.read_only);
      FillBind(*entry.value, path, mount);
      mount.set_owned_by_user(false);
      service_.composed.binds[inner.volume].implied.emplace(
          service_.task.name(), place);
    }
  }

  // Keeps the services with host paths on one node, by giving them a volume in
  // common. A replacement on another node would not find their data.
  void PinToNode() {
    if (pinning_ == nullptr) return;
    const Value& owner = service_.stack.OwnerOf(service_.value);
    Keys deploy(document_, Find(owner, "deploy"), "deploy");
    if (!service_.stack.overlay().Of(owner.name).placement.empty() ||
        document_.Text(deploy["mode"]) == "global" || SelectsNodes())
      return;
    jobs::Mount& mount = *service_.container().add_mounts();
    mount.set_kind(jobs::Mount::KIND_VOLUME);
    mount.set_source(service_.stack.name() + ".host-paths");
    mount.set_target("/.jaco-node");
    mount.set_read_only(true);
    document_.Warn(
        pinning_->line, "service ", Quoted(service_.value.name),
        " mounts a path of its node, and stays on the node where it first "
        "runs; to choose the node, use placement: hosts in the overlay");
  }

 private:
  bool SelectsNodes() const {
    return absl::c_any_of(
        service_.group.constraints(), [](const jobs::Constraint& one) {
          return one.operand() == "=" && !one.left().starts_with("${attr.");
        });
  }

  bool HasLinkBelow(const std::string& directory, std::string path) const {
    for (; path.size() > directory.size(); path.resize(path.rfind('/'))) {
      if (document_.reading().workstation().is_link(path)) return true;
    }
    return false;
  }

  void AddHole(const std::string& directory, const BindSource& outer,
               const std::string& path) {
    if (document_.reading().workstation().kind_of(path) == PathKind::kFile)
      return;
    if (outer.kind == BindSource::kVolume)
      service_.composed.binds[outer.volume].holes.insert(
          path.substr(outer.root.size() + 1));
    for (ComposePack& pack : service_.composed.packs) {
      if (pack.path == directory)
        pack.holes.insert(path.substr(directory.size() + 1));
    }
  }

  void AddProjectVolume(const BindSource& source, jobs::Mount& mount) {
    mount.set_project(service_.stack.name());
    ComposeBind& bind = service_.composed.binds[source.volume];
    bind.path = source.root;
    bind.shown = source.shown_root;
    if (!source.choice.empty()) bind.choices[source.subpath] = source.choice;
  }

  void FillBind(const Value& given, const std::string& path,
                jobs::Mount& mount) {
    const BindSource& source = sources_.at(path);
    if (source.choice.empty() &&
        (IsEngineSocket(path) || IsEngineSocket(mount.target()))) {
      service_.Refuse(
          given, "the Docker socket",
          "jaco runs containers without Docker; use the overlay's routes for a "
          "proxy, `jaco logs` for logs, or jaco's HTTP API" +
              AdviceOnProxyGuards(service_.stack, service_.value));
    }
    switch (source.kind) {
      case BindSource::kHostPath:
        return FillHostPath(given, path, mount);
      case BindSource::kFiles:
        return mount.set_source(AddPack(service_, path));
      case BindSource::kEmpty:
        mount.set_source(
            absl::StrCat("local/empty-", service_.container().mounts_size()));
        return mount.set_creates_source(true);
      case BindSource::kVolume:
        mount.set_kind(jobs::Mount::KIND_VOLUME);
        mount.set_source(source.volume);
        mount.set_subpath(source.subpath);
        mount.set_owned_by_user(!mount.read_only());
        mount.set_no_copy(source.seed.empty() &&
                          TextAt(given, "type") == "bind");
        if (service_.stack.keeps_data()) AddProjectVolume(source, mount);
        if (!source.seed.empty())
          mount.set_seed(AddPack(service_, source.seed));
    }
  }

  void FillHostPath(const Value& given, const std::string& path,
                    jobs::Mount& mount) {
    Keys options(document_, Find(given, "bind"), "bind");
    mount.set_source(path);
    if (service_.stack.keeps_data() && jobs::IsTimeZoneFile(path) &&
        sources_.at(path).choice.empty()) {
      mount.set_read_only(true);
      return mount.set_time_zone(true);
    }
    // A job writes such a mount as SOURCE:TARGET.
    mount.set_creates_source(
        document_.Flag(options["create_host_path"], false) &&
        !absl::StrContains(path + mount.target(), ':'));
    document_.Choice(options["recursive"], {"enabled", "readonly"});
    const std::string propagation = document_.Text(options["propagation"]);
    const jobs::Container& container = service_.container();
    if (absl::EndsWith(propagation, "shared") &&
        (container.privileged() ||
         absl::c_linear_search(container.cap_add(), "SYS_ADMIN") ||
         absl::c_linear_search(container.cap_add(), "ALL"))) {
      service_.Refuse(given, "shared propagation",
                      "a container's mounts never reach the node; mount on the "
                      "node, and use rslave");
    }
    mount.set_propagation(absl::StrReplaceAll(
        propagation, {{"shared", "slave"}, {"rprivate", ""}}));
    if (IsOneOf(path, "/var/lib/docker /var/lib/docker/containers"))
      document_.Warn(
          given.line, Quoted(path),
          " has no effect: jaco's containers are not in Docker's directory");
    if (pinning_ == nullptr && !jobs::IsSystemPath(path)) pinning_ = &given;
  }

  void FillNamed(const Value& given, const std::string& name,
                 jobs::Mount& mount) const {
    Keys options(document_, Find(given, "volume"), "volume");
    mount.set_kind(jobs::Mount::KIND_VOLUME);
    mount.set_source(name);
    mount.set_no_copy(document_.Flag(options["nocopy"], false));
    // The token may be allowed only to read the volume of another stack.
    mount.set_fills_read_only(service_.stack.keeps_data() &&
                              mount.read_only() && !mount.no_copy() &&
                              name.starts_with(service_.stack.name() + "_"));
    mount.set_subpath(std::string(
        absl::StripSuffix(document_.Text(options["subpath"]), "/")));
  }

  void RefuseSubpath(const Value& given) const {
    Keys options(document_, Find(given, "volume"), "volume");
    if (const Value* subpath = MeshService::NonZero(options["subpath"]))
      service_.Refuse(*subpath, "\"subpath\" of this volume",
                      "it needs a volume without external or driver_opts");
  }

  void FillDeclared(const Value& given, const Value& volume,
                    jobs::Mount& mount) const {
    if (const Value* driver = MeshService::NonZero(Find(volume, "driver"));
        driver != nullptr && driver->text != "local")
      return service_.Refuse(*driver,
                             "the volume driver " + Quoted(driver->text),
                             "use local volumes, or NFS or SMB in driver_opts");
    const Value* settings = MeshService::NonZero(Find(volume, "driver_opts"));
    if (settings == nullptr)
      return FillNamed(given, TextAt(volume, "name"), mount);
    RefuseSubpath(given);
    Keys options(document_, settings, "driver_opts");
    const std::string type = document_.Text(options["type"]);
    const std::string device = document_.Text(options["device"]);
    const std::string flags = document_.Text(options["o"]);
    options.RefuseRest();
    if (type == "tmpfs") {
      document_.Warn(settings->line,
                     "\"driver_opts\" has no effect: volumes are on disk; use "
                     "tmpfs in the service for memory");
      return FillNamed(given, TextAt(volume, "name"), mount);
    }
    if (!IsOneOf(type, "nfs nfs4 cifs smb3"))
      service_.Refuse(*settings, "the volume type " + Quoted(type),
                      "mount it on the node, and bind that path");
    mount.set_kind(jobs::Mount::KIND_FILE_SYSTEM);
    mount.set_source(device);
    mount.set_file_system(type);
    mount.set_file_system_options(flags);
  }

  // A request waits for its volume, whereas a mount would create an empty one.
  void RequestExternal(const Value& given, const std::string& name,
                       const jobs::Mount& mount) {
    RefuseSubpath(given);
    jobs::VolumeMount& added = *service_.task.add_volume_mounts();
    added.set_volume(name);
    added.set_destination(mount.target());
    added.set_read_only(mount.read_only());
    Keys options(document_, Find(given, "volume"), "volume");
    added.set_fills_from_image(!document_.Flag(options["nocopy"], false));
    auto& requests = *service_.group.mutable_volumes();
    for (jobs::VolumeRequest& request : requests) {
      if (request.name() == name)
        return request.set_read_only(request.read_only() && mount.read_only());
    }
    jobs::VolumeRequest& request = *requests.Add();
    request.set_name(name);
    request.set_source(name);
    request.set_read_only(mount.read_only());
    std::sort(requests.pointer_begin(), requests.pointer_end(),
              [](const jobs::VolumeRequest* a, const jobs::VolumeRequest* b) {
                return a->name() < b->name();
              });
  }

  MeshService& service_;
  const Document& document_;
  const BindSources& sources_;
  const Value* pinning_ = nullptr;  // The first host path that may hold data.
};

}  // namespace

void FillMounts(MeshService& service, const BindSources& sources) {
  service.keys["volumes"];
  service.keys["volumes_from"];
  std::set<std::string> seen;
  std::map<std::string, MountEntry> entries;
  CollectMounts(service, service.value, false, seen, entries);
  MountTranslation translation(service, sources);
  for (const auto& [target, entry] : entries) translation.Add(target, entry);
  for (const auto& [target, entry] : entries) {
    if (service.stack.keeps_data())
      translation.AddInnerVolumes(target, entries);
  }
  translation.PinToNode();
  auto& mounts = *service.container().mutable_mounts();
  for (const Value& given : service.document.Items(service.keys["tmpfs"])) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(given.text, absl::MaxSplits(':', 1));
    jobs::Mount& mount = *mounts.Add();
    mount.set_target(WithoutDots(parts.first));
    ApplyTmpfsOptions(service, given, parts.second, mount);
  }
  AddImageVolumes(service);
  // This is the order in which the servers read the mounts of a job.
  std::stable_partition(
      mounts.pointer_begin(), mounts.pointer_end(),
      [](const jobs::Mount* mount) { return mount->creates_source(); });
}

}  // namespace jaco::compose
