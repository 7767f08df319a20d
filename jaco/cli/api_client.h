// The way from `jaco` to a jacod: the local socket, or TLS with a token.

#ifndef JACO_CLI_API_CLIENT_H_
#define JACO_CLI_API_CLIENT_H_

#include <cstddef>
#include <istream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/net/http/http_client.h"
#include "jaco/net/http/upgraded_connection.h"

namespace jaco::cmd {

// What the command line and the environment say of it.
struct ApiClientOptions {
  std::string socket;                           // unless there is a flag
  std::string socket_flag;                      // --socket; goes before
  std::string server;                           // --server; empty: the socket
  std::optional<std::string> server_variable;   // $JACO_SERVER; after flags
  std::string token_file;                       // --token-file; "-" is stdin
  std::istream* standard_input = nullptr;       // null: there is none
  std::string ca_cert;                          // --ca-cert
  std::optional<std::string> token_variable;    // $JACO_TOKEN
  std::optional<std::string> ca_cert_variable;  // $JACO_CA_CERT
  std::string default_ca_cert;                  // of a member on this host
  bool token_needed = true;                     // with --server
  std::string region;                           // --region
  std::optional<std::string> region_variable;   // $JACO_REGION; after the flag
  // $NOMAD_REGION. It comes last, and a cluster without a region ignores it.
  std::string default_region;
  std::string context_flag;  // --context
  // These are set if `server` is from a context. A flag or variable overrides
  // the token and the CA certificate.
  std::string context_name;
  std::string context_token;
  std::string context_ca_cert;  // PEM
};

class ApiClient {
 public:
  // validation_failed or not_found, saying which option to give. Of several
  // servers, separated by commas, the first that answers is used.
  static absl::StatusOr<ApiClient> Create(const ApiClientOptions& options);

  // From here on, calls to a remote server go over one connection for as long
  // as that lasts: that it shows another certificate does not matter then.
  void KeepConnection();

  // As net::CallUnixSocket and net::CallRemote.
  absl::StatusOr<net::HttpAnswer> Call(absl::string_view method,
                                       absl::string_view target,
                                       absl::string_view body,
                                       absl::Duration timeout,
                                       const net::TakePiece& take = nullptr);

  // Asks the server of the last call for a WebSocket.
  absl::StatusOr<net::UpgradedConnection> Upgrade(absl::string_view target,
                                                  absl::Duration timeout) const;

  // From here on, calls go to the next of several servers that answers.
  void TryNext();

  // From here on, calls go to `region`, or to the server's own if it is empty.
  void SetRegion(std::string region) { region_ = std::move(region); }
  const std::string& region() const { return region_; }
  // Returns true if the calls are served by the jacod on this host.
  bool is_local() const { return remotes_.empty() && region_.empty(); }

  // For messages.
  const std::string& name() const { return name_; }
  // host:port of the API that --server names; empty: it is the local socket.
  std::string remote_address() const;
  // Returns the name of the context that chose the servers, or an empty string.
  const std::string& context_name() const { return context_name_; }

 private:
  ApiClient() = default;
  // Makes sure that `remote_` answers, if another one might instead. Fails if
  // all servers of a context are silent.
  absl::Status Choose();
  absl::StatusOr<net::HttpAnswer> Send(absl::string_view method,
                                       absl::string_view target,
                                       absl::string_view body,
                                       absl::Duration timeout,
                                       const net::TakePiece& take);
  // Fails if the server would serve a request for `region_` itself, because its
  // cluster has no region.
  absl::Status CheckServerHasRegion(absl::Duration timeout);
  // Makes `default_region_` the region if the cluster has regions. Returns the
  // region for this one request if the server cannot tell yet.
  absl::StatusOr<std::string> ResolveDefaultRegion(absl::Duration timeout);
  std::string InRegion(absl::string_view target) const;

  std::string name_;
  std::vector<net::HttpRemote> remotes_;  // empty: the socket `name_`
  size_t remote_ = 0;                     // the one in use
  bool chosen_ = false;
  std::unique_ptr<net::HttpConversation> kept_;
  std::string socket_token_;  // for requests that go on to other regions
  std::string region_;
  bool server_has_region_ = false;
  std::string default_region_;  // Empty once it has been resolved.
  std::string context_name_;
};

}  // namespace jaco::cmd

#endif  // JACO_CLI_API_CLIENT_H_
