// The API of etcd in a jacod: what its settings say, put around a server.

#ifndef JACO_CMD_ETCD_API_H_
#define JACO_CMD_ETCD_API_H_

#include <boost/asio/io_context.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/logger.h"
#include "jaco/cmd/config.h"
#include "jaco/env/environment.h"
#include "jaco/front/front.h"
#include "jaco/net/etcd_listener.h"
#include "jaco/server/security/secrets.h"

namespace jaco::cmd {

// Loop thread.
class EtcdApi {
 public:
  static constexpr Duration kReviewEvery = Seconds(1);

  // `context` is the loop of `environment`. All outlive it.
  EtcdApi(const Config& config, boost::asio::io_context& context,
          const env::Environment& environment, front::Front* front);
  ~EtcdApi() { loop_->Cancel(timer_); }

  // Listens where the settings say. The errors of files, and net::Listen's.
  absl::Status Listen();
  // On loopback, at etcd's port or, when somebody else has that, at any.
  absl::Status ListenForDev();

  // Reads the files of the certificate again; after an error the old one stays.
  // Nothing where the settings name none. Files that change are read by
  // themselves after kReviewEvery.
  absl::Status ReloadCertificates();
  // Shows the server's own, for as long as the settings name no other.
  absl::Status UseCredentials(const server::Credentials& credentials);

  void Finish(absl::AnyInvocable<void()> done) {
    listener_.Finish(std::move(done));
  }

 private:
  absl::Status ListenOn(const ApiListener& listener);
  void TellUrls();
  void ReviewFiles();

  const EtcdConfig config_;
  const std::string api_url_;
  Logger* const logger_;
  env::EventLoop* const loop_;
  env::TimerId timer_ = 0;
  std::string files_stamp_;  // of the files that were read last
  front::Front* const front_;
  std::vector<std::string> listening_;  // URLs
  net::EtcdListener listener_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_ETCD_API_H_
