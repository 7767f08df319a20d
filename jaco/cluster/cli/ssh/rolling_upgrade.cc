#include "jaco/cluster/cli/ssh/rolling_upgrade.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/command_words.h"
#include "jaco/cluster/cli/ssh/context_setup.h"
#include "jaco/cluster/cli/ssh/host_scripts.h"
#include "jaco/cluster/cli/ssh/managed_host.h"

namespace jaco::cmd {
namespace {

// An upgraded host must stay healthy for this long with the same processes,
// because the leader learns late that a server or agent keeps crashing.
constexpr absl::Duration kSettleTime = absl::Seconds(10);

// Returns true if dpkg has stopped in the middle of an installation, as after a
// power failure.
bool IsHalfInstalled(const ManagedHost& host) {
  const std::string state = host.facts.Text("package");
  return state == "unpacked" || state.starts_with("half-");
}

bool IsAgentOnly(const ManagedHost& host) {
  return !AgentOnlyNodeId(host.facts).empty();
}

bool IsLeaderHost(const ManagedHost& host, const HostReport& report) {
  return !IsAgentOnly(host) &&
         report.Document("status")["leader"].Text() == host.name;
}

class RollingUpgrade {
 public:
  RollingUpgrade(CliSession& session, const HostOptions& options,
                 absl::Duration timeout)
      : session_(session),
        destinations_(options.hosts),
        packages_(options.package, ArchiveDirectory()),
        timeout_(timeout) {}

  absl::Status Run() {
    if (absl::Status read = ReadContext(); !read.ok()) return read;
    auto hosts = CheckHosts(session_, destinations_, [this](ManagedHost& host) {
      return CheckHost(host);
    });
    if (!hosts.ok()) return hosts.status();
    hosts_ = *std::move(hosts);
    for (ManagedHost& host : hosts_) {
      if (!IsAgentOnly(host)) continue;
      if (absl::Status known = AssignObserver(host); !known.ok()) return known;
    }
    std::stable_sort(hosts_.begin(), hosts_.end(),
                     [](const ManagedHost& a, const ManagedHost& b) {
                       return Rank(a) < Rank(b);
                     });
    for (const ManagedHost& host : hosts_) {
      const absl::Status status = Upgrade(host);
      if (status.ok()) continue;
      return WithAdvice(
          status,
          absl::StrCat(
              "The upgrade has stopped at ", ShowBytes(host.name),
              ". Run `jaco doctor` and `journalctl -u jacod -u "
              "jaco-agent` there, and then repeat this command. To go on "
              "despite a broken job, name only the remaining hosts."));
    }
    return absl::OkStatus();
  }

  int PrintResult() {
    std::set<std::string> others;
    for (const Json& server : health_.Document("status")["nodes"].Items()) {
      others.insert(server["hostname"].Text());
    }
    for (const Json& node : health_.Document("nodes").Items()) {
      others.insert(node["Name"].Text());
    }
    for (const ManagedHost& host : hosts_) others.erase(host.name);
    const int64_t nodes = std::ranges::count_if(hosts_, IsAgentOnly);
    const int64_t servers = std::ssize(hosts_) - nodes;
    std::vector<std::string> counts;
    if (servers > 0) counts.push_back(Counted(servers, "server"));
    if (nodes > 0)
      counts.push_back(Counted(nodes, "node") + " without a server");
    std::string text = Line("jaco ", health_.Text("version"), " runs on ",
                            absl::StrJoin(counts, " and "), ".");
    if (!others.empty()) {
      text += Line("Not part of this upgrade: ", absl::StrJoin(others, ", "));
    }
    return session_.Say(text);
  }

 private:
  // A broken installation is repaired first. Hosts that an earlier run has
  // upgraded come next, so that they are checked before any other is changed.
  static int Rank(const ManagedHost& host) {
    if (IsHalfInstalled(host)) return 0;
    if (host.runs_package()) return 1;
    if (IsAgentOnly(host)) return 4;
    return IsLeaderHost(host, host.facts) ? 3 : 2;
  }

  // What is broken then may be the result of the earlier run.
  bool IsResumed() const {
    return std::ranges::any_of(hosts_, &ManagedHost::runs_package) &&
           !std::ranges::all_of(hosts_, &ManagedHost::runs_package);
  }

  absl::Status ReadContext() {
    if (!destinations_.empty() && session_.client().context_name().empty()) {
      return absl::OkStatus();
    }
    auto context = ContextOfSession(session_);
    if (!context.ok()) return context.status();
    context_ = *context;
    cluster_id_ = context->cluster_id;
    session_.Tell(Line("Using context \"", context->name, "\" (",
                       context->Addresses(), ")"));
    if (!destinations_.empty()) return absl::OkStatus();
    const auto status =
        CallContext(session_.world(), *context, {"GET", "/v1/cluster/status"});
    if (!status.ok()) return status.status();
    UpdateContextServers(*status, *context);
    for (const ContextServer& server : context->servers) {
      if (server.ssh.empty()) {
        return MakeError(
            ErrorCode::kValidationFailed,
            absl::StrCat("the context has no SSH destination for the server ",
                         ShowBytes(server.name),
                         "; add it with `jaco context add ", context->name,
                         " USER@HOST`, or name the hosts to upgrade"));
      }
      destinations_.push_back(server.ssh);
    }
    return absl::OkStatus();
  }

  absl::Status CheckHost(ManagedHost& host) {
    const std::string id = MemberClusterId(host.facts);
    if (cluster_id_.empty()) cluster_id_ = id;
    if (id.empty() && !IsHalfInstalled(host) && !IsAgentOnly(host)) {
      return MakeError(ErrorCode::kConflict,
                       "the host runs neither a server of a cluster nor an "
                       "agent that has joined one through agent_servers; see "
                       "`systemctl status jacod jaco-agent` and `jaco cluster "
                       "status` there");
    }
    if (!id.empty() && id != cluster_id_) {
      return CheckHostIsFree(host.facts, cluster_id_);
    }
    return ChoosePackage(packages_, host);
  }

  absl::StatusOr<const SshHost*> FindObserver() {
    for (const ManagedHost& host : hosts_) {
      if (!MemberClusterId(host.facts).empty()) return host.ssh.get();
    }
    if (other_member_ == nullptr) {
      auto member = ConnectToMember(session_, context_);
      if (!member.ok()) return member.status();
      other_member_ = *std::move(member);
    }
    if (other_member_ != nullptr) return other_member_.get();
    return MakeError(
        ErrorCode::kValidationFailed,
        "only a server can tell whether a node is healthy; run `jaco "
        "context add NAME USER@HOST` with a server, or name a server too, "
        "which is then upgraded first\nNo host was changed.");
  }

  // Fails unless the servers know the node's ID. Its name could also belong to
  // a node of another cluster.
  absl::Status AssignObserver(ManagedHost& host) {
    const auto observer = FindObserver();
    if (!observer.ok()) return observer.status();
    host.observer = *observer;
    const auto health = ReadHealth(host);
    if (!health.ok()) return health.status();
    if (const Json node = AgentOnlyNode(*health); !node.IsNull()) {
      host.name = node["Name"].Text();
      return absl::OkStatus();
    }
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat(host.ssh->destination(), ": ",
                                  host.observer->destination(),
                                  health->Document("nodes").IsNull()
                                      ? " cannot list the nodes"
                                      : " does not list this node, which may "
                                        "belong to another cluster",
                                  "\nNo host was changed."));
  }

  absl::Status Upgrade(const ManagedHost& host) {
    outdated_node_index_ = 0;
    // A server that is down already puts no quorum at risk.
    if (!MemberClusterId(host.facts).empty() || !IsHalfInstalled(host)) {
      if (absl::Status ready = Prepare(host); !ready.ok()) return ready;
    }
    absl::Status status = InstallPackage(session_, host);
    if (status.ok()) status = AwaitSettled(host);
    if (!status.ok()) return status;
    TellProgress(
        session_, host,
        host.runs_package() ? "healthy, and already up to date" : "healthy");
    return status;
  }

  // Waits for a healthy cluster, and moves the leadership away from the host.
  absl::Status Prepare(const ManagedHost& host) {
    const auto health =
        AwaitHost(session_, host, timeout_, WhyClusterIsUnhealthy);
    if (!health.ok()) return health.status();
    if (!std::exchange(knows_broken_parts_, true) && !IsResumed()) {
      broken_before_ = BrokenParts(*health);
      for (const auto& part : broken_before_) {
        session_.Tell(Line("Warning: already broken: ", part.second));
      }
    }
    if (host.runs_package()) return absl::OkStatus();
    outdated_node_index_ = AgentOnlyNode(*health)["ModifyIndex"].Number();
    if (!IsLeaderHost(host, *health) ||
        health->Document("autopilot")["Voters"].Items().size() < 2) {
      return absl::OkStatus();
    }
    TellProgress(session_, host, "transferring the leadership");
    return host.ssh
        ->Run({.action = "transfer the leadership",
               .text = kTransferLeadershipScript})
        .status();
  }

  std::string WhyUpgradeIsUnhealthy(const HostReport& health) const {
    std::string why = WhyClusterIsUnhealthy(health);
    if (!why.empty() || !knows_broken_parts_) return why;
    if (outdated_node_index_ != 0 &&
        AgentOnlyNode(health)["ModifyIndex"].Number() <= outdated_node_index_) {
      return "its agent has not registered since the installation";
    }
    if (health.Document("overview").IsNull()) {
      return "its overview of the cluster cannot be read";
    }
    for (const auto& [key, what] : BrokenParts(health)) {
      if (!broken_before_.contains(key)) return what;
    }
    return "";
  }

  absl::Status AwaitSettled(const ManagedHost& host) {
    std::string processes;
    absl::Time since;
    auto health = AwaitHost(
        session_, host, timeout_ + kSettleTime, [&](const HostReport& report) {
          std::string why = WhyUpgradeIsUnhealthy(report);
          if (!why.empty() || report.Text("processes") != processes) {
            processes = why.empty() ? report.Text("processes") : "";
            since = absl::Now();
          }
          if (why.empty() && absl::Now() - since < kSettleTime) {
            why = "it has not stayed healthy without a restart";
          }
          return why;
        });
    if (!health.ok()) return health.status();
    health_ = *std::move(health);
    return absl::OkStatus();
  }

  CliSession& session_;
  std::vector<std::string> destinations_;
  PackageSource packages_;
  const absl::Duration timeout_;
  Context context_;  // Empty if none is in use.
  std::string cluster_id_;
  std::vector<ManagedHost> hosts_;
  std::unique_ptr<SshHost> other_member_;  // If `hosts_` has no server.
  // Problems from before the upgrade do not stop it.
  bool knows_broken_parts_ = false;
  std::map<std::string, std::string> broken_before_;
  // A node stays ready for a while without its agent, and builds can share a
  // version. Only a higher index shows that the new agent has registered.
  int64_t outdated_node_index_ = 0;
  HostReport health_;  // The latest.
};

}  // namespace

int UpgradeOverSsh(CliSession& session, const HostOptions& options,
                   absl::Duration timeout) {
  RollingUpgrade upgrade(session, options, timeout);
  const absl::Status status = upgrade.Run();
  return status.ok() ? upgrade.PrintResult() : Fail(session, status);
}

}  // namespace jaco::cmd
