// A connection to Nomad's HTTP API that can only send GET requests.

#ifndef JACO_OPS_CLI_NOMAD_CONNECTION_H_
#define JACO_OPS_CLI_NOMAD_CONNECTION_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/cli_world.h"
#include "jaco/net/http/http_client.h"
#include "jaco/ops/cli/nomad/plan.h"

namespace jaco::cmd::nomad {

// The command's options. An empty one is taken from the environment variable
// that Nomad's CLI reads.
struct ConnectionOptions {
  std::string address;
  std::string token_file;
  std::string region;
  std::string ca_cert;
  std::string cert;
  std::string key;
  std::string server_name;
};

// Parses a URL such as "https://nomad.example.com:4646" into the host, port and
// `tls` of the result. Fails with validation_failed. The message does not
// repeat a URL with a password.
absl::StatusOr<net::HttpRemote> ParseAddress(absl::string_view url);

// Converts a response of Nomad, whose errors are plain text.
Reply ReplyOf(int status, absl::string_view body);

struct Connection {
  std::string name;    // For messages.
  std::string region;  // Empty means that of the server.
  GetFromNomad get;
};

// Reads the token and the TLS files, but does not connect yet. Never uses the
// token or the CA of jaco's own connection. Fails with validation_failed or a
// file system error.
absl::StatusOr<Connection> PrepareConnection(ConnectionOptions options,
                                             const CliWorld& world);

}  // namespace jaco::cmd::nomad

#endif  // JACO_OPS_CLI_NOMAD_CONNECTION_H_
