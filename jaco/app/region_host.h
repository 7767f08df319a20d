// Connects the links between regions to a server and its HTTP service.

#ifndef JACO_JACO_APP_REGION_HOST_H_
#define JACO_JACO_APP_REGION_HOST_H_

#include <functional>
#include <memory>
#include <string>

#include "jaco/app/app.h"
#include "jaco/net/http1/forwarded_call.h"
#include "jaco/regions/link/link_host.h"
#include "jaco/regions/region_calls.h"

namespace jaco::app {

// Changes the server only through `App`, so recordings stay complete.
class RegionHost final : public regions::LinkHost {
 public:
  // See HttpService::ServeForwarded.
  using ServeForwarded = std::function<net::RequestHandle(net::ForwardedCall)>;

  // The links must exist before the server does, so it is given later. It must
  // be given before the links are used, and live until they are closed.
  void Attach(App* app, ServeForwarded serve);

  std::string DestinationOf(const net::HttpRequest& request) const override;
  bool IsArchive(absl::string_view target) const override;
  absl::StatusOr<server::RegionAddress> Find(
      absl::string_view region) const override;
  std::string own_key() const override;
  absl::StatusOr<std::string> SignWithOwnKey(
      absl::string_view message) const override;
  std::string MemberName(const std::string& key) const override;
  bool KnowsLeader() const override;
  net::RequestHandle Serve(std::shared_ptr<const net::ForwardedRequest> request,
                           env::Task authenticated,
                           net::HttpReply reply) override;
  void ServeCall(const std::string& key, const std::string& name,
                 absl::string_view payload,
                 server::Reply<std::string> reply) override;

 private:
  App* app_ = nullptr;
  const regions::RegionCalls* calls_ = nullptr;
  ServeForwarded serve_;
};

}  // namespace jaco::app

#endif  // JACO_JACO_APP_REGION_HOST_H_
