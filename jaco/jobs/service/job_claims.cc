#include "jaco/jobs/service/job_claims.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/grants.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/route_rules.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs {
namespace {

constexpr uint32_t kPublishedDynamicPortsMax = 2'000;
constexpr uint64_t kHashingCostMax = 16'384;  // About one second.

PortRange RangeOfPort(const IngressPort& port) {
  return {port.published(), port.published() + port.count() - 1};
}

std::string PortsLabel(PortRange range) {
  return range.first == range.last
             ? absl::StrCat("the port ", range.first)
             : absl::StrCat("the ports ", range.first, "-", range.last);
}

bool IsOnNodeNetwork(const Group& group, const Task& task) {
  const std::string& own = task.container().network_mode();
  if (!own.empty()) return own == "host";
  const std::string& mode = group.network().mode();
  return mode == "host" || (mode.empty() && !IsContainer(task));
}

bool IsConfined(const Grants& grants) {
  return grants.restricted() && !grants.host_network();
}

bool SeesOtherTeams(const Template& one) {
  return !one.confined() && MayReadService(one);
}

bool ChecksOwnAddress(const Service& service) {
  return !service.address().empty() &&
         absl::c_any_of(service.checks(), [](const Check& check) {
           return check.address_mode() == "auto";
         });
}

class GrantCheck {
 public:
  GrantCheck(const JobTables& tables, const Job& job)
      : tables_(tables),
        name_space_(NamespaceOf(job.id())),
        own_(GrantsOf(tables, name_space_)) {
    Claim(PoolOf(job), GrantsPool, ReservesPool,
          absl::StrCat("the node pool ", PoolOf(job)), "--node-pools");
    for (const Group& group : job.groups()) CheckGroup(group);
  }

  const absl::Status& status() const { return status_; }

 private:
  void CheckGroup(const Group& group) {
    for (const IngressRoute& route : group.routes()) {
      Claim<absl::string_view>(route.domain(), GrantsDomain, ReservesDomain,
                               "the domain " + route.domain(), "--domains");
    }
    for (const IngressPort& port : group.ingress_ports())
      ClaimPorts(RangeOfPort(port));
    for (const Port& port : group.ports()) {
      if (port.number() != 0) ClaimPorts({port.number(), port.number()});
    }
    for (const Task& task : group.tasks()) {
      if (IsConfined(own_) && IsOnNodeNetwork(group, task)) {
        Refuse(
            absl::StrCat("the node's own network, which task \"", task.name(),
                         "\" would use (choose the network mode "
                         "bridge or mesh)"),
            "--host-network");
      }
      if (IsConfined(own_) &&
          !absl::c_all_of(task.artifacts(),
                          [](const Artifact& one) { return one.confined(); }))
        Refuse(
            "the node's own network, which the artifacts of this version would "
            "use (submit the job again)",
            "--host-network");
      if (IsConfined(own_) && absl::c_any_of(task.templates(), SeesOtherTeams))
        status_.Update(MakeError(
            ErrorCode::kPermissionDenied,
            "the templates of this version could read the services of other "
            "namespaces; submit the job again"));
    }
    for (const Service& service : group.services()) {
      if (IsConfined(own_) && ChecksOwnAddress(service))
        Refuse(
            absl::StrCat(
                "the node's own network, from which the address of service \"",
                service.name(),
                "\" would be checked (set address_mode = \"host\" in the "
                "check)"),
            "--host-network");
    }
  }

  void ClaimPorts(PortRange range) {
    Claim(range, GrantsPorts, ReservesPorts, PortsLabel(range), "--ports");
  }

  template <typename Thing>
  void Claim(Thing thing, bool (*grants)(const Grants&, Thing),
             bool (*reserves)(const Grants&, Thing), const std::string& label,
             const char* flag) {
    if (!MayClaim(tables_, own_, thing, grants, reserves)) Refuse(label, flag);
  }

  void Refuse(const std::string& label, const char* flag) {
    status_.Update(MakeError(
        ErrorCode::kPermissionDenied,
        absl::StrCat("namespace \"", name_space_, "\" is not granted ", label,
                     "; an operator can grant it with `jaco namespace apply ",
                     name_space_, " ", flag, "`")));
  }

  const JobTables& tables_;
  const std::string name_space_;
  const Grants& own_;
  absl::Status status_;
};

std::vector<PortRange> PublishedRanges(const Job& job) {
  std::vector<PortRange> ranges;
  for (const Group& group : job.groups()) {
    for (const IngressPort& port : group.ingress_ports())
      ranges.push_back(RangeOfPort(port));
  }
  return ranges;
}

bool HasPort(const std::vector<PortRange>& ranges, uint32_t port) {
  return absl::c_any_of(ranges, [port](const PortRange& range) {
    return range.Overlaps({port, port});
  });
}

uint32_t DynamicPortsIn(const std::vector<PortRange>& ranges) {
  uint32_t count = 0;
  for (const PortRange& range : ranges) {
    const uint32_t first = std::max<uint32_t>(range.first, kDynamicPortMin);
    const uint32_t last = std::min<uint32_t>(range.last, kDynamicPortMax);
    if (first <= last) count += last - first + 1;
  }
  return count;
}

// Counts over the namespace, or several jobs could take the rest.
absl::Status CheckDynamicPorts(const JobTables& tables, const Job& job,
                               uint32_t count) {
  for (const std::string& id : tables.index().publishing) {
    if (id != job.id() && NamespaceOf(id) == NamespaceOf(job.id()))
      count += DynamicPortsIn(PublishedRanges(tables.FindCurrent(id)->job()));
  }
  if (count <= kPublishedDynamicPortsMax) return absl::OkStatus();
  return MakeError(
      ErrorCode::kPermissionDenied,
      absl::StrCat("the namespace would publish ", count, " of the ports from ",
                   kDynamicPortMin, " to ", kDynamicPortMax,
                   ", which all jobs need as dynamic ports; more than ",
                   kPublishedDynamicPortsMax, " need an operator or a grant"));
}

}  // namespace

void AdaptToGrants(const JobTables& tables, Job& job) {
  const Grants& grants = GrantsOf(tables, NamespaceOf(job.id()));
  // A job that is in the default pool may have its volumes there.
  const JobVersion* const current = tables.FindCurrent(job.id());
  if (job.node_pool().empty() && !GrantsPool(grants, kDefaultPool)) {
    job.set_node_pool(current == nullptr ? grants.node_pools(0)
                                         : current->job().node_pool());
  }
  for (Group& group : *job.mutable_groups()) {
    for (Task& task : *group.mutable_tasks()) {
      for (Artifact& artifact : *task.mutable_artifacts())
        artifact.set_confined(IsConfined(grants));
      for (Template& one : *task.mutable_templates())
        one.set_confined(IsConfined(grants) && MayReadService(one));
    }
  }
}

absl::Status CheckHashingCost(const JobTables& tables, const Job& job) {
  std::set<absl::string_view> users;
  const auto add = [&](const Job& one) {
    for (const Group& group : one.groups()) {
      for (const IngressRoute& route : group.routes())
        users.insert(route.users().begin(), route.users().end());
    }
  };
  add(job);
  if (users.empty()) return absl::OkStatus();
  for (const std::string& id : tables.index().publishing) {
    if (id != job.id() && NamespaceOf(id) == NamespaceOf(job.id()))
      add(tables.FindCurrent(id)->job());
  }
  uint64_t cost = 0;
  for (const absl::string_view user : users) cost += HashingCostOf(user);
  if (cost <= kHashingCostMax) return absl::OkStatus();
  return MakeError(ErrorCode::kTooLarge,
                   "the passwords of the namespace's routes would slow down "
                   "the proxy; hash them with a lower cost, as `htpasswd -nB "
                   "-C 8` does");
}

absl::Status CheckGrants(const JobTables& tables, const Job& job) {
  return GrantCheck(tables, job).status();
}

absl::Status CheckNewPorts(const JobTables& tables, const Job& job,
                           bool is_limited) {
  const std::vector<PortRange> wanted = PublishedRanges(job);
  if (wanted.empty()) return absl::OkStatus();
  const JobVersion* const current = tables.FindCurrent(job.id());
  const std::vector<PortRange> held = current == nullptr || current->stop()
                                          ? std::vector<PortRange>()
                                          : PublishedRanges(current->job());
  for (const auto& [id, record] : tables.jobs()) {
    const JobVersion& other = *tables.FindCurrent(id);
    if (other.stop() || NamespaceOf(id) == NamespaceOf(job.id())) continue;
    for (const Group& group : other.job().groups()) {
      for (const Port& port : group.ports()) {
        if (!HasPort(wanted, port.number()) || HasPort(held, port.number()))
          continue;
        return MakeError(
            ErrorCode::kConflict,
            absl::StrCat("port ", port.number(),
                         " belongs to a job in another namespace; choose "
                         "another one"));
      }
    }
  }
  if (!is_limited || GrantsOf(tables, NamespaceOf(job.id())).restricted() ||
      DynamicPortsIn(wanted) <= DynamicPortsIn(held))
    return absl::OkStatus();
  return CheckDynamicPorts(tables, job, DynamicPortsIn(wanted));
}

}  // namespace jaco::jobs
