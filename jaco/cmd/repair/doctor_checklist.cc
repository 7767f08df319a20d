#include "jaco/cmd/repair/doctor_checklist.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/net/api/query.h"
#include "jaco/server/crypto/secrets.h"

namespace jaco::cmd {
namespace {

// Each job takes up to two requests.
constexpr size_t kChecklistJobsMax = 100;
constexpr size_t kChecklistNamesMax = 5;

std::string FirstNames(const std::vector<std::string>& names) {
  if (names.size() <= kChecklistNamesMax) return absl::StrJoin(names, ", ");
  return absl::StrCat(
      absl::StrJoin(names.begin(), names.begin() + kChecklistNamesMax, ", "),
      " and ", names.size() - kChecklistNamesMax, " more");
}

bool HasItems(const Json& list) { return !list.Items().empty(); }

// Returns true if `test` holds for the group or for one of its tasks.
template <typename Test>
bool HoldsForGroupOrTask(const Json& group, Test test) {
  return test(group) || std::ranges::any_of(group["Tasks"].Items(), test);
}

bool OffersService(const Json& owner) {
  return std::ranges::any_of(owner["Services"].Items(), [](const Json& one) {
    return !one["PortLabel"].Text().empty();
  });
}

bool HasHealthCheck(const Json& owner) {
  return std::ranges::any_of(owner["Services"].Items(), [](const Json& one) {
    return HasItems(one["Checks"]);
  });
}

bool KeepsDataOnNode(const Json& owner) {
  const auto is_volume = [](const Json& mount) {
    return mount["type"].Text() != "tmpfs" && !mount["readonly"].IsTrue();
  };
  return !owner["Volumes"].Members().empty() ||
         owner["EphemeralDisk"]["Sticky"].IsTrue() ||
         HasItems(owner["Config"]["volumes"]) ||
         std::ranges::any_of(owner["Config"]["mount"].Items(), is_volume);
}

bool HasPlacementRules(const Json& owner) {
  return HasItems(owner["Constraints"]) || HasItems(owner["Affinities"]);
}

bool MayRunOnNode(const Json& job, const Json& node) {
  const std::string pool = job["NodePool"].Text();
  return (pool == "all" || pool == node["NodePool"].Text()) &&
         std::ranges::any_of(job["Datacenters"].Items(), [&](const Json& one) {
           return one.Text() == "*" || one.Text() == node["Datacenter"].Text();
         });
}

class ProductionChecklist {
 public:
  // The arguments must outlive the object.
  ProductionChecklist(const Json* overview, const Config* config,
                      const ReadApi* read)
      : overview_(*overview), config_(config), read_(*read) {}

  std::vector<server::Problem> Run() && {
    CheckVoters();
    const Json tokens = Read("/v1/tokens", "tokens")["tokens"];
    CheckTokens(tokens);
    if (config_ == nullptr) {
      unchecked_.insert("the settings of the servers");
    } else {
      CheckBackups();
      CheckSealKey();
      CheckEtcdPort();
      CheckAlerts(tokens);
    }
    CheckQuota();
    ReadNodes();
    CheckCapacity();
    CheckJobs();
    CheckIngress();
    NoteNames(
        "not_checked", "the production checklist was not checked for",
        {unchecked_.begin(), unchecked_.end()},
        config_ == nullptr ? "run `sudo jaco doctor` on each server" : "");
    return std::move(notes_);
  }

 private:
  Json Read(const std::string& target, const char* subject) {
    const std::optional<Json> response = read_(target);
    if (!response) unchecked_.insert(subject);
    return response.value_or(Json());
  }

  void Note(std::string code, std::string what, std::string next) {
    notes_.push_back({server::Problem::Severity::kNote, std::move(code),
                      std::move(what), std::move(next)});
  }

  void NoteNames(const char* code, const char* what,
                 const std::vector<std::string>& names, std::string next) {
    if (names.empty()) return;
    Note(code, absl::StrCat(what, ": ", FirstNames(names)), std::move(next));
  }

  // The server reports a single voter itself.
  void CheckVoters() {
    const auto voters = std::ranges::count_if(
        overview_["members"].Items(),
        [](const Json& member) { return member["voter"].IsTrue(); });
    if (voters == 0 || voters % 2 == 1) return;
    Note("even_voters",
         absl::StrCat(voters, " voters survive no more failures than ",
                      voters - 1),
         "add a server");
  }

  void CheckTokens(const Json& tokens) {
    std::vector<std::string> names;
    for (const Json& token : tokens.Items()) {
      if (token["revoked_at"].IsNull() && token["expires_at"].IsNull() &&
          !token["agent"].IsTrue())
        names.push_back(token["identity"].Text());
    }
    NoteNames(
        "token_without_expiry", "these tokens never expire", names,
        "issue others with `jaco token issue --name NAME --expires 90d`, "
        "and revoke these, except for those that `jaco context show` names");
  }

  void CheckBackups() {
    if (!config_->backups.directory.empty()) return;
    for (const Json& repository :
         Read("/v1/volumes/repositories", "backup repositories").Items()) {
      if (repository["Cluster"].IsTrue()) return;
    }
    Note("no_backups",
         config_->node_name + " writes no scheduled backups of the cluster",
         "set backup_dir and backup_passphrase_file on at least two servers");
  }

  // The seal key itself may be a credential that only the service can read.
  void CheckSealKey() {
    env::PosixFileSystem files;
    const auto secrets = server::LoadSecrets(files, config_->data_dir, nullptr);
    if (absl::IsPermissionDenied(secrets.status()))
      unchecked_.insert("the seal key");
    if (!secrets.ok() || !secrets->has_value()) return;
    Note("no_seal_key",
         config_->node_name +
             " has no seal key, so a copy of its data directory reveals the "
             "cluster's secrets",
         "follow \"Secrets on the disk\" in the manual's security page");
  }

  void CheckEtcdPort() {
    const auto is_open = [this](const net::EtcdEndpoint& at) {
      return at.serves != net::EtcdEndpoint::Serves::kMetrics &&
             !at.host_port.empty() &&
             (!at.tls || !config_->etcd.client_cert_auth);
    };
    if (std::ranges::none_of(config_->etcd.listeners, is_open)) return;
    Note("etcd_without_certificates",
         "an etcd port of " + config_->node_name +
             " requires no client certificate, so it is open to all unless "
             "authentication is enabled",
         "check that with `etcdctl auth status`");
  }

  void CheckAlerts(const Json& tokens) {
    if (!config_->alert_webhook_url.empty() || tokens.IsNull()) return;
    for (const Json& token : tokens.Items()) {
      for (const Json& role : token["roles"].Items()) {
        if (role.Text() == "metrics" && token["revoked_at"].IsNull()) return;
      }
    }
    Note("no_alerts",
         "there is neither an alert webhook nor a token for Prometheus",
         "set alert_webhook_url, or scrape with a token from `jaco token issue "
         "--name prometheus --role metrics`");
  }

  void CheckQuota() {
    // A store that was never written to has revision 1.
    if (overview_["keys_revision"].Number() <= 1) return;
    const int64_t quota = overview_["keys_quota_bytes"].Number();
    std::vector<std::string> names;
    for (const Json& member : overview_["members"].Items()) {
      const int64_t disk = member["vitals"]["disk_bytes"].Number();
      if (disk > 0 && (quota == 0 || quota >= disk))
        names.push_back(member["name"].Text());
    }
    NoteNames("quota_exceeds_disk",
              "the quota of the key store is not smaller than the disk of",
              names, "lower keys_quota_bytes on all servers");
  }

  void ReadNodes() {
    for (const Json& node :
         Read("/v1/nodes?resources=true&allocated=true", "nodes").Items()) {
      if (node["Status"].Text() != "ready") continue;
      if (node["Mesh"]["Ingress"].IsTrue())
        ingress_nodes_.push_back(node["Name"].Text());
      if (node["SchedulingEligibility"].Text() == "eligible")
        nodes_.push_back(node);
    }
  }

  // Compares totals, so it ignores constraints and the sizes of replicas.
  void CheckCapacity() {
    if (nodes_.size() < 2) return;
    for (const auto& [member, noun] :
         {std::pair("MemoryMB", "memory"), std::pair("CPU", "CPU")}) {
      int64_t unreserved = 0;
      for (const Json& node : nodes_) {
        unreserved += node["Resources"][member].Number() -
                      node["Allocated"][member].Number();
      }
      std::vector<std::string> names;
      for (const Json& node : nodes_) {
        if (node["Resources"][member].Number() > unreserved)
          names.push_back(node["Name"].Text());
      }
      if (names.empty()) continue;
      return Note("no_spare_capacity",
                  absl::StrCat("the other nodes lack the ", noun,
                               " for all tasks if one of these fails: ",
                               FirstNames(names)),
                  "add a node, or reserve fewer resources");
    }
  }

  void CheckJobs() {
    size_t checked = 0;
    for (const Json& stub : Read("/v1/jobs?namespace=*", "jobs").Items()) {
      if (stub["Type"].Text() != "service" || stub["Stop"].IsTrue()) continue;
      if (++checked > kChecklistJobsMax) {
        unchecked_.insert(absl::StrCat("jobs after the first ", checked - 1));
        break;
      }
      CheckJob(ReadOfJob(stub, ""));
    }
    NoteNames(
        "no_health_check", "these services have no health check",
        without_check_,
        "add a `healthcheck` to the Compose file, or a `check` to the job");
    NoteNames("single_replica",
              "these services have one replica, and stop with its node",
              single_, "run two or more replicas");
    NoteNames("no_auto_revert",
              "a failed update of these services is not reverted",
              without_revert_,
              "set `deploy.update_config.failure_action: rollback` in the "
              "Compose file, or `auto_revert` or `canary` in the job");
    NoteNames("uneven_replicas", "these replicas are unevenly spread", uneven_,
              "`jaco alloc stop ID` places a replica of the fuller node again");
  }

  // Ingress nodes probe each other's ports.
  void CheckIngress() {
    if (!uses_ingress_ || ingress_nodes_.size() != 1) return;
    Note("single_ingress",
         absl::StrCat("only ", ingress_nodes_[0],
                      " serves routes and published ports, so no probe notices "
                      "if its firewall blocks them"),
         "add a node, or monitor your sites from outside");
  }

  Json ReadOfJob(const Json& job, const char* rest) {
    return Read(absl::StrCat(
                    "/v1/job/", net::PercentEncode(job["ID"].Text()), rest,
                    "?namespace=", net::PercentEncode(job["Namespace"].Text())),
                "some jobs");
  }

  void CheckJob(const Json& job) {
    const std::string name_space = job["Namespace"].Text();
    std::optional<Json> allocations;
    for (const Json& group : job["TaskGroups"].Items()) {
      const int64_t count = group["Count"].Number();
      if (count == 0) continue;
      const std::string name =
          absl::StrCat(job["ID"].Text(), "/", group["Name"].Text(),
                       name_space == "default" ? "" : " in " + name_space);
      const bool can_move = nodes_.size() > 1 && !group["EveryNode"].IsTrue() &&
                            !HoldsForGroupOrTask(group, KeepsDataOnNode);
      const bool is_published =
          HasItems(group["Routes"]) || HasItems(group["IngressPorts"]);
      uses_ingress_ |= is_published;
      if (is_published || HoldsForGroupOrTask(group, OffersService)) {
        CheckService(name, group);
        if (can_move && count == 1) single_.push_back(name);
      }
      if (!can_move || count == 1 || HasPlacementRules(job) ||
          HoldsForGroupOrTask(group, HasPlacementRules))
        continue;
      if (!allocations) allocations = ReadOfJob(job, "/allocations");
      CheckSpread(name, job, group, *allocations);
    }
  }

  void CheckService(const std::string& name, const Json& group) {
    if (!HoldsForGroupOrTask(group, HasHealthCheck))
      without_check_.push_back(name);
    const Json update = group["Update"];
    if (!update["AutoRevert"].IsTrue() && update["Canary"].Number() == 0)
      without_revert_.push_back(name);
  }

  void CheckSpread(const std::string& name, const Json& job, const Json& group,
                   const Json& allocations) {
    std::map<std::string, int> running;  // By node ID.
    for (const Json& one : allocations.Items()) {
      if (one["TaskGroup"].Text() == group["Name"].Text() &&
          one["DesiredStatus"].Text() == "run" &&
          one["ClientStatus"].Text() == "running")
        ++running[one["NodeID"].Text()];
    }
    std::set<std::pair<int, std::string>> loads;
    for (const Json& node : nodes_) {
      if (MayRunOnNode(job, node))
        loads.emplace(running[node["ID"].Text()], node["Name"].Text());
    }
    if (loads.empty() || loads.rbegin()->first - loads.begin()->first < 2)
      return;
    uneven_.push_back(absl::StrCat(
        name, " (", loads.rbegin()->first, " on ", loads.rbegin()->second, ", ",
        loads.begin()->first, " on ", loads.begin()->second, ")"));
  }

  const Json& overview_;
  const Config* const config_;
  const ReadApi& read_;
  std::vector<server::Problem> notes_;
  std::set<std::string> unchecked_;
  std::vector<Json> nodes_;  // Those that are ready and eligible.
  std::vector<std::string> ingress_nodes_;  // Those that are ready.
  bool uses_ingress_ = false;
  // The services that miss each item.
  std::vector<std::string> without_check_, single_, without_revert_, uneven_;
};

}  // namespace

std::vector<server::Problem> CheckProductionList(const Json& overview,
                                                 const Config* config,
                                                 const ReadApi& read) {
  return ProductionChecklist(&overview, config, &read).Run();
}

}  // namespace jaco::cmd
