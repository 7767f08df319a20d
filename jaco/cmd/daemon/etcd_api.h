// Connects the etcd-compatible API to a server, as jacod's settings specify.

#ifndef JACO_CMD_DAEMON_ETCD_API_H_
#define JACO_CMD_DAEMON_ETCD_API_H_

#include <boost/asio/io_context.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/app/app.h"
#include "jaco/app/config/config.h"
#include "jaco/base/logger.h"
#include "jaco/env/environment.h"
#include "jaco/kv/etcd/transport/client_thread.h"
#include "jaco/kv/etcd/transport/etcd_listener.h"
#include "jaco/kv/etcd/wire/backend_bridge.h"
#include "jaco/server/crypto/secrets.h"

namespace jaco::cmd {

// Must be used on the event loop thread.
class EtcdApi {
 public:
  static constexpr Duration kReloadInterval = Seconds(1);

  // `context` must be the event loop of `environment`. The arguments must
  // outlive this object.
  EtcdApi(const Config& config, boost::asio::io_context& context,
          const env::Environment& environment, app::App* app);
  ~EtcdApi();

  // Listens on the configured addresses. Returns file system errors and the
  // errors of net::Listen.
  absl::Status Listen();
  // Listens on loopback at etcd's default port, or at any free port if that one
  // is in use.
  absl::Status ListenForDev();

  // Reloads the certificate files, if the settings name any. After an error the
  // old certificate stays in use. Changed files are also reloaded automatically
  // within kReloadInterval.
  absl::Status ReloadCertificates();
  // Presents the server's own certificate to clients, unless the settings name
  // another one.
  absl::Status UseCredentials(const server::Credentials& credentials);

  // See EtcdListener.
  void Finish(absl::AnyInvocable<void()> done);

 private:
  net::EtcdBackend MakeBackend(const env::Environment& environment);
  absl::Status ListenOn(const net::EtcdEndpoint& endpoint);
  void StartServing();
  void ReloadChangedFiles();

  const EtcdConfig config_;
  const std::string api_url_;
  Logger* const logger_;
  env::EventLoop* const loop_;
  env::TimerId timer_ = 0;
  // The StampOf value of the files when they were last read.
  std::string files_stamp_;
  std::optional<server::Credentials> credentials_;
  app::App* const app_;
  std::vector<std::string> listening_;  // The client URLs being served.
  // Both are null if the connections run on the server's event loop.
  const std::unique_ptr<net::ClientThread> thread_;
  std::unique_ptr<net::BackendBridge> bridge_;
  net::EtcdListener listener_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_ETCD_API_H_
