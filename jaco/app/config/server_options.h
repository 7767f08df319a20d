#ifndef JACO_APP_CONFIG_SERVER_OPTIONS_H_
#define JACO_APP_CONFIG_SERVER_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/app/app.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/config_host.h"
#include "jaco/app/server.h"
#include "jaco/env/file_system.h"

namespace jaco::cmd {

// What `config` means for the server on this host, whose peers reach it at
// `peer_port`: names and addresses are looked up, the seal key is read. It
// founds nothing and joins nobody by itself.
// validation_failed, naming the setting; and as of files.
absl::StatusOr<server::ServerOptions> ServerOptionsOf(const Config& config,
                                                      uint16_t peer_port,
                                                      env::FileSystem& files,
                                                      const ConfigHost& host);

// How the server of `config` finds others to found a cluster with; without
// `peer`.
server::BootstrapOptions BootstrapOptionsOf(const Config& config);

// Wherever `config` has it; empty when there is none. validation_failed, naming
// the setting; and as of files.
absl::StatusOr<std::string> ReadBootstrapKey(const Config& config,
                                             env::FileSystem& files);

// Returns `server` together with the settings of the services around it.
app::Settings AppSettingsOf(const Config& config, server::ServerOptions server);

// Returns the names and addresses of the server, including wildcard addresses.
std::vector<std::string> HostsOfCertificate(const Config& config,
                                            const ConfigHost& host);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_SERVER_OPTIONS_H_
