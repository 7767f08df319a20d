#include "jaco/net/http1/forwarded_call.h"

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/error.h"
#include "jaco/net/api/region_routing.h"
#include "jaco/net/api/route_table.h"
#include "jaco/net/http1/websocket/websocket_upgrade.h"

namespace jaco::net {
namespace {

class ForwardedCallRunner final
    : public std::enable_shared_from_this<ForwardedCallRunner> {
 public:
  ForwardedCallRunner(ForwardedCall call, env::Reactor* reactor,
                      HttpSessionOwner* owner)
      : call_(std::move(call)), reactor_(reactor), owner_(owner) {}

  void Start() {
    if (!owner_->IsOpen(Request())) return Identify(Duration());
    const int64_t wait_seconds =
        routes_.IsLocalRead(request_.method, request_.target)
            ? 0
            : owner_->WaitSeconds(request_.address);
    if (wait_seconds > 0)
      return Deny(TooManyFailures(request_.address, wait_seconds),
                  wait_seconds);
    is_anonymous_ = true;
    Run({.identity = "anonymous",
         .anonymous = true,
         .address = request_.address});
  }

 private:
  HttpRequest Request() const {
    return {.method = request_.method,
            .target = request_.target,
            .body = request_.body,
            .wants_json = request_.wants_json,
            .content_type = request_.content_type,
            .of_nomad = request_.of_nomad};
  }

  void Identify(Duration held) {
    owner_->Identify(
        call_.authenticate, request_.address, request_.token,
        routes_.IsLocalRead(request_.method, request_.target),
        [weak = weak_from_this(), held](absl::StatusOr<server::Caller> caller,
                                        int64_t wait_seconds) {
          const auto self = weak.lock();
          if (self == nullptr) return;
          if (caller.ok()) return self->OnIdentified(*std::move(caller));
          WaitsForElection(self->routes_, self->Request(), caller.status(),
                           held)
              ? self->IdentifyLater(held)
              : self->Deny(caller.status(), wait_seconds);
        });
  }

  void IdentifyLater(Duration held) {
    if (timer_ == nullptr) timer_ = reactor_->NewTimer();
    timer_->Set(kElectionWaitPause, [weak = weak_from_this(), held] {
      if (const auto self = weak.lock())
        self->Identify(held + kElectionWaitPause);
    });
  }

  void OnIdentified(server::Caller caller) {
    caller.address = request_.address;
    call_.authenticated();
    Run(caller);
  }

  void Run(const server::Caller& caller) {
    const bool archive = routes_.Match("", request_.target).archive;
    if (archive || request_.check_only) {
      const absl::Status may =
          routes_.CheckRequest(request_.method, request_.target, caller);
      if (!may.ok()) return Deny(may, 0);
    }
    if (request_.check_only) return call_.reply({.status = kContinue});
    if (const absl::Status named = CheckNamesItsNode(Request()); !named.ok())
      return Deny(named, 0);
    if (archive) {
      archive_place_ = owner_->TakeArchivePlace();
      if (archive_place_ == nullptr)
        return Deny(ArchiveInProgress(), kArchiveRetrySeconds);
    }
    owner_->Handle(nullptr, Request(), caller,
                   [weak = weak_from_this()](HttpResponse response) {
                     if (const auto self = weak.lock())
                       self->OnResponse(std::move(response));
                   });
  }

  void OnResponse(HttpResponse response) {
    if (is_anonymous_ && response.status == 401)
      owner_->OnBadProof(request_.address);
    if (response.status == kSwitchingProtocols && !request_.websocket)
      response = UpgradeRequired();
    call_.reply(std::move(response));
  }

  void Deny(const absl::Status& status, int64_t wait_seconds) {
    HttpResponse response =
        routes_.FormatRouteError(request_.target,
                                 {.wants_json = request_.wants_json,
                                  .shows_token = !request_.token.empty(),
                                  .of_nomad = request_.of_nomad},
                                 status, request_.method);
    response.retry_after_seconds = wait_seconds;
    call_.reply(std::move(response));
  }

  ForwardedCall call_;
  const ForwardedRequest& request_ = *call_.request;
  env::Reactor* const reactor_;
  HttpSessionOwner* const owner_;
  const RouteTable& routes_ = RouteTable::OrEmpty(owner_->options().routes);
  std::unique_ptr<env::Timer> timer_;
  std::shared_ptr<void> archive_place_;
  bool is_anonymous_ = false;
};

}  // namespace

RequestHandle StartForwardedCall(ForwardedCall call, env::Reactor* reactor,
                                 HttpSessionOwner* owner) {
  auto runner =
      std::make_shared<ForwardedCallRunner>(std::move(call), reactor, owner);
  runner->Start();
  return runner;
}

}  // namespace jaco::net
