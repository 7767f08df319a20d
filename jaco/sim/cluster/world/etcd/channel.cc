#include "jaco/sim/cluster/world/etcd/channel.h"

#include <algorithm>
#include <utility>

#include "jaco/base/check.h"
#include "jaco/sim/cluster/world/etcd/http1_client.h"
#include "jaco/sim/cluster/world/etcd/http2_client.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"
#include "jaco/sim/cluster/world/etcd/wire_call.h"

namespace jaco::sim::etcd_wire {

Channel::Channel(const Site& site, net::EtcdBackend backend, Options options,
                 Prng prng)
    : site_(site),
      options_(options),
      prng_(prng),
      tap_(site, backend.service),
      server_(site, Tapped(std::move(backend))) {}

Channel::~Channel() {
  JACO_CHECK(calls_.empty());
  site_.loop.Cancel(review_);
}

net::EtcdBackend Channel::Tapped(net::EtcdBackend backend) {
  using Work = net::EtcdBackend::Work;
  backend.service = &tap_;
  backend.compute = [this, compute = std::move(backend.compute)](Work job,
                                                                 Work done) {
    ++encodings_;
    compute(std::move(job), [this, done = std::move(done)]() mutable {
      --encodings_;
      done();
    });
  };
  if (prng_.Chance(3, 4)) {
    backend.grpc.unread_bytes_max = Pick<size_t>(prng_, {128, 128, 1024});
    backend.gateway.unread_bytes_max = 3 * backend.grpc.unread_bytes_max;
  }
  if (prng_.Chance(1, 3)) backend.gateway.loop_bytes_max = 40;
  return net::BackendFor({.tls = false}, std::move(backend));
}

void Channel::ResetConnection(Prng& prng) {
  if (connections_.empty()) return;
  Connection& connection = *connections_[prng.Below(connections_.size())];
  connection.may_break = true;
  connection.client->Reset();
}

void Channel::Drain() {
  for (const auto& connection : connections_) connection->may_break = true;
  server_.Drain([] {});
}

bool Channel::ChoosesGateway() {
  if (!prng_.Chance(options_.gateway_percent, 100)) return false;
  if (options_.gateway_slots == 0 || options_.waits_for_slots) return true;
  const auto open = std::ranges::count_if(calls_, &WireCall::uses_gateway);
  return static_cast<size_t>(open) < options_.gateway_slots;
}

std::shared_ptr<Channel::Connection> Channel::Acquire(
    bool is_http2, const std::string& certificate_name) {
  const size_t calls_max = is_http2 ? server_.backend().grpc.streams_max : 1;
  for (const auto& connection : connections_) {
    if (connection->is_http2 == is_http2 &&
        connection->certificate_name == certificate_name &&
        connection->calls_left > 0 && !MayBreak(*connection) &&
        !connection->client->closed() &&
        connection->client->open_exchanges() < calls_max) {
      --connection->calls_left;
      return connection;
    }
  }
  // Small buffers and windows need many round trips, which must fit into the
  // clients' timeouts.
  StreamOptions link = StreamOptions::Draw(prng_);
  link.delay = link.delay / 10;
  auto stream =
      server_.Connect(std::move(link), Prng(prng_.Next()), certificate_name);
  const auto connection = std::make_shared<Connection>(
      Connection{.is_http2 = is_http2,
                 .certificate_name = certificate_name,
                 .calls_left = Pick<uint64_t>(prng_, {3, 100, 2000}),
                 .heard_at = site_.clock.Now()});
  const Prng prng(prng_.Next());
  if (is_http2) {
    connection->client = std::make_unique<Http2Client>(
        site_.queue, site_.findings, std::move(stream),
        Http2Options::Draw(prng_), prng);
  } else {
    connection->client = std::make_unique<Http1Client>(
        site_.queue, site_.findings, std::move(stream), prng);
  }
  connections_.push_back(connection);
  ScheduleReview();
  return connection;
}

bool Channel::MayBreak(const Connection& connection) const {
  // The server disconnects a client that has read nothing for 60 s.
  return connection.may_break ||
         site_.clock.Now() - connection.heard_at > Seconds(30);
}

bool Channel::AreSlotsTaken() const {
  return options_.gateway_slots > 0 &&
         tap_.gateway_calls() >= options_.gateway_slots;
}

void Channel::ScheduleReview() {
  if (review_ != 0 || (connections_.empty() && tap_.idle())) return;
  review_ = site_.loop.After(kReviewInterval, [this] {
    review_ = 0;
    Review();
    ScheduleReview();
  });
}

void Channel::Review() {
  constexpr Duration kIdleTimeout = Seconds(3);
  tap_.Review();
  for (WireCall* call : calls_) call->Review();
  const Instant now = site_.clock.Now();
  for (const auto& connection : connections_) {
    connection->may_break = MayBreak(*connection);
    const uint64_t bytes = connection->client->bytes_read();
    if (std::exchange(connection->bytes_heard, bytes) != bytes) {
      connection->heard_at = now;
    }
  }
  std::erase_if(connections_, [&](const auto& connection) {
    return connection->client->open_exchanges() == 0 &&
           (connection->client->closed() ||
            now - connection->heard_at > kIdleTimeout);
  });
}

}  // namespace jaco::sim::etcd_wire
