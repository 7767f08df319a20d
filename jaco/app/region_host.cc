#include "jaco/app/region_host.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/app/server_routes.h"
#include "jaco/base/error.h"
#include "jaco/net/api/api_json.h"
#include "jaco/net/api/query.h"
#include "jaco/regions/federation_routes.h"
#include "jaco/server/request_gate.h"

namespace jaco::app {
namespace {

absl::StatusOr<std::string> ResultOfRegionCall(net::HttpResponse response) {
  if (response.status == 200) return std::move(response.body);
  const auto error = net::DecodeError(response.body);
  if (!error.ok()) return error.status();
  return MakeError(
      ErrorCodeFromName(error->code).value_or(ErrorCode::kInternal),
      error->message);
}

}  // namespace

void RegionHost::Attach(App* app, ServeForwarded serve) {
  app_ = app;
  calls_ = &app->inside().server().Get<regions::RegionCalls>();
  serve_ = std::move(serve);
}

std::string RegionHost::DestinationOf(const net::HttpRequest& request) const {
  return app_->inside().router().DestinationOf(request);
}

bool RegionHost::IsArchive(absl::string_view target) const {
  return net::ServerRoutes().Match("", target).archive;
}

absl::StatusOr<server::RegionAddress> RegionHost::Find(
    absl::string_view region) const {
  return calls_->Find(region);
}

std::string RegionHost::own_key() const { return calls_->own_key(); }

absl::StatusOr<std::string> RegionHost::SignWithOwnKey(
    absl::string_view message) const {
  return calls_->SignWithOwnKey(message);
}

std::string RegionHost::MemberName(const std::string& key) const {
  const regions::Region* const member = calls_->state().MemberWithKey(key);
  return member == nullptr ? "" : member->name();
}

bool RegionHost::KnowsLeader() const {
  return app_->inside().server().Get<server::RequestGate>().KnowsLeader();
}

net::RequestHandle RegionHost::Serve(
    std::shared_ptr<const net::ForwardedRequest> request,
    env::Task authenticated, net::HttpReply reply) {
  return serve_({.request = std::move(request),
                 .authenticate =
                     [this](absl::string_view token, bool stale,
                            server::Reply<server::Caller> identified) {
                       app_->Authenticate(token, stale, std::move(identified));
                     },
                 .authenticated = std::move(authenticated),
                 .reply = std::move(reply)});
}

void RegionHost::ServeCall(const std::string& key, const std::string& name,
                           absl::string_view payload,
                           server::Reply<std::string> reply) {
  const std::string target =
      absl::StrCat(regions::kRegionCallPath, net::PercentEncode(name));
  app_->Handle({.method = "POST", .target = target, .body = payload},
               {.identity = "anonymous", .anonymous = true, .region_key = key},
               [reply = std::move(reply)](net::HttpResponse response) mutable {
                 reply(ResultOfRegionCall(std::move(response)));
               });
}

}  // namespace jaco::app
