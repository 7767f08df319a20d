#ifndef JACO_CMD_DAEMON_NODE_DEVICES_H_
#define JACO_CMD_DAEMON_NODE_DEVICES_H_

#include "jaco/app/config/node_facts.h"

namespace jaco::cmd {

// Sets the devices that this host can reserve for tasks, and the reasons why
// devices or their attributes are missing. This call blocks.
void FindNodeDevices(Machine* machine);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_NODE_DEVICES_H_
