#include "jaco/regions/region_calls.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/region_routing.h"
#include "jaco/regions/region_key.h"

namespace jaco::regions {

const std::string& RegionCalls::region() const {
  const Region* const self = state().self();
  return self != nullptr ? self->name() : node_->options().region.name;
}

void RegionCalls::Handle(std::string name, Handler handler) {
  HandleOpenly(
      std::move(name), [this, handler = std::move(handler)](
                           const std::string& key, absl::string_view payload,
                           Reply reply) mutable {
        const Region* const from = state().MemberWithKey(key);
        if (from != nullptr) return handler(*from, payload, std::move(reply));
        reply(MakeError(
            ErrorCode::kPeerUntrusted,
            absl::StrCat("region ", region(), " does not trust the caller")));
      });
}

void RegionCalls::HandleOpenly(std::string name, OpenHandler handler) {
  JACO_CHECK(handlers_.emplace(std::move(name), std::move(handler)).second);
}

void RegionCalls::Serve(const std::string& key, const std::string& name,
                        absl::string_view payload, Reply reply) {
  const auto handler = handlers_.find(name);
  if (handler != handlers_.end())
    return handler->second(key, payload, std::move(reply));
  reply(MakeError(ErrorCode::kNotFound,
                  absl::StrCat("region ", region(), " does not know the call ",
                               net::QuotedForMessage(name), "; upgrade it")));
}

void RegionCalls::Call(absl::string_view region, const std::string& name,
                       std::string payload, Duration timeout, Reply reply) {
  const auto to = Find(region);
  if (!to.ok()) return node_->Refuse(to.status(), std::move(reply));
  Call(*to, name, std::move(payload), timeout, std::move(reply));
}

void RegionCalls::Call(const server::RegionAddress& to, const std::string& name,
                       std::string payload, Duration timeout, Reply reply) {
  server::RegionPeer* const peer = node_->options().region.peer;
  if (peer == nullptr)
    return node_->Refuse(net::NoPathToRegion(to.name, ""), std::move(reply));
  peer->Call(to, name, std::move(payload), timeout, std::move(reply));
}

absl::StatusOr<server::RegionAddress> RegionCalls::Find(
    absl::string_view region) const {
  const auto member = state().MemberNamed(region);
  if (!member.ok()) return member.status();
  return AddressOf(**member);
}

std::string RegionCalls::own_key() const {
  const auto& identity = state().identity();
  const bool usable = identity && !identity->detached() &&
                      node_->lifecycle() == server::Lifecycle::kMember;
  return usable ? identity->key() : "";
}

absl::StatusOr<std::string> RegionCalls::SignWithOwnKey(
    absl::string_view message) const {
  if (own_key().empty() || node_->keyring() == nullptr) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     "the server belongs to no federation");
  }
  return Sign(*state().identity(), *node_->keyring(), message);
}

server::RegionAddress AddressOf(const Region& region) {
  server::RegionAddress address = {region.name(), region.key(), {}};
  for (const RegionServer& server : region.servers())
    address.servers.push_back(server.address());
  const std::string& given = region.join_address();
  if (!given.empty() && std::ranges::count(address.servers, given) == 0)
    address.servers.push_back(given);
  return address;
}

absl::Status ParsePayload(absl::string_view payload,
                          google::protobuf::Message* message) {
  if (payload.size() <= static_cast<size_t>(std::numeric_limits<int>::max()) &&
      message->ParseFromArray(payload.data(), static_cast<int>(payload.size())))
    return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   "another region has sent an invalid message");
}

}  // namespace jaco::regions
