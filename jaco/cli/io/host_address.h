#ifndef JACO_CLI_IO_HOST_ADDRESS_H_
#define JACO_CLI_IO_HOST_ADDRESS_H_

#include <string>

#include "jaco/net/api/host_names.h"

namespace jaco::cmd {

// The name of this host; "localhost" when it has none.
std::string HostName();

// The IPv4 addresses of the interfaces that are up: (interface, address).
InterfaceAddresses ListInterfaceAddresses();

}  // namespace jaco::cmd

#endif  // JACO_CLI_IO_HOST_ADDRESS_H_
