#include "jaco/sim/cluster/jobs/dns/dns_workload.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/app/server_zone.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/sim/cluster/jobs/agent/catalog_model.h"
#include "jaco/sim/cluster/jobs/dns/dns_model.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_clock.h"

namespace jaco::sim {
namespace {

// Scans the allocations, whereas the server uses an index and a cache.
DnsServices RegisteredServices(const jobs::JobTables& tables) {
  DnsServices services;
  for (const auto& [id, allocation] : tables.allocations()) {
    if (!jobs::IsLive(allocation)) continue;
    const jobs::Group& group = tables.GroupOf(allocation);
    for (const jobs::Service& service : group.services()) {
      services.try_emplace(service.name());
    }
  }
  for (const jobs::Instance& one : PredictCatalog(tables)) {
    if (!one.healthy()) continue;
    services[one.name()].push_back({one.address(),
                                    static_cast<uint16_t>(one.port()),
                                    {one.tags().begin(), one.tags().end()}});
  }
  return services;
}

// Returns more instances, and more kinds of them, than a world can run.
std::vector<jobs::DnsInstance> RandomDnsInstances(Prng& prng) {
  std::vector<jobs::DnsInstance> instances(
      prng.Below(prng.Chance(1, 4) ? 160 : 6));
  for (jobs::DnsInstance& instance : instances) {
    const uint64_t host =
        prng.Between(1, instances.size() + instances.size() / 2);
    const char* other = prng.Chance(1, 2) ? "fd00::" : "db.example";
    instance.address =
        absl::StrCat(prng.Chance(3, 4) ? "10.0.0." : other, host);
    instance.port = static_cast<uint16_t>(prng.Below(4) * 21'845);
    for (const char* tag : {"Blue", "blue-green", "v1.2"}) {
      if (prng.Chance(1, 3)) instance.tags.emplace_back(tag);
    }
  }
  return instances;
}

class DnsWorkload final : public ClusterWorkload {
 public:
  DnsWorkload(World& world, const std::vector<Operation>& operations)
      : world_(world),
        owner_(world.queue().NewOwner()),
        clock_(world.queue(), {}),
        operations_(operations, DnsClientKind(world.options())) {
    ScheduleNext();
  }
  ~DnsWorkload() override { world_.queue().CancelAll(owner_); }

  void Finish() override { world_.queue().CancelAll(owner_); }

 private:
  // The zone of one incarnation of a server.
  struct Resolver {
    uint64_t starts = 0;
    std::optional<app::ServerZone> zone;
    std::string hosts;  // The nodes' facts at the last lookup.
    Instant last_lookup;
  };

  void ScheduleNext() {
    if (operations_.clients() == 0) return;
    const Operation* next = operations_.Next(0, world_.now());
    if (next == nullptr) return;
    world_.queue().Schedule(
        next->at, owner_, {EventKind::kClient}, [this, next] {
          Prng prng(next->draw);
          next->what == "dns-lookup" ? AskServer(prng) : AskRandomZone(prng);
          ScheduleNext();
        });
  }

  void AskServer(Prng& prng) {
    // Staying with one server makes its cache matter.
    if (prng.Chance(1, 8)) {
      node_ = static_cast<NodeNumber>(prng.Between(1, world_.servers()));
    }
    server::Server* server = world_.node(node_).server();
    if (server == nullptr || world_.queue().IsPaused(node_)) return;
    Resolver& resolver = resolvers_[node_];
    const uint64_t starts = world_.node(node_).starts();
    if (std::exchange(resolver.starts, starts) != starts) {
      resolver.zone.emplace(kSimDnsDomain, server, &clock_, Prng(prng.Next()));
    }
    const jobs::JobTables& tables = server->Get<jobs::Jobs>().tables();
    std::string hosts;
    for (const auto& [id, host] : tables.hosts()) {
      absl::StrAppend(&hosts, id, host.facts().SerializeAsString());
    }
    // The cache may show a node's old address for a second.
    if (hosts != resolver.hosts &&
        world_.now() <= resolver.last_lookup + Seconds(1)) {
      return;
    }
    resolver.hosts = std::move(hosts);
    resolver.last_lookup = world_.now();
    const bool is_ready = server->lifecycle() == server::Lifecycle::kMember &&
                          server->HasCaughtUp();
    Ask(resolver.zone->zone(), node_, RegisteredServices(tables), is_ready,
        prng);
  }

  void AskRandomZone(Prng& prng) {
    const DnsServices services = {{"web", RandomDnsInstances(prng)}};
    const std::vector<jobs::DnsInstance> none;
    jobs::DnsZone zone(
        kSimDnsDomain,
        [&](const std::string& name) {
          return services.contains(name) ? &services.at(name) : &none;
        },
        Prng(prng.Next()));
    Ask(zone, kWorld, services, true, prng);
  }

  void Ask(jobs::DnsZone& zone, NodeNumber node, const DnsServices& services,
           bool is_ready, Prng& prng) {
    constexpr char kTrack[] = "dns";
    for (int i = 0; i < 3; ++i) {
      const DnsLookup lookup = DrawDnsLookup(services, is_ready, prng);
      const std::string response = zone.Answer(lookup.query, lookup.over_tcp);
      std::string wrong = CheckDnsResponse(lookup, response);
      // Two servers would otherwise respond to each other forever.
      if (wrong.empty() && !zone.Answer(response, false).empty()) {
        wrong = "the server responds to a response";
      }
      world_.trace().ShowOn(kTrack, EventKind::kInvoke, node, lookup.name);
      world_.trace().ShowOn(kTrack, EventKind::kReturn, node,
                            wrong.empty() ? "ok" : "wrong");
      if (wrong.empty()) continue;
      world_.findings().Report(
          "dns_answer",
          absl::StrCat(lookup.name, " type ", lookup.type, ": ", wrong),
          {{kTrack, world_.now(), world_.now(), lookup.name}});
    }
  }

  World& world_;
  const EventOwner owner_;
  const SimClock clock_;
  OperationQueue operations_;
  NodeNumber node_ = 1;
  std::map<NodeNumber, Resolver> resolvers_;
};

}  // namespace

ClientKind DnsClientKind(const SwarmOptions& options) {
  return {"dns",
          options.hosts > 0 && options.client_streams ? 1 : 0,
          Milliseconds(200),
          {{"dns-lookup", 7}, {"dns-random-zone", 1}}};
}

std::unique_ptr<ClusterWorkload> MakeDnsWorkload(
    World& world, const std::vector<Operation>& operations) {
  return std::make_unique<DnsWorkload>(world, operations);
}

}  // namespace jaco::sim
