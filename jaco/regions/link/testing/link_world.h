// Servers that consist only of their links, on connections in memory and with a
// manual clock.

#ifndef JACO_JACO_REGIONS_LINK_TESTING_LINK_WORLD_H_
#define JACO_JACO_REGIONS_LINK_TESTING_LINK_WORLD_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/env/reactor.h"
#include "jaco/env/seeded_entropy.h"
#include "jaco/regions/federation.pb.h"
#include "jaco/regions/link/link_host.h"
#include "jaco/regions/link/region_links.h"
#include "jaco/server/crypto/keyring.h"

namespace jaco::regions {

class ManualReactor final : public env::Reactor {
 public:
  std::unique_ptr<env::Timer> NewTimer() override;
  void Post(env::Task task) override { After(Duration(), std::move(task)); }
  Instant Now() const override { return now_; }
  absl::Time WallNow() const override { return absl::UnixEpoch(); }

  void After(Duration delay, env::Task task);
  void RunFor(Duration time);

 private:
  Instant now_;
  std::multimap<Instant, env::Task> tasks_;
};

class LinkWorld;

struct FakeRegionServer final : LinkHost, LinkDialer {
  FakeRegionServer(LinkWorld* in, std::string of_region);

  std::string DestinationOf(const net::HttpRequest&) const override {
    return "";
  }
  bool IsArchive(absl::string_view) const override { return false; }
  absl::StatusOr<server::RegionAddress> Find(
      absl::string_view name) const override;
  std::string own_key() const override;
  absl::StatusOr<std::string> SignWithOwnKey(
      absl::string_view message) const override;
  std::string MemberName(const std::string& key) const override;
  bool KnowsLeader() const override { return knows_leader; }
  net::RequestHandle Serve(std::shared_ptr<const net::ForwardedRequest> request,
                           env::Task authenticated,
                           net::HttpReply reply) override;
  void ServeCall(const std::string& key, const std::string& name,
                 absl::string_view payload,
                 server::Reply<std::string> reply) override;
  void Dial(const std::string& address,
            server::Reply<std::shared_ptr<env::ClientStream>> reply) override;

  LinkWorld* const world;
  const std::string region;
  std::set<std::string> distrusted;  // Names of regions.
  bool knows_leader = true;
  bool is_removed = false;    // From its cluster.
  bool is_cut_off = false;    // Its packets are lost.
  bool is_slow = false;       // Its connections carry 10 KiB a second.
  bool behind_proxy = false;  // It sees another channel binding.
  std::vector<net::ForwardedRequest> served;
  // By default, responds with the region's name.
  std::function<void(const net::ForwardedRequest&, net::HttpReply)> handler;
  RegionLinks links;
};

class LinkWorld {
 public:
  static constexpr Duration kDelay = Milliseconds(10);  // Of each direction.

  // Closes all links first, because each refers to two servers.
  ~LinkWorld() {
    for (auto& [address, server] : servers) server.links.Close();
  }

  // Adds a server of `region` at `address`.
  FakeRegionServer& Add(const std::string& region, const std::string& address);
  // Returns the client's end of a new connection to `server`. The link's HTTP
  // request is dropped, as an HTTP server would consume it.
  std::shared_ptr<env::ClientStream> Connect(FakeRegionServer& server);

  ManualReactor reactor;
  env::SeededEntropy entropy;
  const server::Keyring keyring = server::Keyring::Create(entropy);
  std::map<std::string, RegionIdentity> identities;        // By region.
  std::map<std::string, server::RegionAddress> addresses;  // By region.
  std::map<std::string, FakeRegionServer> servers;         // By address.
  uint64_t connections = 0;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_TESTING_LINK_WORLD_H_
