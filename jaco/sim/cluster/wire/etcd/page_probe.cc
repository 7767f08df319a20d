#include "jaco/sim/cluster/wire/etcd/page_probe.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/app/make_etcd_backend.h"
#include "jaco/app/server_app.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/etcd/etcd_version.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"

namespace jaco::sim::etcd_wire {

std::string PageProbe::DrawTarget(Prng& prng) {
  if (prng.Chance(1, 30)) return "/metrics";
  std::string target =
      Pick(prng, {"/version", "/health", "/health", "/health", "/livez",
                  "/readyz", "/readyz", "/readyz/linearizable_read",
                  "/readyz/data_corruption", "/readyz/non_learner",
                  "/livez/serializable_read", "/livez/non_learner"});
  const char* separator = "?";
  for (const char* parameter :
       {"verbose",
        prng.Chance(2, 3) ? "serializable=true" : "serializable=false",
        "exclude=NOSPACE", "exclude=CORRUPT", "exclude=linearizable_read",
        "exclude=data_corruption"}) {
    if (!prng.Chance(1, 3)) continue;
    absl::StrAppend(&target, std::exchange(separator, "&"), parameter);
  }
  return target;
}

PageProbe::PageProbe(World& world, NodeNumber node, std::string target,
                     Prng prng)
    : world_(world), rig_(prng) {
  const server::Server& server = *world.node(node).server();
  for (const auto& [key, alarm] :
       server.state().Get<fsm::AlarmState>().alarms()) {
    alarms_.emplace_back(alarm.type() == etcdserverpb::NOSPACE ? "NOSPACE"
                                                               : "CORRUPT");
  }
  if (const raft::Raft* raft = server.raft()) {
    has_leader_ = raft->leader() != raft::kNoNode;
    lacks_members_ = world.node(node).server()->keys().LacksMemberQuorum();
    is_leader_ = raft->role() == raft::Role::kLeader;
    commit_ = raft->commit().value();
    applied_ = raft->applied().value();
  }
  const auto founders = static_cast<NodeNumber>(world.options().servers);
  for (NodeNumber other = 1; other <= founders; ++other) {
    if (world.node(other).up()) continue;
    starts_of_down_[other] = world.node(other).starts();
  }
  // The pages use neither the loop nor the disk of the backend.
  rig_.backend() = app::MakeEtcdBackend({}, {}, world.node(node).app());
  exchange_ = rig_.Ask(rig_.Connect(rig_.DrawProtocol()),
                       {.method = "GET", .target = std::move(target)});
}

bool PageProbe::Asks(absl::string_view part) const {
  return absl::StrContains(exchange_->target, part);
}

// Returns true if a majority of fixed voters has been down since the request.
bool PageProbe::LacksQuorum() const {
  const SwarmOptions& options = world_.options();
  if (options.lease_reads || options.voter_policy || options.walk ||
      options.MembersChange()) {
    return false;
  }
  const auto down =
      std::ranges::count_if(starts_of_down_, [this](const auto& node) {
        return world_.node(node.first).starts() == node.second;
      });
  return 2 * down > options.servers;
}

bool PageProbe::Poll() {
  rig_.Settle();
  if (exchange_->state == Exchange::State::kOpen) return false;
  const bool is_json = Asks("/version") || Asks("/health");
  rig_.Expect(absl::StartsWith(exchange_->Field("content-type"),
                               is_json ? "application/json" : "text/plain"),
              "a page has its content type", *exchange_);
  if (Asks("/version")) {
    CheckVersion();
  } else if (Asks("/metrics")) {
    CheckMetrics();
  } else if (Asks("/health")) {
    CheckHealth();
  } else if (Asks("/livez/non_learner")) {
    rig_.ExpectResponse(*exchange_, 404, "404 page not found\n");
  } else if (Asks("/livez")) {
    CheckList({"serializable_read"});
  } else if (Asks("/readyz/")) {
    const std::string path =
        exchange_->target.substr(0, exchange_->target.find('?'));
    CheckList({path.substr(path.rfind('/') + 1)});
  } else {
    std::vector<std::string> checks = {"data_corruption", "serializable_read",
                                       "linearizable_read", "non_learner"};
    std::erase_if(checks, [this](const auto& name) { return Asks(name); });
    CheckList(checks);
  }
  return true;
}

void PageProbe::CheckVersion() {
  rig_.ExpectResponse(
      *exchange_, 200,
      absl::StrCat(R"({"etcdserver":")", server::kEtcdVersion,
                   R"(","etcdcluster":")",
                   commit_ == 0 ? "not_decided" : server::kEtcdClusterVersion,
                   R"(","storage":")", server::kEtcdClusterVersion, "\"}"));
}

void PageProbe::CheckMetrics() {
  std::map<absl::string_view, absl::string_view> series;
  for (const absl::string_view line :
       absl::StrSplit(exchange_->body, '\n', absl::SkipEmpty())) {
    if (line[0] == '#') continue;
    const size_t space = line.rfind(' ');
    const bool is_new =
        series.emplace(line.substr(0, space), line.substr(space + 1)).second;
    if (is_new && !absl::StartsWith(line, "nomad_")) continue;
    rig_.Expect(
        false,
        absl::StrCat(
            "/metrics has no duplicate series and none about jobs, but it has ",
            line));
  }
  const std::pair<const char*, uint64_t> expected[] = {
      {"etcd_server_has_leader", has_leader_ && !lacks_members_},
      {"etcd_server_is_leader", is_leader_},
      {"etcd_server_proposals_committed_total", commit_},
      {"etcd_server_proposals_applied_total", applied_}};
  for (const auto& [name, value] : expected) {
    rig_.Expect(
        exchange_->status == 200 && series[name] == absl::StrCat(value),
        absl::StrCat(name, " is ", value, ", not '", series[name], "'"));
  }
}

void PageProbe::CheckHealth() {
  const std::string unhealthy = R"({"health":"false","reason":")";
  for (const std::string& alarm : alarms_) {
    if (Asks(alarm)) continue;
    return rig_.ExpectResponse(*exchange_, 503,
                               absl::StrCat(unhealthy, "ALARM ", alarm, "\"}"));
  }
  const bool needs_quorum = !Asks("serializable=true");
  if (needs_quorum && !has_leader_) {
    return rig_.ExpectResponse(*exchange_, 503,
                               unhealthy + "RAFT NO LEADER\"}");
  }
  if (exchange_->status == 503 &&
      absl::StartsWith(exchange_->body, unhealthy + "RANGE ERROR:")) {
    return;
  }
  rig_.ExpectResponse(*exchange_, 200, R"({"health":"true","reason":""})");
  rig_.Expect(!needs_quorum || !LacksQuorum(),
              "a server without a quorum is unhealthy", *exchange_);
}

// Faults may make a read fail, so the response says which checks have failed.
void PageProbe::CheckList(const std::vector<std::string>& checks) {
  const std::string& body = exchange_->body;
  std::string lines;
  bool has_failure = false;
  for (const std::string& name : checks) {
    const size_t at = body.find(absl::StrCat("[-]", name, " failed: "));
    const bool failed = at != std::string::npos;
    has_failure |= failed;
    lines += failed ? body.substr(at, body.find('\n', at) + 1 - at)
                    : absl::StrCat("[+]", name, " ok\n");
    if (name == "data_corruption") {
      rig_.Expect(failed == (std::ranges::count(alarms_, "CORRUPT") > 0),
                  "data_corruption follows the CORRUPT alarm", *exchange_);
    } else if (name == "linearizable_read") {
      rig_.Expect(failed || !LacksQuorum(),
                  "a server without a quorum is not ready", *exchange_);
    }
  }
  if (has_failure) return rig_.ExpectResponse(*exchange_, 503, lines);
  rig_.ExpectResponse(*exchange_, 200, Asks("verbose") ? lines + "ok" : "ok");
}

}  // namespace jaco::sim::etcd_wire
