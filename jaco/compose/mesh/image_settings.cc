#include "jaco/compose/mesh/image_settings.h"

#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/bind_sources.h"
#include "jaco/compose/mesh/known_images.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::compose {
namespace {

bool HasVolumeWithPrefix(const Stack& stack, const std::string& prefix) {
  const std::set<std::string>& names = stack.files().deployed_volumes;
  const auto first = names.lower_bound(prefix);
  return first != names.end() && first->starts_with(prefix);
}

std::set<std::string> DeclaredVolumesOf(const jobs::Container& image) {
  std::set<std::string> targets;
  for (const std::string& volume : image.image_volumes()) {
    const std::string target = WithoutDots(volume);
    // An agent would substitute a variable in the target of a mount.
    if (!IsOneOf(target.substr(0, target.find('/', 1)), "/ /dev /proc /sys") &&
        !absl::StrContains(target, "${"))
      targets.insert(target);
  }
  return targets;
}

class ImageVolumes {
 public:
  explicit ImageVolumes(MeshService& service)
      : service_(service), declared_(DeclaredVolumesOf(service.container())) {
    const auto& all = service.stack.files().deployed_containers;
    if (all.contains(service.value.name))
      deployed_ = &all.at(service.value.name);
    for (const jobs::Mount& mount : service.container().mounts())
      sources_[mount.target()] = mount.source();
    for (const jobs::VolumeMount& mount : service.task.volume_mounts())
      sources_[mount.destination()] = mount.volume();
  }

  void AddDeclared() {
    bool has_guess = false;
    for (const std::string& target : AllDataDirectories()) {
      if (declared_.contains(target) || !KeepsGuess(target)) continue;
      Add(target);
      has_guess = true;
    }
    for (const std::string& target : declared_) {
      if (HasMountAround(target) &&
          (!sources_.contains(target) || StaysInner(target, has_guess)))
        service_.container().add_inner_volumes(target);
      if (sources_.contains(target)) continue;
      RefuseIfUnmounted(target);
      Add(target);
    }
  }

  // Mounts the VOLUMEs of the service that an entry of volumes_from names.
  void AddBorrowed(const Value& entry) {
    const Stack& stack = service_.stack;
    absl::string_view name = absl::StripSuffix(entry.text, ":rw");
    const bool reads = absl::ConsumeSuffix(&name, ":ro");
    const Value* lender = Either(stack.Lookup("services", std::string(name)),
                                 stack.Referenced(name));
    if (lender == nullptr || !stack.files().images.contains(lender->name))
      return;
    for (const std::string& target :
         DeclaredVolumesOf(stack.files().images.at(lender->name))) {
      if (sources_.contains(target) ||
          service_.container().mounts_size() > jobs::kMountsMax)
        continue;
      if (!MayBorrow(*lender, target)) {
        service_.document.Warn(
            entry.line, "\"volumes_from\" does not share the image's volume ",
            Quoted(target), "; list it in the volumes of service ",
            Quoted(lender->name));
        continue;
      }
      jobs::Mount& mount = Add(target);
      mount.set_source(AnonymousVolumeOf(stack, *lender, target));
      mount.set_read_only(reads);
      sources_[target] = mount.source();
    }
  }

  void AddGuessed() {
    for (const std::string& target : UnmountedDataOf(service_)) {
      Add(target);
      service_.document.Warn(service_.value.line, "service ",
                             Quoted(service_.value.name), " gets a volume for ",
                             target,
                             ", which keeps it on one node; list that path in "
                             "volumes to confirm this");
    }
  }

 private:
  std::string SourceFor(const std::string& target) const {
    return AnonymousVolumeOf(service_.stack, service_.value, target);
  }

  bool Exists(const std::string& target) const {
    return Exists(service_.value, target);
  }
  bool Exists(const Value& owner, const std::string& target) const {
    const std::string source = AnonymousVolumeOf(service_.stack, owner, target);
    return HasVolumeWithPrefix(service_.stack,
                               source.substr(0, source.find('$')));
  }

  bool WasMounted(const std::string& target) const {
    return absl::c_any_of(deployed_->mounts(), [&](const jobs::Mount& mount) {
      return mount.source() == SourceFor(target);
    });
  }

  bool HasMountAround(const std::string& target) const {
    return absl::c_any_of(sources_, [&](const auto& mount) {
      return mount.first != target && jobs::IsWithin(target, mount.first);
    });
  }

  // Returns true if an earlier revision has guessed this volume from the name
  // of the image, so that it may have data.
  bool KeepsGuess(const std::string& target) const {
    if (sources_.contains(target) ||
        !(deployed_ == nullptr ? Exists(target) : WasMounted(target)))
      return false;
    return absl::c_linear_search(DataDirectoriesOf(service_.task.image()),
                                 target) ||
           absl::c_any_of(declared_, [&](const std::string& one) {
             return jobs::IsWithin(one, target);
           });
  }

  // Returns true if a listed volume may have its data in the mount around it,
  // from the time before it was listed.
  bool StaysInner(const std::string& target, bool has_guess) const {
    if (sources_.at(target) != SourceFor(target)) return false;
    if (deployed_ == nullptr) return has_guess || Exists(target);
    return !WasMounted(target) ||
           absl::c_linear_search(deployed_->inner_volumes(), target);
  }

  // Returns false if either service may have data for `target` anywhere but in
  // the lender's volume.
  bool MayBorrow(const Value& lender, const std::string& target) const {
    const Stack& stack = service_.stack;
    if (deployed_ != nullptr)
      return absl::c_any_of(deployed_->mounts(), [&](const jobs::Mount& mount) {
        return mount.source() == AnonymousVolumeOf(stack, lender, target);
      });
    const auto is_guess_around = [&](const std::string& outer) {
      return outer != target && jobs::IsWithin(target, outer) &&
             Exists(lender, outer);
    };
    return !Exists(target) && !HasMountAround(target) &&
           absl::c_none_of(AllDataDirectories(), is_guess_around) &&
           (Exists(lender, target) ||
            !stack.files().deployed_containers.contains(lender.name));
  }

  // Docker Compose keeps a mount that has left the files if it is at a VOLUME.
  void RefuseIfUnmounted(const std::string& target) const {
    if (deployed_ == nullptr) return;
    for (const jobs::Mount& old : deployed_->mounts()) {
      if (old.target() != target || old.read_only() || old.source().empty() ||
          old.source() == SourceFor(target))
        continue;
      service_.document.Refuse(
          service_.value.line, "service ", Quoted(service_.value.name),
          " would start without its data in ", Quoted(target),
          ", because these files no longer mount ", Quoted(old.source()),
          "; restore that mount, or list only the path in volumes to leave the "
          "data behind");
    }
  }

  jobs::Mount& Add(const std::string& target) {
    jobs::Mount& mount = *service_.container().add_mounts();
    mount.set_kind(jobs::Mount::KIND_VOLUME);
    mount.set_source(SourceFor(target));
    mount.set_target(target);
    sources_[target] = mount.source();
    return mount;
  }

  MeshService& service_;
  const jobs::Container* deployed_ = nullptr;
  std::map<std::string, std::string> sources_;  // By the targets of mounts.
  std::set<std::string> declared_;
};

}  // namespace

std::string AnonymousVolumeOf(const Stack& stack, const Value& service,
                              const std::string& target) {
  return VolumeNameFor(stack, service.name + target) + "-${NOMAD_ALLOC_INDEX}";
}

bool MayHaveAnonymousVolumes(const MeshService& service) {
  const std::string name =
      VolumeNameFor(service.stack, service.value.name + "/");
  return HasVolumeWithPrefix(service.stack, name.substr(0, name.rfind('-')));
}

void AddImageVolumes(MeshService& service) {
  ImageVolumes volumes(service);
  for (const Value& entry : ItemsAt(service.value, "volumes_from"))
    volumes.AddBorrowed(entry);
  service.stack.files().images.contains(service.value.name)
      ? volumes.AddDeclared()
      : volumes.AddGuessed();
}

std::optional<Value> HealthCheckOf(MeshService& service) {
  std::optional<Value> check;
  if (const Value* given = service.keys["healthcheck"]) check = *given;
  for (const jobs::Pair& one : service.container().image_healthcheck()) {
    if (!check)
      Become(check.emplace(MakeText(service.value.line, "")), Value::kObject);
    Value& value = SetDefault(*check, one.key(), one.value());
    absl::Duration time;
    if (absl::ParseDuration(value.text, &time) && time == absl::ZeroDuration())
      value = MakeText(value.line, one.value(), one.key());
  }
  return check;
}

}  // namespace jaco::compose
