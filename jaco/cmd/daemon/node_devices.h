#ifndef JACO_CMD_DAEMON_NODE_DEVICES_H_
#define JACO_CMD_DAEMON_NODE_DEVICES_H_

#include <string>
#include <vector>

#include "jaco/jobs/model/devices.h"

namespace jaco::cmd {

struct NodeDevices {
  jobs::DeviceGroups groups;
  std::vector<std::string> errors;  // Why devices or attributes are missing.
};

// Finds the devices that this host can reserve for tasks. This call blocks.
NodeDevices FindNodeDevices();

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_NODE_DEVICES_H_
