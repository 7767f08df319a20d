#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/sim/cluster/wire/etcd/probes.h"
#include "jaco/sim/cluster/world/etcd/call_tap.h"
#include "jaco/sim/cluster/world/etcd/channel.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"
#include "jaco/sim/cluster/world/etcd/wire_call.h"

namespace jaco::sim::etcd_wire {
namespace {

// WireCall and CallTap do the checking, so the client discards what it gets.
class DiscardingClient final : public server::Responder {
 public:
  bool HasRoom() const override { return true; }
  void Send(const google::protobuf::Message& /*message*/) override {}
  void End(const absl::Status& /*status*/) override { call = nullptr; }

  const etcd::Method* method = nullptr;
  std::unique_ptr<WireCall> call;
};

// Favors the few methods that stream or have nested messages.
const etcd::Method& DrawMethod(Prng& prng) {
  if (prng.Chance(1, 2)) {
    return etcd::Methods()[prng.Below(etcd::Methods().size())];
  }
  return **etcd::FindGrpcMethod(Pick(
      prng, {"/etcdserverpb.Watch/Watch", "/etcdserverpb.Lease/LeaseKeepAlive",
             "/etcdserverpb.Maintenance/Snapshot", "/etcdserverpb.KV/Txn"}));
}

void StartRandomCall(Channel& channel, DiscardingClient& client, Prng& prng) {
  server::CallMetadata metadata;
  metadata.token = Pick(prng, {"", "aB.1=", "Bearer"});
  metadata.has_leader = prng.Chance(1, 2);
  if (prng.Chance(1, 12)) metadata.certificate_name = "alice";
  // The scripted service ignores deadlines, so they must not pass.
  if (prng.Chance(1, 6)) {
    metadata.timeout = Seconds(Pick(prng, {99, 120, 7200}));
  }
  client.method = &DrawMethod(prng);
  client.call = std::make_unique<WireCall>(channel, *client.method,
                                           std::move(metadata), &client);
  do {
    client.call->Send(
        *RandomMessage(client.method->descriptor->input_type(), prng));
  } while (prng.Chance(1, 3));
  if (prng.Chance(1, 2)) client.call->HalfClose();
}

void ActAsClient(Channel& channel, DiscardingClient& client, Prng& prng) {
  if (client.call == nullptr) return StartRandomCall(channel, client, prng);
  switch (prng.Below(6)) {
    case 0:
      return client.call.reset();
    case 1:
      return client.call->HalfClose();
    case 2:
      return client.call->Send(
          *RandomMessage(client.method->descriptor->input_type(), prng));
    default:
      return client.call->SetReading(prng.Chance(1, 3));
  }
}

void ActAsService(ScriptedCall& call, Prng& prng) {
  if (!call.IsOpen()) return;
  if (prng.Chance(1, 5)) return call.Finish(RandomError(prng));
  const google::protobuf::MethodDescriptor& method = *call.method().descriptor;
  const bool streams = method.server_streaming();
  for (uint64_t left = streams ? prng.Below(4) : 1; left > 0; --left) {
    call.Send(*RandomMessage(method.output_type(), prng));
    if (streams && !call.HasRoom()) break;
  }
  if (!streams || prng.Chance(1, 6)) call.Finish(absl::OkStatus());
}

}  // namespace

void ProbeTraffic(Rig& rig) {
  constexpr int kSteps = 16;
  constexpr Duration kStallTime = kReviewInterval * (kOverdueReviews + 3);
  Prng& prng = rig.prng();
  const auto limit = Pick<uint32_t>(prng, {1, 2, 100});
  const bool has_slots = prng.Chance(1, 2);
  rig.Configure({.streams_max = limit, .limits_gateway = has_slots});
  rig.OnRequest([&prng](ScriptedCall& call) {
    if (prng.Chance(1, 2)) ActAsService(call, prng);
  });
  Channel channel(rig.site(), rig.backend(),
                  {.gateway_percent = 60,
                   .gateway_slots = has_slots ? limit : 0,
                   .waits_for_slots = true},
                  Prng(prng.Next()));
  std::array<DiscardingClient, 4> clients;
  for (int step = 0; step < kSteps; ++step) {
    ActAsClient(channel, clients[prng.Below(clients.size())], prng);
    for (const auto& call : rig.calls()) {
      if (prng.Chance(1, 4)) ActAsService(*call, prng);
    }
    if (prng.Chance(1, 60)) channel.ResetConnection(prng);
    if (prng.Chance(1, 60)) channel.Drain();
    if (prng.Chance(3, 4)) rig.RunFor(prng.Tail(Microseconds(60)));
  }
  // Slow readers must not block the others, and must catch up afterwards.
  rig.RunFor(kStallTime);
  for (const DiscardingClient& client : clients) {
    if (client.call != nullptr) client.call->SetReading(true);
  }
  rig.RunFor(kStallTime);
  for (DiscardingClient& client : clients) client.call = nullptr;
  rig.RunFor(kStallTime);
}

}  // namespace jaco::sim::etcd_wire
