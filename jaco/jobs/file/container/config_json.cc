// Converts the `config` block of a task to JSON, with the docker driver's keys.

#include <google/protobuf/reflection.h>

#include <boost/json/value.hpp>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/jobs/file/json_parts.h"
#include "jaco/jobs/model/keys/container_keys.h"

namespace jaco::jobs::file {
namespace {

namespace json = boost::json;

// In a driver's config, Nomad represents a block as a list of one object.
json::value ConfigBlock(json::value object) {
  if (object.is_null() || object.get_object().empty()) return nullptr;
  json::array list;
  list.push_back(std::move(object));
  return list;
}

std::string VolumeText(const Mount& mount) {
  std::string text = absl::StrCat(mount.source(), ":", mount.target(),
                                  mount.read_only() ? ":ro" : "");
  if (!mount.propagation().empty()) {
    absl::StrAppend(&text, mount.read_only() ? "," : ":", mount.propagation());
  }
  return text;
}

json::object JsonOfVolumeDriver(const Mount& mount) {
  Members options;
  options.Add("type", mount.file_system())
      .Add("device", mount.source())
      .IfSet("o", mount.file_system_options());
  return Members()
      .Add("name", "local")
      .Add("options", ConfigBlock(options.Done()))
      .Done();
}

json::object JsonOfMount(const Mount& mount) {
  Members bind;
  bind.IfSet("propagation", mount.propagation())
      .IfSet("time_zone", mount.time_zone());
  Members volume;
  volume.IfSet("no_copy", mount.no_copy())
      .IfSet("subpath", mount.subpath())
      .IfSet("seed", mount.seed())
      .IfSet("project", mount.project())
      .IfSet("former_seed", mount.former_seed())
      .IfSet("fill_readonly", mount.fills_read_only())
      .IfSet("owned_by_user", mount.owned_by_user());
  if (mount.kind() == Mount::KIND_FILE_SYSTEM) {
    volume.Add("driver_config", ConfigBlock(JsonOfVolumeDriver(mount)));
  }
  Members tmpfs;
  tmpfs.IfSet("size", mount.tmpfs_bytes()).IfSet("mode", mount.tmpfs_mode());
  if (mount.kind() == Mount::KIND_TMPFS) {
    tmpfs.IfSet("options", mount.file_system_options());
  }
  return Members()
      .Add("type", mount.kind() == Mount::KIND_BIND    ? "bind"
                   : mount.kind() == Mount::KIND_TMPFS ? "tmpfs"
                                                       : "volume")
      .IfSet("source", mount.source())
      .Add("target", mount.target())
      .IfSet("readonly", mount.read_only())
      .IfSet("bind_options", ConfigBlock(bind.Done()))
      .IfSet("volume_options", ConfigBlock(volume.Done()))
      .IfSet("tmpfs_options", ConfigBlock(tmpfs.Done()))
      .Done();
}

json::object JsonOfDevice(const Device& device) {
  return Members()
      .Add("host_path", device.host_path())
      .Add("container_path", device.container_path())
      .Add("cgroup_permissions", device.permissions())
      .Done();
}

json::object JsonOfContainerHook(const ContainerHook& hook) {
  return Members()
      .IfSet("command", JsonOfTexts(hook.command()))
      .IfSet("user", hook.user())
      .IfSet("work_dir", hook.work_dir())
      .IfSet("env", ConfigBlock(JsonOfPairs(hook.env())))
      .IfSet("privileged", hook.privileged())
      .Done();
}

// Returns the value of an option that is set.
json::value JsonOfOption(const Key& key, const Container& container) {
  const auto* const field = FieldOfOption(key);
  const auto& fields = *Container::GetReflection();
  if (key.type == Key::kMap) {
    const auto pairs = fields.GetRepeatedFieldRef<Pair>(container, field);
    json::object map;
    for (const Pair& pair : pairs) map.emplace(pair.key(), pair.value());
    return ConfigBlock(std::move(map));
  }
  if (field->is_repeated()) {
    return JsonOfTexts(
        fields.GetRepeatedFieldRef<std::string>(container, field));
  }
  switch (field->cpp_type()) {
    case OptionField::CPPTYPE_BOOL:
      return key.type == Key::kBool ? json::value(true) : json::value("host");
    case OptionField::CPPTYPE_UINT32:
      return fields.GetUInt32(container, field);
    case OptionField::CPPTYPE_UINT64:
      return fields.GetUInt64(container, field);
    case OptionField::CPPTYPE_INT64:
      return json::string(absl::FormatDuration(
          absl::Nanoseconds(fields.GetInt64(container, field))));
    default:
      return json::string(fields.GetString(container, field));
  }
}

// Writes the keys that are neither options nor mounts.
void WriteConvertedKeys(const Container& container, Members& config) {
  const auto lower = [](const std::string& name) {
    return absl::AsciiStrToLower(name);
  };
  const std::string& network = container.network_name();
  Members auth;
  auth.IfSet("username", container.registry_user())
      .IfSet("password", container.registry_password());
  config.IfSet("auth", ConfigBlock(auth.Done()))
      .IfSet("post_start",
             JsonOfEach(container.post_start(), JsonOfContainerHook))
      .IfSet("pre_stop", JsonOfEach(container.pre_stop(), JsonOfContainerHook))
      .IfSet("cap_add", JsonOfEach(container.cap_add(), lower))
      .IfSet("cap_drop", JsonOfEach(container.cap_drop(), lower))
      .IfSet("devices", JsonOfEach(container.devices(), JsonOfDevice))
      .IfSet("network_mode",
             network.empty() ? container.network_mode() : network)
      .IfSet("ports", JsonOfTexts(container.ports()))
      .IfSet("dns_servers", JsonOfTexts(container.dns().servers()))
      .IfSet("dns_search_domains", JsonOfTexts(container.dns().searches()))
      .IfSet("dns_options", JsonOfTexts(container.dns().options()));
}

json::object InConfigOrder(json::object config) {
  json::object ordered;
  for (const absl::string_view name : absl::StrSplit(kConfigJsonOrder, ' ')) {
    const auto found = config.find({name.data(), name.size()});
    if (found != config.end()) ordered.emplace(found->key(), nullptr);
  }
  for (auto& member : config) ordered[member.key()] = std::move(member.value());
  return ordered;
}

void WriteMounts(const Container& container, Members& config) {
  json::array volumes;
  json::array mounts;
  for (const Mount& mount : container.mounts()) {
    if (mount.creates_source()) {
      volumes.emplace_back(VolumeText(mount));
    } else {
      mounts.push_back(JsonOfMount(mount));
    }
  }
  if (!volumes.empty()) config.Add("volumes", std::move(volumes));
  if (!mounts.empty()) config.Add("mount", std::move(mounts));
}

}  // namespace

json::object JsonOfConfig(const Task& task) {
  Members config;
  config.IfSet("image", task.image())
      .IfSet("command", task.command())
      .IfSet("args", JsonOfTexts(task.args()))
      .IfSet("work_dir", task.work_dir());
  if (!task.has_container()) return config.Done();
  WriteConvertedKeys(task.container(), config);
  WriteMounts(task.container(), config);
  json::object members = config.Done();
  for (const Key& key : kContainerKeys) {
    if (!HasOption(task.container(), key)) continue;
    members[std::string(key.name)] = JsonOfOption(key, task.container());
  }
  return InConfigOrder(std::move(members));
}

}  // namespace jaco::jobs::file
