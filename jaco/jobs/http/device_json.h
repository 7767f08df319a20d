// Encodes devices for Nomad's API.

#ifndef JACO_JOBS_HTTP_DEVICE_JSON_H_
#define JACO_JOBS_HTTP_DEVICE_JSON_H_

#include <boost/json/value.hpp>

#include "jaco/jobs/model/rows.pb.h"

namespace jaco::net {

boost::json::object NodeDeviceValue(const jobs::DeviceGroup& group);
boost::json::object AllocatedDeviceValue(const jobs::DeviceGroup& group);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_DEVICE_JSON_H_
