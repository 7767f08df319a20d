#include "jaco/regions/link/region_links.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/net/api/region_routing.h"

namespace jaco::regions {
namespace {

LinkRequest LinkRequestOf(net::ForwardedRequest request,
                          absl::string_view region) {
  LinkRequest sent;
  sent.set_method(std::move(request.method));
  sent.set_target(net::WithRegion(request.target, region));
  sent.set_body(std::move(request.body));
  sent.set_content_type(std::move(request.content_type));
  sent.set_token(std::move(request.token));
  sent.set_address(std::move(request.address));
  sent.set_wants_json(request.wants_json);
  sent.set_of_nomad(request.of_nomad);
  sent.set_websocket(request.websocket);
  sent.set_check_only(request.check_only);
  sent.set_hops(request.hops);
  return sent;
}

}  // namespace

RegionLinks::RegionLinks(env::Reactor* reactor, LinkDialer* dialer,
                         LinkHost* host)
    : reactor_(reactor),
      dialer_(dialer),
      host_(host),
      ticker_(reactor->NewTimer()),
      finish_timer_(reactor->NewTimer()) {}

std::string RegionLinks::DestinationOf(const net::HttpRequest& request) const {
  return closed_ ? "" : host_->DestinationOf(request);
}

net::RequestHandle RegionLinks::Forward(
    const std::string& region, net::ForwardedRequest request,
    env::Task authenticated, server::Reply<net::HttpResponse> reply) {
  if (closed_) return nullptr;
  auto to = host_->Find(region);
  const bool archive = host_->IsArchive(request.target);
  auto call = std::make_shared<RemoteCall>(
      region, LinkRequestOf(std::move(request), region),
      std::move(authenticated), std::move(reply));
  if (to.ok()) {
    Send(*std::move(to), archive, call);
  } else {
    reactor_->Post([weak = std::weak_ptr(call), status = to.status()] {
      if (const auto failed = weak.lock()) failed->Fail(status);
    });
  }
  return call;
}

void RegionLinks::Call(const server::RegionAddress& to, const std::string& name,
                       std::string payload, Duration timeout,
                       server::Reply<std::string> reply) {
  if (closed_) return;
  LinkRequest request;
  request.set_call(name);
  request.set_body(std::move(payload));
  const uint64_t id = ++last_call_;
  ServiceCall& pending = calls_[id];
  pending.call = std::make_shared<RemoteCall>(
      to.name, std::move(request), nullptr,
      [this, id, reply = std::move(reply)](
          absl::StatusOr<net::HttpResponse> response) mutable {
        calls_.erase(id);
        response.ok() ? reply(std::move(response->body))
                      : reply(response.status());
      });
  pending.deadline = reactor_->NewTimer();
  pending.deadline->Set(
      timeout, [weak = std::weak_ptr(pending.call), region = to.name] {
        const auto call = weak.lock();
        if (call == nullptr) return;
        call->Fail(MakeError(
            ErrorCode::kTimeout,
            absl::StrCat("region ", region, " did not respond in time")));
      });
  Send(to, /*archive=*/false, pending.call);
}

void RegionLinks::Send(server::RegionAddress to, bool archive,
                       const std::shared_ptr<RemoteCall>& call) {
  const auto send = [this, to = std::move(to),
                     archive](const std::shared_ptr<RemoteCall>& one) {
    ConnectorFor(to.key, archive).Send(to, one);
  };
  call->set_resend(send);
  send(call);
}

RegionConnector& RegionLinks::ConnectorFor(const std::string& key,
                                           bool archive) {
  const RegionConnector::Context context = {
      host_, dialer_, reactor_,
      [this](std::shared_ptr<Link> link) { Add(std::move(link)); }};
  return connectors_.try_emplace({key, archive}, context).first->second;
}

void RegionLinks::Accept(std::shared_ptr<env::ClientStream> stream) {
  if (closed_ || finished_ != nullptr) return stream->Close();
  const auto is_closed = [](const auto& link) { return link->closed(); };
  const auto is_guest = [](const auto& link) { return !link->IsToMember(); };
  std::erase_if(links_, is_closed);
  std::erase_if(incoming_, is_closed);
  if (static_cast<size_t>(std::ranges::count_if(incoming_, is_guest)) >=
      kGuestLinksMax) {
    (*std::ranges::find_if(incoming_, is_guest))->Abandon();
  }
  const auto link = std::make_shared<IncomingLink>(host_, this);
  incoming_.push_back(link);
  Add(link);
  link->Accept(std::move(stream));
}

void RegionLinks::Add(std::shared_ptr<Link> link) {
  links_.push_back(std::move(link));
  if (!std::exchange(is_ticking_, true))
    ticker_->Set(kLinkTick, [this] { Tick(); });
}

void RegionLinks::Tick() {
  for (const auto& link : std::vector(links_)) link->Tick();
  const auto is_closed = [](const auto& link) { return link->closed(); };
  std::erase_if(links_, is_closed);
  std::erase_if(incoming_, is_closed);
  std::erase_if(connectors_,
                [](const auto& entry) { return entry.second.is_idle(); });
  is_ticking_ = !links_.empty();
  if (is_ticking_) ticker_->Set(kLinkTick, [this] { Tick(); });
}

void RegionLinks::Finish(env::Task done) {
  finished_ = std::move(done);
  for (const auto& link : incoming_) link->Finish();
  AwaitFinished();
}

void RegionLinks::AwaitFinished() {
  if (std::ranges::all_of(incoming_, &IncomingLink::is_finished))
    return std::exchange(finished_, [] {})();
  finish_timer_->Set(Milliseconds(20), [this] { AwaitFinished(); });
}

void RegionLinks::Close() {
  if (std::exchange(closed_, true)) return;
  ticker_->Cancel();
  finish_timer_->Cancel();
  for (const auto& link : std::exchange(links_, {})) link->Abandon();
  incoming_.clear();
  connectors_.clear();
  calls_.clear();
}

}  // namespace jaco::regions
