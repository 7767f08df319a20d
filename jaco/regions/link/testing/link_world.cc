#include "jaco/regions/link/testing/link_world.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/net/api/region_routing.h"
#include "jaco/regions/region_key.h"

namespace jaco::regions {
namespace {

class ManualTimer final : public env::Timer {
 public:
  explicit ManualTimer(ManualReactor* reactor) : reactor_(reactor) {}

  void Set(Duration delay, env::Task task) override {
    task_ = std::make_shared<env::Task>(std::move(task));
    reactor_->After(delay, [weak = std::weak_ptr(task_)] {
      if (const auto due = weak.lock()) (*due)();
    });
  }
  void Cancel() override { task_.reset(); }

 private:
  ManualReactor* const reactor_;
  std::shared_ptr<env::Task> task_;
};

struct MemoryStream final : env::ClientStream {
  void Read(absl::Span<char> into, Done done) override {
    space = into;
    on_read = std::move(done);
    Arrive(self, Duration(), "", /*ends=*/false);
  }
  void Write(absl::Span<const absl::string_view> pieces, Done done) override {
    const bool is_slow = server->is_slow;
    std::string bytes = is_slow ? std::string(pieces.front().substr(0, 1024))
                                : absl::StrJoin(pieces, "");
    reactor->After(is_slow ? Milliseconds(100) : Duration(),
                   [done = std::move(done), size = bytes.size()]() mutable {
                     done(size);
                   });
    if (bytes == net::kRegionLinkRequest || server->is_cut_off) return;
    Arrive(peer, LinkWorld::kDelay, std::move(bytes), /*ends=*/false);
  }
  void Close() override {
    reactor->Post([dropped = std::exchange(on_read, nullptr)] {});
    if (!server->is_cut_off) Arrive(peer, LinkWorld::kDelay, "", /*ends=*/true);
  }
  void SetTimeout(Duration) override {}
  void ClearTimeout() override {}
  void Cancel() override {}
  bool HasHungUp() override { return has_ended; }
  void ShutDown(bool, env::Task done) override { done(); }
  std::string channel_binding() override { return binding; }

  void Arrive(const std::weak_ptr<MemoryStream>& at, Duration delay,
              std::string bytes, bool ends) const {
    reactor->After(delay, [at, bytes = std::move(bytes), ends] {
      const auto stream = at.lock();
      if (stream == nullptr) return;
      stream->input += bytes;
      stream->has_ended |= ends;
      stream->Deliver();
    });
  }
  void Deliver() {
    if (on_read == nullptr || (input.empty() && !has_ended)) return;
    Done done = std::exchange(on_read, nullptr);
    if (input.empty()) return done(absl::OutOfRangeError("closed"));
    const size_t size = input.copy(space.data(), space.size());
    input.erase(0, size);
    done(size);
  }

  ManualReactor* reactor = nullptr;
  const FakeRegionServer* server = nullptr;
  std::weak_ptr<MemoryStream> self, peer;
  std::string binding, input;
  bool has_ended = false;
  absl::Span<char> space;
  Done on_read;
};

}  // namespace

std::unique_ptr<env::Timer> ManualReactor::NewTimer() {
  return std::make_unique<ManualTimer>(this);
}

void ManualReactor::After(Duration delay, env::Task task) {
  tasks_.emplace(now_ + delay, std::move(task));
}

void ManualReactor::RunFor(Duration time) {
  const Instant end = now_ + time;
  while (!tasks_.empty() && tasks_.begin()->first <= end) {
    auto next = tasks_.extract(tasks_.begin());
    now_ = next.key();
    next.mapped()();
  }
  now_ = end;
}

FakeRegionServer::FakeRegionServer(LinkWorld* in, std::string of_region)
    : world(in),
      region(std::move(of_region)),
      links(&in->reactor, this, this) {}

absl::StatusOr<server::RegionAddress> FakeRegionServer::Find(
    absl::string_view name) const {
  const auto found = world->addresses.find(std::string(name));
  if (found == world->addresses.end()) return net::NoPathToRegion(name, "");
  return found->second;
}

std::string FakeRegionServer::own_key() const {
  return is_removed ? "" : world->identities.at(region).key();
}

absl::StatusOr<std::string> FakeRegionServer::SignWithOwnKey(
    absl::string_view message) const {
  return Sign(world->identities.at(region), world->keyring, message);
}

std::string FakeRegionServer::MemberName(const std::string& key) const {
  for (const auto& [name, identity] : world->identities) {
    if (identity.key() == key && name != region && !distrusted.contains(name))
      return name;
  }
  return "";
}

net::RequestHandle FakeRegionServer::Serve(
    std::shared_ptr<const net::ForwardedRequest> request,
    env::Task authenticated, net::HttpReply reply) {
  served.push_back(*request);
  authenticated();
  handler ? handler(*request, std::move(reply)) : reply({.body = region});
  return nullptr;
}

void FakeRegionServer::ServeCall(const std::string& /*key*/,
                                 const std::string& name,
                                 absl::string_view payload,
                                 server::Reply<std::string> reply) {
  if (name == "echo") reply(std::string(payload));
}

void FakeRegionServer::Dial(
    const std::string& address,
    server::Reply<std::shared_ptr<env::ClientStream>> reply) {
  world->reactor.After(LinkWorld::kDelay,
                       [this, address, reply = std::move(reply)]() mutable {
                         FakeRegionServer& server = world->servers.at(address);
                         if (!server.is_cut_off) reply(world->Connect(server));
                       });
}

FakeRegionServer& LinkWorld::Add(const std::string& region,
                                 const std::string& address) {
  if (!identities.contains(region)) {
    identities[region] = NewIdentity(keyring, entropy);
    addresses[region] = {region, identities[region].key(), {}};
  }
  addresses[region].servers.push_back(address);
  return servers.try_emplace(address, this, region).first->second;
}

std::shared_ptr<env::ClientStream> LinkWorld::Connect(
    FakeRegionServer& server) {
  const auto near = std::make_shared<MemoryStream>();
  const auto far = std::make_shared<MemoryStream>();
  near->reactor = far->reactor = &reactor;
  near->server = far->server = &server;
  near->self = far->peer = near;
  far->self = near->peer = far;
  near->binding = far->binding = absl::StrCat(++connections);
  if (server.behind_proxy) far->binding += " again";
  server.links.Accept(far);
  return near;
}

}  // namespace jaco::regions
