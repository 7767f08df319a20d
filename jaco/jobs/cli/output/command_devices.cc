#include "jaco/jobs/cli/output/command_devices.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::jobs::cli {
namespace {

std::string DeviceNameOf(const cmd::Json& group) {
  const std::string model = group["Name"].Text();
  return absl::StrCat(group["Vendor"].Text(), "/", group["Type"].Text(),
                      model.empty() ? "" : "/", model);
}

// Returns the name, the ID and the task of each reserved instance.
cmd::Rows ReservedDevices(const cmd::Json& allocation) {
  cmd::Rows rows;
  for (const auto& [task, resources] :
       allocation["AllocatedResources"]["Tasks"].Members()) {
    for (const cmd::Json& group : resources["Devices"].Items()) {
      for (const cmd::Json& id : group["DeviceIDs"].Items()) {
        rows.push_back({DeviceNameOf(group), id.Text(), task});
      }
    }
  }
  return rows;
}

}  // namespace

std::string FormatHostDevices(const cmd::Json& host,
                              const cmd::Json& allocations) {
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> users;
  for (const cmd::Json& one : allocations.Items()) {
    if (HasEnded(one)) continue;
    for (const auto& row : ReservedDevices(one)) {
      users[{row[0], row[1]}].push_back(cmd::ShortId(one["ID"]));
    }
  }
  cmd::Rows rows = {{"NAME", "ID", "ALLOCATION", "ATTRIBUTES"}};
  for (const cmd::Json& group : host["NodeResources"]["Devices"].Items()) {
    std::vector<std::string> attributes;
    for (const auto& [key, value] : group["Attributes"].Members()) {
      attributes.push_back(absl::StrCat(key, "=", value["String"].Text()));
    }
    const std::string name = DeviceNameOf(group);
    for (const cmd::Json& instance : group["Instances"].Items()) {
      const std::string id = instance["ID"].Text();
      rows.push_back({name, id, absl::StrJoin(users[{name, id}], ", "),
                      absl::StrJoin(attributes, ", ")});
    }
  }
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

std::string FormatAllocatedDevices(const cmd::Json& allocation) {
  cmd::Rows rows = ReservedDevices(allocation);
  if (rows.empty()) return "";
  rows.insert(rows.begin(), cmd::Rows::value_type{"NAME", "ID", "TASK"});
  return cmd::Columns(rows);
}

}  // namespace jaco::jobs::cli
