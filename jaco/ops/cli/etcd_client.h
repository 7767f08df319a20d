// A client for the JSON gateway of a running etcd.

#ifndef JACO_OPS_CLI_ETCD_CLIENT_H_
#define JACO_OPS_CLI_ETCD_CLIENT_H_

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/net/http/http_client.h"

namespace jaco::cmd {

struct EtcdAddress {
  std::string url;  // http://HOST:PORT or https://...
  // Paths of PEM files. If `ca_cert` is empty, the system's CAs are trusted. If
  // `cert` and `key` are empty, no client certificate is sent.
  std::string ca_cert;
  std::string cert;
  std::string key;
  std::string user;      // If empty, the client does not log in.
  std::string password;  // A secret.
};

// Parses the URL and reads the certificates. Returns validation_failed or a
// file system error.
absl::StatusOr<net::HttpRemote> EtcdRemoteOf(const EtcdAddress& address);

// Returns advice for an error from etcd, or an empty string if there is none.
absl::string_view EtcdAdviceFor(absl::string_view message,
                                const net::HttpRemote& remote);

class EtcdClient final : public KvClient {
 public:
  // Creates a client, and logs in if `address` has a user. Returns
  // validation_failed, a file system error, or the error of the login request.
  static absl::StatusOr<std::unique_ptr<EtcdClient>> Create(
      const EtcdAddress& address);

  // Passes the bytes of a snapshot to `take`, and stops at its first error. The
  // caller must verify that the snapshot is complete.
  using TakeBytes = absl::FunctionRef<absl::Status(absl::string_view)>;
  absl::Status DownloadSnapshot(TakeBytes take);

 private:
  explicit EtcdClient(net::HttpRemote remote);

  absl::Status LogIn(const EtcdAddress& address);
  absl::StatusOr<std::string> Post(absl::string_view path,
                                   const std::string& json) override;

  net::HttpRemote remote_;
  std::unique_ptr<net::HttpConversation> conversation_;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_ETCD_CLIENT_H_
