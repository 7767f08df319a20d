#include "jaco/jobs/service/agent_endpoint.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/env/draw_seed.h"
#include "jaco/fsm/feature.h"
#include "jaco/jobs/model/agent_region.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/service/host_work.h"
#include "jaco/jobs/service/job_log.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/jobs/state/mesh/published.h"
#include "jaco/jobs/state/mesh/view.h"

namespace jaco::jobs {
namespace {

constexpr Duration kPollWaitMax = Seconds(5);
// The wait of a down node's poll is divided by this factor, so that the node
// can soon report that it runs no allocations.
constexpr int kDownWaitsShorterBy = 8;
// The maximum work done before yielding to the event loop, and the fixed cost
// of one node. The unit is one allocation examined.
constexpr size_t kEffortPerTurn = 500;
constexpr size_t kEffortOfHost = 10;
constexpr size_t kViewBytesPerEffort = 64;
// Changes to the mesh within this interval reach other nodes as one view.
constexpr Duration kViewPause = Milliseconds(20);
constexpr Duration kViewRoundIntervalMax = Seconds(1);

// Views are sent whole, and one change can affect those of all nodes. A larger
// mesh therefore gets them less often.
Duration ViewRoundInterval(const MeshIndex& mesh) {
  constexpr int64_t kPeerBytes = 100;
  constexpr int64_t kBytesPerMillisecond = 16 << 10;
  const auto hosts = static_cast<int64_t>(mesh.by_subnet.size());
  const int64_t bytes = hosts * (mesh.view_bytes + hosts * kPeerBytes);
  return std::min(Milliseconds(bytes / kBytesPerMillisecond),
                  kViewRoundIntervalMax);
}

server::Applied Answer(std::string bytes) {
  server::Applied applied;
  applied.result.reply = std::move(bytes);
  return applied;
}

absl::Status NotLeading() {
  return MakeError(ErrorCode::kNoLeader, "the leader has changed");
}

absl::Status UnknownHost(const std::string& id) {
  return MakeError(
      ErrorCode::kNotFound,
      absl::StrCat("node ", id,
                   " is not known; it needs an agent token to join again"));
}

// Checks that a new node does not expect another region. A cluster that is not
// a region serves all regions.
absl::Status CheckRegionOfNewHost(const HostFacts& facts,
                                  const std::string& region) {
  const std::string* expected = FindValue(facts.attributes(), kRegionAttribute);
  if (expected == nullptr || region.empty() || *expected == region)
    return absl::OkStatus();
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat("the agent has `region: ",
                   absl::CHexEscape(expected->substr(0, kNameBytesMax)),
                   "`, but its servers are in region ", region,
                   "; correct `region`, or give the agent the servers, token "
                   "and CA of its own region"));
}

// A restart of the agent repairs nothing by itself.
void KeepFaultsWhileProbing(const Host* known, HostFacts& facts) {
  if (!facts.mesh().is_probing()) return;
  MeshFacts& mesh = *facts.mutable_mesh();
  mesh.clear_is_probing();
  if (known == nullptr || !IsReady(*known) ||
      known->facts().mesh().faults().empty())
    return;
  HostFacts merged = facts;
  *merged.mutable_mesh()->mutable_faults() = known->facts().mesh().faults();
  merged.mutable_mesh()->set_reach(known->facts().mesh().reach());
  if (merged.ByteSizeLong() <= kHostFactsBytesMax) facts = std::move(merged);
}

// Moves the facts out of the call's poll.
HostRegister MakeRequest(LeaderCall& call, const Host* known) {
  Poll& poll = *call.mutable_agent()->mutable_poll();
  HostRegister request;
  request.set_host_id(call.agent().host_id());
  request.set_secret_hash(call.agent().secret());
  *request.mutable_facts() = std::move(*poll.mutable_facts());
  KeepFaultsWhileProbing(known, *request.mutable_facts());
  request.set_server_address(call.server_address());
  // Keep the recorded server address. A server's agent calls other servers
  // while its own is down, and those calls carry no server address.
  if (poll.of_server() && call.server_address().empty() && known != nullptr) {
    request.set_server_address(known->server_address());
  }
  if (known == nullptr) request.set_bound_pool(call.bound_pool());
  request.set_start_count(poll.start_count());
  request.set_start_nonce(poll.start_nonce());
  request.set_empty(poll.empty());
  request.set_down_index(poll.down_index());
  return request;
}

// Returns true if a server with this name was removed and none is a member now.
// The node of such a server receives no new tasks, but its current tasks keep
// running.
bool WasRemoved(const fsm::ClusterState& state, const std::string& name) {
  const auto has_name = [&name](const auto& node) {
    return node.second.name() == name;
  };
  return std::none_of(state.nodes().begin(), state.nodes().end(), has_name) &&
         std::any_of(state.removed().begin(), state.removed().end(), has_name);
}

// Returns true if an allocation of the node takes over the disk of `source`.
bool MigratesFrom(const HostIndex& host, const std::string& source) {
  for (const auto& [serial, allocation] : host.unfinished) {
    for (const DiskSource& one : allocation->disk_sources()) {
      if (one.allocation_id() == source) return true;
    }
  }
  return false;
}

}  // namespace

AgentEndpoint::~AgentEndpoint() {
  env::EventLoop& loop = *node_->env().loop;
  for (const auto& [id, waiting] : polls_) loop.Cancel(waiting.timer);
  for (const auto& [id, agent_request] : agent_requests_)
    loop.Cancel(agent_request.timer);
  loop.Cancel(look_);
  loop.Cancel(view_timer_);
}

// Returns the longest time to hold a poll. The leader must respond before the
// follower that forwarded the poll times out.
Duration AgentEndpoint::LongestWait() const {
  const server::NodeOptions& options = node_->options();
  return std::min({kPollWaitMax, options.jobs.heartbeat_ttl / 2,
                   options.limits.propose_timeout / 2});
}

// The linearizable read prevents a deposed leader, or one that has not applied
// its log yet, from telling an agent that its allocations are gone.
void AgentEndpoint::Serve(const std::string& bytes, server::ProposeDone done) {
  LeaderCall call;
  if (!call.ParseFromString(bytes)) {
    return done(MakeError(ErrorCode::kValidationFailed,
                          "the leader does not support this request"));
  }
  node_->Read([this, call = std::move(call),
               done = std::move(done)](const absl::Status& read) mutable {
    if (!read.ok()) return done(read);
    calls_.push_back({std::move(call), std::move(done)});
    LookSoon();
  });
}

void AgentEndpoint::LookSoon() {
  if (look_ != 0 || (calls_.empty() && changed_.empty())) return;
  look_ = node_->env().loop->After(Duration(), [this] { Look(); });
}

// Processes a limited batch of calls and changed nodes, then yields to the
// event loop. One read may confirm thousands of polls, and one command may
// affect hundreds of nodes.
void AgentEndpoint::Look() {
  look_ = 0;
  effort_ = 0;
  while (effort_ < kEffortPerTurn && !(calls_.empty() && changed_.empty())) {
    if (!calls_.empty()) {
      ConfirmedCall next = std::move(calls_.front());
      calls_.pop_front();
      effort_ += EffortFor(next.call.agent().host_id());
      ServeNow(std::move(next.call), std::move(next.done));
    }
    if (changed_.empty()) continue;
    const std::string host_id =
        std::move(changed_.extract(changed_.begin()).value());
    effort_ += EffortFor(host_id);
    const auto waiting = polls_.find(host_id);
    if (waiting != polls_.end() &&
        (HasUpdates(host_id, waiting->second.poll) ||
         HasNewView(host_id, waiting->second.poll))) {
      AnswerPoll(host_id);
    }
  }
  LookSoon();
}

size_t AgentEndpoint::EffortFor(const std::string& host_id) const {
  const JobTables& tables = JobTablesOf(*node_);
  const HostIndex& host = tables.IndexOfHost(host_id);
  const bool is_ingress = host.host != nullptr && host.host->mesh().ingress();
  return kEffortOfHost + host.unfinished.size() +
         (is_ingress ? tables.index().publishing.size() : 0);
}

void AgentEndpoint::ServeNow(LeaderCall call, server::ProposeDone done) {
  if (!leader_->IsLeader()) return done(NotLeading());
  if (call.agent().has_poll())
    return TakePoll(std::move(call), std::move(done));
  if (call.agent().has_result()) {
    return TakeResult(call.agent(), std::move(done));
  }
  if (call.agent().has_disk_request())
    return RelayDiskRequest(call.agent(), std::move(done));
  if (call.agent().has_images())
    return ServeImageCall(call.agent(), std::move(done));
  if (call.has_agent_request()) {
    images_.OnRequest(call.agent_request(), node_->env().clock->Now());
    return AcceptAgentRequest(std::move(*call.mutable_agent_request()),
                              std::move(done));
  }
  if (!call.collect()) {
    return done(MakeError(ErrorCode::kValidationFailed,
                          "the leader does not support this request"));
  }
  leader_->CollectNow();
  done(Answer(""));
}

// ---- Polls.

void AgentEndpoint::TakePoll(LeaderCall call, server::ProposeDone done) {
  const JobTables& tables = JobTablesOf(*node_);
  std::string host_id = call.agent().host_id();
  const Host* known = tables.IndexOfHost(host_id).host;
  if (known == nullptr && !call.may_join()) return done(UnknownHost(host_id));
  if (known == nullptr) {
    const absl::Status fits = CheckRegionOfNewHost(
        call.agent().poll().facts(), node_->options().region.name);
    if (!fits.ok()) return done(fits);
  }
  Command command;
  *command.mutable_host_register() = MakeRequest(call, known);
  HostFacts* facts = command.mutable_host_register()->mutable_facts();
  if (call.agent().poll().of_server() &&
      WasRemoved(node_->state(), facts->name())) {
    WithdrawDrivers(facts);
  }
  if (!node_->state().Has(fsm::Feature::kContainers)) DropLevel8Facts(facts);
  const absl::Status good = CheckRegister(tables, command.host_register());
  if (!good.ok()) return done(good);
  leader_->OnHeartbeat(host_id);
  Poll poll = std::move(*call.mutable_agent()->mutable_poll());
  poll.clear_facts();
  leader_->OnClock(host_id, poll.volumes().unix_ms());
  if (volumes_.OnPoll(host_id, poll)) {
    for (const std::string& id : volumes_.TakeBusyHosts()) OnHostChanged(id);
  }
  if (!poll.usage().empty())
    usage_.Put(host_id, poll.usage(), node_->env().clock->Now());
  std::sort(poll.mutable_marks()->begin(), poll.mutable_marks()->end());
  if (!WouldChangeHost(tables, command.host_register())) {
    return Hold(host_id, std::move(poll), std::move(done));
  }
  ProposeJobs(
      *node_, {.identity = "system"}, std::move(command),
      [this, host_id = std::move(host_id), poll = std::move(poll),
       done = std::move(done)](const absl::StatusOr<Outcome>& outcome) mutable {
        if (!outcome.ok()) return done(outcome.status());
        Hold(host_id, std::move(poll), std::move(done));
      });
}

void AgentEndpoint::Hold(const std::string& host_id, Poll poll,
                         server::ProposeDone done) {
  // An agent only waits for its latest poll. Fail the earlier one, so that no
  // client request is delivered through it and lost.
  if (auto earlier = polls_.extract(host_id)) {
    node_->env().loop->Cancel(earlier.mapped().timer);
    earlier.mapped().done(
        MakeError(ErrorCode::kTimeout,
                  "a newer poll from this node has replaced this one"));
  }
  Duration wait = std::min(Nanoseconds(poll.wait_ns()), LongestWait());
  if (poll.down_index() != 0) wait = wait / kDownWaitsShorterBy;
  const bool at_once = wait <= Duration() || HasUpdates(host_id, poll) ||
                       (!AwaitsViewRound(host_id) && HasNewView(host_id, poll));
  WaitingPoll& waiting = polls_[host_id];
  waiting = {std::move(poll), std::move(done)};
  if (at_once) return AnswerPoll(host_id);
  waiting.timer =
      node_->env().loop->After(wait, [this, host_id] { AnswerPoll(host_id); });
}

bool AgentEndpoint::HasUpdates(const std::string& host_id,
                               const Poll& poll) const {
  const HostIndex& host = JobTablesOf(*node_).IndexOfHost(host_id);
  return !leader_->IsLeader() || host.host == nullptr ||
         host.host->down_index() != poll.down_index() ||
         unsent_.contains(host_id) || !HasCurrentAssignments(host, poll) ||
         volumes_.HasUpdates(*host.host, poll);
}

bool AgentEndpoint::HasNewView(const std::string& host_id,
                               const Poll& poll) const {
  const JobTables& tables = JobTablesOf(*node_);
  const Host* host = tables.IndexOfHost(host_id).host;
  return host != nullptr && MeshViewMark(tables, *host) != poll.view_mark();
}

// Returns true if OnViewsChanged is going to look at the node's poll.
bool AgentEndpoint::AwaitsViewRound(const std::string& host_id) const {
  if (view_timer_ == 0) return false;
  const Host* host = JobTablesOf(*node_).FindHost(host_id);
  return host != nullptr && host->has_mesh();
}

void AgentEndpoint::AnswerPoll(const std::string& host_id) {
  WaitingPoll waiting = std::move(polls_.extract(host_id).mapped());
  node_->env().loop->Cancel(waiting.timer);
  if (!leader_->IsLeader()) return waiting.done(NotLeading());
  const JobTables& tables = JobTablesOf(*node_);
  const HostIndex& host = tables.IndexOfHost(host_id);
  if (host.host == nullptr) return waiting.done(UnknownHost(host_id));
  Work work;
  FillWork(tables, host, waiting.poll, &work);
  volumes_.Fill(*host.host, waiting.poll, &work);
  if (work.has_view())
    effort_ += work.view().ByteSizeLong() / kViewBytesPerEffort;
  TellServers(&work);
  work.set_down_index(host.host->down_index());
  work.set_wait_ns(LongestWait().nanoseconds());
  if (auto unsent = unsent_.extract(host_id)) {
    for (auto& [id, agent_request] : unsent.mapped()) {
      *work.add_agent_requests() = std::move(agent_request);
    }
  }
  waiting.done(Answer(work.SerializeAsString()));
}

void AgentEndpoint::TellServers(Work* work) const {
  constexpr size_t kServersMax = 16;
  const Index& index = JobTablesOf(*node_).index();
  std::set<std::string> servers = {node_->api_address()};
  for (const std::string& server : index.servers) {
    if (servers.size() == kServersMax) break;
    servers.insert(server);
  }
  servers.erase("");
  work->mutable_servers()->Add(servers.begin(), servers.end());
  for (const fsm::Authority& one : node_->state().cluster()->authorities()) {
    work->mutable_authorities()->append(one.certificate());
  }
}

void AgentEndpoint::OnHostChanged(const std::string& host_id) {
  if (polls_.contains(host_id)) changed_.insert(host_id);
}

void AgentEndpoint::OnStateMoved() {
  if (!leader_->IsLeader()) {
    for (const auto& [host_id, waiting] : polls_) changed_.insert(host_id);
    volumes_.OnLeadershipLost();
  }
  for (const std::string& id : volumes_.TakeBusyHosts()) OnHostChanged(id);
  const JobTables& tables = JobTablesOf(*node_);
  const uint64_t mark =
      tables.index().mesh.mark ^ (KeepsClientAddresses(tables) ? 1 : 0);
  if (std::exchange(mesh_mark_, mark) != mark && view_timer_ == 0 &&
      has_polls()) {
    const Duration pause =
        std::max(kViewPause, next_view_round_ - node_->env().clock->Now());
    if (pause > kViewPause)
      JACO_RARE("jobs: the views of a large mesh are paced");
    view_timer_ = node_->env().loop->After(pause, [this] { OnViewsChanged(); });
  }
  LookSoon();
}

void AgentEndpoint::OnViewsChanged() {
  view_timer_ = 0;
  const MeshIndex& mesh = JobTablesOf(*node_).index().mesh;
  next_view_round_ = node_->env().clock->Now() + ViewRoundInterval(mesh);
  for (const auto& [subnet, host] : mesh.by_subnet) OnHostChanged(host->id());
  LookSoon();
}

// ---- Client requests.

void AgentEndpoint::AcceptAgentRequest(AgentRequest agent_request,
                                       server::ProposeDone done) {
  const JobTables& tables = JobTablesOf(*node_);
  const Allocation* allocation =
      tables.FindAllocation(agent_request.allocation_id());
  if (allocation == nullptr && agent_request.host_id().empty()) {
    return done(MakeError(ErrorCode::kNotFound,
                          absl::StrCat("Unknown allocation \"",
                                       agent_request.allocation_id(), "\"")));
  }
  if (agent_requests_.size() >= kAgentRequestsMax) {
    return done(
        MakeError(ErrorCode::kRateLimited,
                  "too many requests are waiting for agents; try again later"));
  }
  const std::string host_id =
      allocation == nullptr ? agent_request.host_id() : allocation->host_id();
  const Host* host = tables.FindHost(host_id);
  absl::Status silent =
      MakeError(ErrorCode::kPeerUnreachable,
                absl::StrCat("No path to node: the agent of ",
                             host == nullptr ? host_id : host->facts().name(),
                             " is not responding"));
  if (host == nullptr || (!IsReady(*host) && !polls_.contains(host_id))) {
    return done(std::move(silent));
  }
  const uint64_t id = env::DrawSeed(*node_->env().entropy);
  agent_request.set_id(id);
  unsent_[host_id][id] = std::move(agent_request);
  const Duration timeout =
      std::min(kPollWaitMax, node_->options().limits.propose_timeout / 2);
  agent_requests_[id] = {
      host_id, std::move(done),
      node_->env().loop->After(timeout, [this, id, silent = std::move(silent)] {
        FinishAgentRequest(id, silent);
      })};
  if (polls_.contains(host_id)) AnswerPoll(host_id);
}

void AgentEndpoint::RelayDiskRequest(const AgentCall& call,
                                     server::ProposeDone done) {
  const JobTables& tables = JobTablesOf(*node_);
  const AgentRequest& request = call.disk_request();
  const Host* reader = tables.FindHostBySecret(call.secret());
  if (reader == nullptr || !request.has_disk() ||
      !MigratesFrom(tables.IndexOfHost(reader->id()),
                    request.allocation_id())) {
    return done(MakeError(ErrorCode::kPermissionDenied,
                          "no allocation of this node migrates that disk"));
  }
  const Allocation* source = tables.FindAllocation(request.allocation_id());
  const Host* holder =
      source == nullptr ? nullptr : tables.FindHost(source->host_id());
  if (holder == nullptr ||
      (!IsReady(*holder) && !polls_.contains(holder->id()))) {
    return done(
        MakeError(ErrorCode::kNotFound,
                  "the previous allocation is purged or its node is down"));
  }
  AcceptAgentRequest(
      request, [done = std::move(done)](
                   const absl::StatusOr<server::Applied>& result) mutable {
        if (!result.ok()) return done(result.status());
        Work work;
        work.mutable_result()->ParseFromString(result->result.reply);
        done(Answer(work.SerializeAsString()));
      });
}

// The failure of another node is a result, so that the agent keeps its server.
void AgentEndpoint::ServeImageCall(const AgentCall& call,
                                   server::ProposeDone done) {
  auto [request, result] =
      images_.Decide(JobTablesOf(*node_), call, node_->env().clock->Now());
  auto respond = [done = std::move(done)](
                     const absl::StatusOr<server::Applied>& applied) mutable {
    Work work;
    work.mutable_result()->set_error(std::string(applied.status().message()));
    if (applied.ok())
      work.mutable_result()->ParseFromString(applied->result.reply);
    done(Answer(work.SerializeAsString()));
  };
  if (request.host_id().empty())
    return respond(Answer(result.SerializeAsString()));
  AcceptAgentRequest(std::move(request), std::move(respond));
}

void AgentEndpoint::TakeResult(const AgentCall& call,
                               server::ProposeDone done) {
  const Host* host = JobTablesOf(*node_).FindHostBySecret(call.secret());
  const auto agent_request = agent_requests_.find(call.result().id());
  if (host != nullptr && agent_request != agent_requests_.end() &&
      agent_request->second.host_id == host->id()) {
    FinishAgentRequest(agent_request->first,
                       Answer(call.result().SerializeAsString()));
  }
  done(Answer(""));
}

void AgentEndpoint::FinishAgentRequest(uint64_t id,
                                       absl::StatusOr<server::Applied> result) {
  PendingAgentRequest agent_request =
      std::move(agent_requests_.extract(id).mapped());
  node_->env().loop->Cancel(agent_request.timer);
  if (const auto unsent = unsent_.find(agent_request.host_id);
      unsent != unsent_.end()) {
    unsent->second.erase(id);
    if (unsent->second.empty()) unsent_.erase(unsent);
  }
  agent_request.done(std::move(result));
}

}  // namespace jaco::jobs
