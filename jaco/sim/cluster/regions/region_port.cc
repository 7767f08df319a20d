#include "jaco/sim/cluster/regions/region_port.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "jaco/app/port_memory.h"
#include "jaco/app/server_app.h"
#include "jaco/app/server_routes.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/sim/cluster/world/sim_version.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {

RegionPort::RegionPort(DrillSite& site, NodeNumber node, Duration latency,
                       Tap tap)
    : site_(site),
      node_(node),
      latency_(latency),
      tap_(std::move(tap)),
      hardware_(site.at(node).computer().hardware()),
      prng_(MakeStream(site.seed(), Stream::kBytes, node,
                       site.at(node).computer().starts())),
      reactor_(hardware_.loop, hardware_.clock),
      links_(&reactor_, this, &host_) {}

void RegionPort::Open(app::App& app) {
  app_ = &app;
  streams_.emplace(site_.queue(), node_);
  local_ = NewService();
  remote_ = NewService();
  remote_->ShareArchivePlace(*local_);
  remote_->OpenTo([this](absl::string_view method, absl::string_view target) {
    return app_->inside().router().IsOpen(method, target);
  });
  remote_->HearAnyway([this](absl::string_view token) {
    return app_->inside().server().Recognizes(token);
  });
  host_.Attach(app_, [this](net::ForwardedCall call) {
    return remote_->ServeForwarded(std::move(call));
  });
}

void RegionPort::Close() {
  links_.Close();
  local_->Close();
  remote_->Close();
  streams_.reset();
  local_ = remote_ = nullptr;
}

std::shared_ptr<net::HttpService> RegionPort::NewService() {
  auto service = std::make_shared<net::HttpService>(
      &reactor_, &hardware_.logger, std::bind_front(&RegionPort::Handle, this),
      net::HttpServerOptions{.routes = &net::ServerRoutes(),
                             .regions = &links_,
                             .version = kSimulatedVersion,
                             .request_memory = app::RequestMemoryOf(app_)});
  service->ReportUnsentTo(app::NewUnsentReporter(app_));
  return service;
}

// Requests that a server sends on its own behalf have no tag.
void RegionPort::Handle(net::HttpRequest request, const server::Caller& caller,
                        net::HttpReply reply) {
  const size_t end = request.content_type.find(';');
  uint64_t tag = 0;
  if (absl::SimpleAtoi(request.content_type.substr(0, end), &tag)) {
    request.content_type.remove_prefix(end + 1);
    reply = tap_(tag, std::move(reply));
  }
  app_->Handle(request, caller, std::move(reply));
}

std::unique_ptr<SimStream> RegionPort::Connect(StreamHost& client,
                                               std::string address,
                                               StreamOptions options,
                                               Prng prng) {
  auto ends = SimStream::Connect(client, *streams_, std::move(options), prng);
  hardware_.loop.Post([this, stream = std::move(ends.second),
                       address = std::move(address)]() mutable {
    if (address.empty()) return local_->Serve(std::move(stream), {});
    remote_->Serve(std::move(stream),
                   {.authenticate = std::make_shared<net::HttpAuthenticate>(
                        std::bind_front(&app::App::Authenticate, app_)),
                    .address = address});
  });
  return std::move(ends.first);
}

// The handshakes of TCP and TLS take two round trips.
void RegionPort::Dial(const std::string& address, Dialed reply) {
  hardware_.loop.After(latency_ * 4, [this, peer = site_.NodeAt(address),
                                      reply = std::move(reply)]() mutable {
    FinishDial(peer, std::move(reply));
  });
}

void RegionPort::FinishDial(NodeNumber peer, Dialed reply) {
  Fabric& fabric = site_.fabric();
  if (peer == kWorld || !fabric.IsOpen(node_, peer) ||
      !fabric.IsOpen(peer, node_)) {
    return;
  }
  if (!site_.at(peer).listening())
    return reply(MakeError(ErrorCode::kPeerUnreachable, "connection refused"));
  StreamOptions options = StreamOptions::Draw(prng_);
  // A tiny window on a long link would delay the heartbeats for seconds.
  options.buffer_bytes = 64 << 10;
  options.retransmit_after = Milliseconds(200);
  options.transmit = [&fabric, latency = latency_](
                         NodeNumber from, NodeNumber to, size_t bytes) {
    std::optional<Instant> arrival = fabric.TransmitPacket(from, to, bytes);
    if (arrival.has_value()) arrival = *arrival + latency;
    return arrival;
  };
  reply(std::shared_ptr<env::ClientStream>(
      Of(site_.at(peer))
          .Connect(*streams_, site_.at(node_).host(), std::move(options),
                   Prng(prng_.Next()))));
}

}  // namespace jaco::sim
