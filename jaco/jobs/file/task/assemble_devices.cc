// Assembles a task's device requests, and the GPUs of NVIDIA's runtime.

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs::file {
namespace {

// Adds the GPUs that NVIDIA's runtime would share with the container. Most
// images for GPUs set the variable to "all".
void AddVisibleGpus(Task& task) {
  const std::string* given = FindValue(task.env(), "NVIDIA_VISIBLE_DEVICES");
  const std::string visible = given == nullptr ? "all" : *given;
  if (visible == "none" || visible == "void") return;
  for (const absl::string_view id :
       absl::StrSplit(visible, ',', absl::SkipWhitespace())) {
    Device& device = *task.mutable_container()->add_devices();
    device.set_host_path(
        absl::StrCat(absl::StrContains(id, '=') ? "" : "nvidia.com/gpu=",
                     absl::StripAsciiWhitespace(id)));
    device.set_container_path(device.host_path());
    device.set_permissions("rwm");
  }
}

}  // namespace

void AddDevices(const Assembly& assembly, const Setting& given, Task& task) {
  for (const Setting* block : given.Block("resources").All("device")) {
    DeviceRequest& request = *task.add_devices();
    request.set_name(block->Text("Name", block->text));
    request.set_count(Layers{block}.Count("count", 1));
    AddConstraints(assembly, *block, request.mutable_constraints());
    AddAffinities(assembly, *block, request.mutable_affinities());
  }
  if (task.devices().empty() &&
      given.Block("config").Text("runtime") == "nvidia") {
    AddVisibleGpus(task);
  }
}

}  // namespace jaco::jobs::file
