#include "jaco/jobs/http/device_json.h"

#include <string>

#include "jaco/jobs/model/devices.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

json::object DeviceNameValue(const DeviceGroup& group) {
  return {{"Vendor", group.vendor()},
          {"Type", group.type()},
          {"Name", group.model()}};
}

}  // namespace

json::object NodeDeviceValue(const DeviceGroup& group) {
  json::object value = DeviceNameValue(group);
  json::array& instances = value["Instances"].emplace_array();
  for (const std::string& name : group.instances()) {
    instances.push_back(
        json::object{{"ID", net::Text(DeviceIdOf(name))}, {"Healthy", true}});
  }
  json::object& attributes = value["Attributes"].emplace_object();
  for (const Pair& pair : group.attributes()) {
    attributes[pair.key()].emplace_object()["String"] = pair.value();
  }
  return value;
}

json::object AllocatedDeviceValue(const DeviceGroup& group) {
  json::object value = DeviceNameValue(group);
  json::array& ids = value["DeviceIDs"].emplace_array();
  for (const std::string& name : group.instances()) {
    ids.emplace_back(net::Text(DeviceIdOf(name)));
  }
  return value;
}

}  // namespace jaco::jobs::http
