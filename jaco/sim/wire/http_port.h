// The HTTP API of one incarnation of a server.

#ifndef JACO_SIM_WIRE_HTTP_PORT_H_
#define JACO_SIM_WIRE_HTTP_PORT_H_

#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/sim_node.h"
#include "jaco/sim/wire/direct_api.h"

namespace jaco::sim {

class HttpPort {
 public:
  // The arguments must outlive the port.
  HttpPort(const NodeContext& context, SimComputer::Hardware& hardware,
           app::ServerApp& app)
      : direct_(context.queue, hardware.loop, app) {}

  DirectApi& direct() { return direct_; }

 private:
  DirectApi direct_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_WIRE_HTTP_PORT_H_
