// Evaluates the go-sockaddr templates that Nomad allows in addresses, such as
// {{ GetInterfaceIP "eth0" }}.

#ifndef JACO_APP_CONFIG_NOMAD_ADDRESS_TEMPLATE_H_
#define JACO_APP_CONFIG_NOMAD_ADDRESS_TEMPLATE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/app/config/config_host.h"

namespace jaco::cmd {

// Returns `text` with each action replaced by its result, or an empty string
// if an action matches no interface. Fails with validation_failed.
absl::StatusOr<std::string> RenderAddressTemplate(
    absl::string_view text, const std::vector<HostInterface>& interfaces);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_NOMAD_ADDRESS_TEMPLATE_H_
