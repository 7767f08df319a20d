// Encodes devices for Nomad's API.

#ifndef JACO_JOBS_HTTP_DEVICE_JSON_H_
#define JACO_JOBS_HTTP_DEVICE_JSON_H_

#include <boost/json/value.hpp>

#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs::http {

boost::json::object NodeDeviceValue(const DeviceGroup& group);
boost::json::object AllocatedDeviceValue(const DeviceGroup& group);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_DEVICE_JSON_H_
