#include "jaco/regions/region_monitor.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/raft/raft.h"
#include "jaco/regions/federation_service.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::regions {
namespace {

constexpr char kExchangeCall[] = "exchange";
constexpr Duration kExchangeTimeout = Seconds(5);

std::string AddressList(const Region& region) {
  std::string list;
  for (const RegionServer& server : region.servers())
    absl::StrAppend(&list, " ", server.address());
  return list;
}

// Returns true if `seen` would keep another region from taking this region's
// own row, as happens after this region has lost writes.
bool Shadows(const Region& seen, const Region& self) {
  return seen.key() == self.key() && !seen.removed() &&
         seen.version() >= self.version() &&
         AddressList(seen) != AddressList(self);
}

// Covers only what a merge and Shadows compare, so that builds with different
// fields agree.
std::string DigestOfRows(const FederationState& state) {
  server::Sha256 digest;
  for (const auto& [key, region] : state.rows())
    digest.Add(absl::StrCat(key, region.removed() ? "-" : "+", region.version(),
                            AddressList(region)));
  return digest.Finish();
}

}  // namespace

absl::string_view StateName(RegionView::State state) {
  switch (state) {
    case RegionView::State::kLocal:
      return "local";
    case RegionView::State::kAlive:
      return "alive";
    case RegionView::State::kUnreachable:
      return "unreachable";
    case RegionView::State::kUnknown:
      break;
  }
  return "unknown";
}

RegionMonitor::RegionMonitor(server::NodeHandle* node, RegionCalls* calls,
                             server::OperatorApi* operators)
    : node_(node), calls_(*calls), operators_(*operators) {
  calls->HandleOpenly(kExchangeCall,
                      std::bind_front(&RegionMonitor::Serve, this));
  node->WatchRows(std::string(fsm::RowTraits<Region>::kPrefix),
                  [this](raft::LogIndex, auto) { Arm(Duration()); });
}

void RegionMonitor::Wake() {
  if (state().identity()) Arm(Duration());
}

void RegionMonitor::Arm(Duration delay) {
  env::EventLoop& loop = *node_->env().loop;
  loop.Cancel(timer_);
  timer_ = loop.After(delay, [this] { Tick(); });
}

void RegionMonitor::Tick() {
  if (!state().identity()) return;
  Arm(kInterval);
  const std::string own_key = calls_.own_key();
  if (own_key.empty()) return;
  AnnounceThisServer();
  std::erase_if(contacts_, [this](const auto& contact) {
    const auto row = state().rows().find(contact.first);
    return !contact.second.calling &&
           (row == state().rows().end() || row->second.removed());
  });
  for (const auto& [key, region] : state().rows()) {
    if (key == own_key || region.removed()) continue;
    const Contact& contact = contacts_[key];
    const bool is_told =
        state().has_left() && contact.knows_removal_of == own_key;
    if (!contact.calling && !is_told) Call(region);
  }
}

void RegionMonitor::AnnounceThisServer() {
  const Region* const self = state().self();
  if (self == nullptr) return;
  FederationChange change;
  FederationChange::Announce& announce = *change.mutable_announce();
  const RegionServer& own = *announce.mutable_server() = OwnServer(*node_);
  bool is_current = self->servers_size() == FederationState::kServersMax;
  for (const RegionServer& server : self->servers()) {
    if (!node_->state().nodes().contains(server.id()))
      announce.add_gone(server.id());
    if (server.id() == own.id()) is_current = server.address() == own.address();
  }
  if (!node_->state().nodes().contains(own.id())) return;
  if (!is_current || announce.gone_size() > 0) Propose(std::move(change));
}

void RegionMonitor::Call(const Region& region) {
  Contact& contact = contacts_[region.key()];
  contact.calling = true;
  Exchange request;
  request.set_digest(DigestOfRows(state()));
  if (request.digest() != contact.digest)
    *request.mutable_regions() = SharedRows(state(), state().has_left());
  calls_.Call(AddressOf(region), kExchangeCall, request.SerializeAsString(),
              kExchangeTimeout,
              std::bind_front(&RegionMonitor::OnResponse, this, region,
                              calls_.own_key()));
}

void RegionMonitor::OnResponse(const Region& region, const std::string& own_key,
                               const absl::StatusOr<std::string>& payload) {
  Contact& contact = contacts_[region.key()];
  contact.calling = false;
  if (own_key != calls_.own_key()) return;
  Exchange response;
  const absl::Status status =
      payload.ok() ? ParsePayload(*payload, &response) : payload.status();
  if (!status.ok()) return OnFailure(region, status);
  for (const Region& row : response.regions()) {
    if (row.key() == own_key && row.removed())
      contact.knows_removal_of = own_key;
  }
  MergeFrom(region.key(), response.regions());
  if (!response.has_status()) {
    return OnFailure(region, MakeError(ErrorCode::kPeerUntrusted,
                                       "it is no longer federated with this "
                                       "region"));
  }
  if (!contact.responded) {
    node_->env().logger->Write(
        LogLevel::kInfo, "regions",
        absl::StrCat("region ", region.name(), " is reachable"));
  }
  contact.responded = true;
  contact.error.clear();
  contact.last_contact = node_->env().clock->WallNow();
  contact.digest = response.digest();
  contact.status = response.status();
  if (on_contact_ && state().MemberWithKey(region.key()) != nullptr)
    on_contact_(region, response.status());
}

void RegionMonitor::OnFailure(const Region& region,
                              const absl::Status& status) {
  Contact& contact = contacts_[region.key()];
  if (contact.error.empty() && state().MemberWithKey(region.key()) != nullptr) {
    node_->env().logger->Write(
        LogLevel::kWarning, "regions",
        absl::StrCat("region ", region.name(),
                     " is unreachable: ", status.message()));
  }
  contact.responded = false;
  contact.error =
      std::string(absl::StripSuffix(status.message(), server::kMayTakeEffect));
  contact.digest.clear();
}

void RegionMonitor::Serve(const std::string& key, absl::string_view payload,
                          RegionCalls::Reply reply) {
  Exchange request, response;
  if (absl::Status status = ParsePayload(payload, &request); !status.ok())
    return reply(status);
  const auto caller = state().rows().find(key);
  if (caller == state().rows().end()) {
    return reply(MakeError(ErrorCode::kPeerUntrusted,
                           "it has not heard of this region yet"));
  }
  if (state().MemberWithKey(key) != nullptr) {
    MergeFrom(key, request.regions());
    response.set_digest(DigestOfRows(state()));
    if (response.digest() != request.digest())
      *response.mutable_regions() = SharedRows(state());
    *response.mutable_status() = OwnStatus();
  } else if (caller->second.removed()) {
    // A removed region learns only of its own removal.
    *response.add_regions() = caller->second;
  } else {
    *response.mutable_regions() = SharedRows(state(), /*only_removed=*/true);
  }
  reply(response.SerializeAsString());
}

void RegionMonitor::MergeFrom(const std::string& key, const Regions& regions) {
  if (state().MemberWithKey(key) == nullptr) return;
  FederationChange change;
  change.mutable_merge()->set_from(key);
  *change.mutable_merge()->mutable_regions() = state().NewsIn(regions);
  if (change.merge().regions_size() > 0) return Propose(std::move(change));
  // Only the leader can tell that its own row is not just late. Each
  // announcement raises the version, until it is the highest again.
  const raft::Raft* const raft = node_->raft();
  if (raft == nullptr || raft->role() != raft::Role::kLeader) return;
  for (const Region& seen : regions) {
    if (!Shadows(seen, *state().self())) continue;
    FederationChange again;
    *again.mutable_announce()->mutable_server() = OwnServer(*node_);
    return Propose(std::move(again));
  }
}

// What is dropped or fails here is proposed again after the next exchange.
void RegionMonitor::Propose(FederationChange change) {
  if (std::exchange(proposing_, true)) return;
  change.set_own_key(calls_.own_key());
  node_->Propose({.identity = "system"}, FederationState::CommandOf(change),
                 [this](const auto&, raft::LogIndex) { proposing_ = false; });
}

RegionStatus RegionMonitor::OwnStatus() const {
  const server::AgentInfo info = operators_.Agent();
  const std::string& authority = node_->options().region.authority;
  RegionStatus status;
  status.set_leader(info.leader);
  status.set_feature_level(node_->state().feature_level());
  status.set_authority(authority.empty() ? calls_.region() : authority);
  if (describe_copy_) *status.mutable_copy() = describe_copy_();
  for (const server::AgentNode& node : info.nodes) {
    RegionStatus::Server& server = *status.add_servers();
    server.set_id(node.id);
    server.set_name(node.name);
    server.set_address(node.address);
    server.set_status(node.status);
    server.set_version(node.version);
    server.set_down(node.down);
  }
  return status;
}

RegionView RegionMonitor::ViewOf(const Region& member) const {
  RegionView view = {member};
  const auto found = contacts_.find(member.key());
  if (found == contacts_.end()) return view;
  const Contact& contact = found->second;
  if (contact.responded) view.state = RegionView::State::kAlive;
  if (!contact.error.empty()) view.state = RegionView::State::kUnreachable;
  view.error = contact.error;
  view.last_contact = contact.last_contact;
  view.status = contact.status;
  return view;
}

std::vector<RegionView> RegionMonitor::Views() const {
  if (calls_.region().empty()) return {};
  std::vector<RegionView> views(1);
  if (state().self() != nullptr) views[0].region = *state().self();
  views[0].region.set_name(calls_.region());
  views[0].state = RegionView::State::kLocal;
  views[0].status = OwnStatus();
  for (const Region* member : state().Members())
    views.push_back(ViewOf(*member));
  std::ranges::stable_sort(
      views, {}, [](const RegionView& view) { return view.region.name(); });
  return views;
}

void RegionMonitor::Collect(Metrics* metrics) {
  for (const Region* member : state().Members()) {
    const auto contact = contacts_.find(member->key());
    AddGauge("jaco_region_reachable",
             "1 if another region responded to this server's last call.",
             contact != contacts_.end() && contact->second.responded, metrics,
             {{"region", member->name()}});
  }
}

}  // namespace jaco::regions
