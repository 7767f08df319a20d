// Assembles the `config` block of a task.

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/keys/container_keys.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::jobs::file {
namespace {

Repeated<std::string> CapabilityNames(const Setting& list) {
  std::set<std::string> names;
  for (const std::string& written : list.texts) {
    const std::string upper = absl::AsciiStrToUpper(written);
    absl::string_view name = upper;
    while (absl::ConsumePrefix(&name, "CAP_")) {
    }
    names.emplace(name);
  }
  return {names.begin(), names.end()};
}

// Reads Docker's block or Podman's HOST[:CONTAINER][:PERMISSIONS].
Device DeviceOf(const Setting& given) {
  std::vector<std::string> parts =
      absl::StrSplit(given.text, absl::MaxSplits(':', 2));
  // A CDI name, such as nvidia.com/gpu=0:1, may contain colons.
  if (!given.text.starts_with("/") && absl::StrContains(given.text, '=')) {
    parts = {given.text};
  }
  parts.resize(3);
  if (parts[2].empty() && !parts[1].starts_with("/")) parts[2].swap(parts[1]);
  Device device;
  device.set_host_path(given.Text("host_path", parts[0]));
  device.set_container_path(given.Text(
      "container_path", parts[1].empty() ? device.host_path() : parts[1]));
  device.set_permissions(
      given.Text("cgroup_permissions", parts[2].empty() ? "rwm" : parts[2]));
  return device;
}

void FillOption(const Key& key, const Setting& given, Container& container) {
  const auto* const field = FieldOfOption(key);
  const auto& fields = *Container::GetReflection();
  for (const std::string& text : given.texts) {
    fields.AddString(&container, field, text);
  }
  for (const auto& [name, value] : given.pairs) {
    auto& pair = static_cast<Pair&>(*fields.AddMessage(&container, field));
    pair.set_key(name);
    pair.set_value(value);
  }
  if (field->is_repeated()) return;
  switch (field->cpp_type()) {
    case OptionField::CPPTYPE_BOOL:
      return fields.SetBool(&container, field,
                            given.number != 0 || given.text == "host");
    case OptionField::CPPTYPE_UINT32:
      return fields.SetUInt32(&container, field,
                              static_cast<uint32_t>(given.number));
    case OptionField::CPPTYPE_UINT64:
      return fields.SetUInt64(&container, field,
                              static_cast<uint64_t>(given.number));
    case OptionField::CPPTYPE_INT64:
      return fields.SetInt64(&container, field, given.number);
    default:
      return fields.SetString(&container, field, given.text);
  }
}

void FillContainerHook(const Setting& given, ContainerHook& hook) {
  CopyTexts(given.Block("command"), hook.mutable_command());
  hook.set_user(given.Text("user"));
  hook.set_work_dir(given.Text("work_dir"));
  CopyPairs(given.Block("env"), hook.mutable_env());
  hook.set_privileged(given.Flag("privileged"));
}

void FillContainerHooks(const Setting& config, Container& container) {
  for (const Setting* hook : config.All("post_start")) {
    FillContainerHook(*hook, *container.add_post_start());
  }
  for (const Setting* hook : config.All("pre_stop")) {
    FillContainerHook(*hook, *container.add_pre_stop());
  }
}

void FillPrivileges(const Setting& config, Container& container) {
  *container.mutable_cap_add() = CapabilityNames(config.Block("cap_add"));
  *container.mutable_cap_drop() = CapabilityNames(config.Block("cap_drop"));
  for (const Setting* device : config.All("devices")) {
    *container.add_devices() = DeviceOf(*device);
  }
}

void FillNetworkMode(const Assembly& assembly, const Setting& given,
                     Container& container) {
  const std::string& mode = given.text;
  if (mode.empty() || IsListed(mode, "bridge, host, none")) {
    return container.set_network_mode(mode);
  }
  if (mode.find(':') != mode.npos || IsListed(mode, "slirp4netns, pasta")) {
    assembly.Refuse(given, "network_mode " + hcl::Quoted(mode) +
                               " is not supported yet; it can be bridge, host, "
                               "none or a network's name");
  }
  container.set_network_mode("bridge");
  if (mode != "default") container.set_network_name(mode);
}

void FillContainerDns(const Setting& config, Container& container) {
  Dns& dns = *container.mutable_dns();
  CopyTexts(config.Block("dns_servers"), dns.mutable_servers());
  CopyTexts(config.Block("dns_search_domains"), dns.mutable_searches());
  CopyTexts(config.Block("dns_options"), dns.mutable_options());
  if (dns.ByteSizeLong() == 0) container.clear_dns();
}

// Shared propagation differs from slave propagation only for a container that
// can mount something. Validation refuses it for such a container.
void SimplifyPropagation(Container& container) {
  if (container.privileged()) return;
  for (const std::string& name : container.cap_add()) {
    if (name == "ALL" || name == "SYS_ADMIN") return;
  }
  for (Mount& mount : *container.mutable_mounts()) {
    if (mount.propagation() == "shared") mount.set_propagation("slave");
    if (mount.propagation() == "rshared") mount.set_propagation("rslave");
  }
}

// Collects the ports that a container publishes: those of the task's own
// network block, of `ports` and of `port_map`.
class PortPublisher {
 public:
  PortPublisher(const Assembly& assembly, const Task& task, Group& group)
      : assembly_(assembly), task_(task), group_(group) {}

  Repeated<std::string> Labels(const Setting& config) {
    for (const Pair& own : task_.own_ports()) labels_.insert(own.value());
    const Setting& ports = config.Block("ports");
    for (const std::string& label : ports.texts) Publish(ports, label);
    const Setting& map = config.Block("port_map");
    for (const auto& [label, number] : map.pairs) {
      if (Port* port = Publish(map, label)) Map(map, number, *port);
    }
    return {labels_.begin(), labels_.end()};
  }

 private:
  Port* Publish(const Setting& setting, const std::string& written) {
    const std::string label = GroupPortLabel(&task_, written);
    for (Port& port : *group_.mutable_ports()) {
      if (port.label() != label) continue;
      labels_.insert(label);
      return &port;
    }
    const std::string problem =
        absl::StrCat(setting.key, " names ", hcl::Quoted(written),
                     ", which no network declares");
    if (written.find("${") != written.npos) assembly_.Refuse(setting, problem);
    assembly_.Warn(setting, problem + ", so it is not published");
    return nullptr;
  }

  void Map(const Setting& map, const std::string& number, Port& port) const {
    int32_t to = 0;
    if (!absl::SimpleAtoi(hcl::PlainNumber(number).value_or(""), &to) ||
        to <= 0) {
      assembly_.Refuse(map, "port_map takes ports, not " + hcl::Quoted(number));
    } else if (port.to() != 0 && std::cmp_not_equal(port.to(), to)) {
      assembly_.Refuse(map, absl::StrCat("the port ", hcl::Quoted(port.label()),
                                         " is already mapped to ", port.to()));
    }
    port.set_to(static_cast<uint32_t>(to));
  }

  const Assembly& assembly_;
  const Task& task_;
  Group& group_;
  std::set<std::string> labels_;
};

}  // namespace

void FillConfig(const Assembly& assembly, const Setting& config, Task& task,
                Group& group) {
  task.set_command(config.Text("command"));
  CopyTexts(config.Block("args"), task.mutable_args());
  task.set_work_dir(config.Text("work_dir", config.Text("working_dir")));
  task.set_image(config.Text("image"));
  if (!task.image().empty() && task.driver() == "raw_exec") {
    assembly.Refuse(config.Block("image"),
                    "an image needs the driver exec, docker or podman");
  }
  if (const Setting* logging = config.Find("logging")) {
    assembly.Warn(*logging,
                  "\"logging\" has no effect; the output goes to the "
                  "task's log files");
  }
  Container container;
  for (const Key& key : kContainerKeys) {
    const Setting* given = key.field == 0 ? nullptr : config.Find(key.name);
    if (given != nullptr) FillOption(key, *given, container);
  }
  container.set_registry_user(config.Block("auth").Text("username"));
  container.set_registry_password(config.Block("auth").Text("password"));
  FillContainerHooks(config, container);
  FillNetworkMode(assembly, config.Block("network_mode"), container);
  FillPrivileges(config, container);
  FillContainerDns(config, container);
  AddMounts(assembly, config, container.mutable_mounts());
  SimplifyPropagation(container);
  if (IsContainer(task)) {
    *container.mutable_ports() =
        PortPublisher(assembly, task, group).Labels(config);
  }
  if (container.ByteSizeLong() > 0) {
    *task.mutable_container() = std::move(container);
  }
}

}  // namespace jaco::jobs::file
