#include "jaco/compose/mesh/image_settings.h"

#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/time/time.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/bind_sources.h"
#include "jaco/compose/mesh/known_images.h"

namespace jaco::compose {
namespace {

bool HasVolumeWithPrefix(const Stack& stack, const std::string& prefix) {
  const std::set<std::string>& names = stack.files().deployed_volumes;
  const auto first = names.lower_bound(prefix);
  return first != names.end() && first->starts_with(prefix);
}

class ImageVolumes {
 public:
  explicit ImageVolumes(MeshService& service) : service_(service) {
    const auto& all = service.stack.files().deployed_containers;
    if (all.contains(service.value.name))
      deployed_ = &all.at(service.value.name);
    for (const jobs::Mount& mount : service.container().mounts())
      sources_[mount.target()] = mount.source();
    for (const jobs::VolumeMount& mount : service.task.volume_mounts())
      sources_[mount.destination()] = mount.volume();
    for (const std::string& volume : service.container().image_volumes()) {
      const std::string target = WithoutDots(volume);
      // An agent would substitute a variable in the target of a mount.
      if (!IsOneOf(target.substr(0, target.find('/', 1)),
                   "/ /dev /proc /sys") &&
          !absl::StrContains(target, "${"))
        declared_.insert(target);
    }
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
      if (!sources_.contains(target)) Add(target);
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
    const std::string source = SourceFor(target);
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
      return mount.first != target && IsWithin(target, mount.first);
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
             return IsWithin(one, target);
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

  void Add(const std::string& target) {
    jobs::Mount& mount = *service_.container().add_mounts();
    mount.set_kind(jobs::Mount::KIND_VOLUME);
    mount.set_source(SourceFor(target));
    mount.set_target(target);
    sources_[target] = mount.source();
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
