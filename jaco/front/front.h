// All ways from a program into a server. jacod makes no other call that
// changes one, so a recording of these, and of the environment, is complete.

#ifndef JACO_FRONT_FRONT_H_
#define JACO_FRONT_FRONT_H_

#include <cstdint>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/net/sansio/http_types.h"
#include "jaco/server/api.h"
#include "jaco/server/etcd/call.h"
#include "jaco/server/etcd/pages.h"
#include "jaco/server/keys/retention.h"
#include "jaco/server/options.h"

namespace jaco::front {

class ServerFront;

struct Settings {
  server::ServerOptions server;
  std::optional<uint64_t> keys_quota_bytes;
  server::RetentionOptions keys_history;
};

// The methods are those of Server, ApiRouter and EtcdService of the same names.
// Twins: ServerFront, record::Stage. Loop thread.
class Front : public server::CallSource {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;
  struct Hooks {
    Done started;
    Done failed;
    absl::AnyInvocable<void(const server::Credentials&)> credentials;
  };

  virtual void Start(Hooks hooks) = 0;
  virtual void Handle(const net::HttpRequest& request,
                      const server::Caller& caller, net::HttpReply reply) = 0;
  virtual void Authenticate(absl::string_view token, bool stale,
                            server::Reply<server::Caller> reply) = 0;
  virtual void AskHealth(absl::string_view path,
                         const server::HealthQuestion& question,
                         server::PageDone done) = 0;
  virtual void SetEtcdUrls(server::EtcdUrls urls) = 0;
  virtual void ReloadCredentials(Done done) = 0;
  virtual bool HandOver() = 0;
  virtual void Leave(Done done) = 0;
  virtual void EndWaits() = 0;

  // This is for looks, which change nothing.
  virtual ServerFront& inside() = 0;
};

}  // namespace jaco::front

#endif  // JACO_FRONT_FRONT_H_
