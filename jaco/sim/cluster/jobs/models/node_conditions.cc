#include "jaco/sim/cluster/jobs/models/node_conditions.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"

namespace jaco::sim {
namespace {

constexpr uint32_t kNodeKinds = 4;

struct NodeAttribute {
  const char* name;
  const char* values[kNodeKinds];  // Null means that it is not set.
};

constexpr NodeAttribute kNodeAttributes[] = {
    {"cores", {"2", "10", "16", "9"}},
    {"speed", {"2.5", "10.25", "3", nullptr}},
    {"os", {"debian", "alpine", "ubuntu", "debian"}},
    {"flags", {"a,b,c", "b, c", "ab", nullptr}},
    {"release", {"1.2.3", "1.10.0", "1.3.0-beta.2", "v2.0+build"}},
    {"gpu", {"", nullptr, "yes", nullptr}},
    {"driver.exec", {"1", "1", nullptr, "1"}},
};

struct ConditionRow {
  const char* left;
  const char* operand;
  const char* right;
  const char* holds;  // One character for each kind of node.
};

constexpr ConditionRow kConditionRows[] = {
    {"${meta.rack}", "=", "0", "-y-y"},
    {"${meta.rack}", "=", "1", "y-y-"},
    {"${meta.rack}", "!=", "0", "y-y-"},
    {"${meta.rack}", "!=", "1", "-y-y"},
    {"${node.class}", "=", "large", "yy--"},
    {"${node.pool}", "=", "default", "yyyy"},
    {"${node.region}", "=", "global", "yyyy"},
    {"${node.unknown}", "is_not_set", "", "yyyy"},
    {"debian", "=", "${attr.os}", "y--y"},
    {"${attr.gpu}", "=", "", "y---"},
    {"${attr.gpu}", "!=", "yes", "yy-y"},
    {"${attr.gpu}", "is_set", "", "y-y-"},
    {"${attr.gpu}", "is_not_set", "", "-y-y"},
    {"${attr.cores}", "<", "10", "y--y"},
    {"${attr.cores}", "<=", "10", "yy-y"},
    {"${attr.cores}", ">", "2", "-yyy"},
    {"${attr.cores}", ">=", "10", "-yy-"},
    {"${attr.cores}", "<", "${attr.speed}", "yy--"},
    {"${attr.speed}", ">=", "2.50", "yyy-"},
    {"${attr.speed}", "<", "9.5", "y-y-"},
    {"${attr.os}", ">", "centos", "y-yy"},
    {"${attr.os}", "regexp", "bia|^alp", "yy-y"},
    {"${attr.flags}", "regexp", "^\\w*", "yyy-"},
    {"${attr.flags}", "set_contains", "c,b", "yy--"},
    {"${attr.flags}", "set_contains", "a, b", "y---"},
    {"${attr.flags}", "set_contains_any", "x,a", "y---"},
    {"${attr.flags}", "set_contains_any", "ab,c", "yyy-"},
    {"${attr.release}", "version", ">= 1.2.3", "yy-y"},
    {"${attr.release}", "version", "> 1.2.3, < 2", "-y--"},
    {"${attr.release}", "version", "~> 1.2", "yy--"},
    {"${attr.release}", "version", "~> 1.2.0", "y---"},
    {"${attr.release}", "version", "!= 1.10", "y-yy"},
    {"${attr.release}", "version", "1.2.3", "y---"},
    {"${attr.release}", "version", ">= 1.3.0-alpha", "-yyy"},
    {"${attr.release}", "semver", ">= 1.2.3", "yyyy"},
    {"${attr.release}", "semver", "< 1.3.0", "y-y-"},
    {"${attr.release}", "semver", "<= 1.3.0-beta.10", "y-y-"},
    {"${attr.release}", "semver", "> 1.3.0-7", "-yyy"},
    {"${attr.release}", "semver", "= 2.0.0+other", "---y"},
    {"${attr.release}", "semver", "> 1.3.0-beta", "-yyy"},
    {"${attr.release}", "version", "<= 1.10", "yy--"},
    {"${attr.release}", "version", "> 1.2.0-rc1", "yy-y"},
    {"${attr.release}", "version", "< 1.3.0", "y---"},
    {"${attr.cores}", "version", ">= 9", "-yyy"},
    {"${attr.speed}", "version", "< 11", "yyy-"},
    {"${attr.flags}", "version", "!= 1", "----"},
    {"${attr.flags}", "set_contains", "b,b", "yy--"},
    {"${attr.flags}", "set_contains_any", "x, c", "yy--"},
    {"debian,alpine", "set_contains", "${attr.os}", "yy-y"},
    {"${attr.flags}", "!=", "${attr.speed}", "yyy-"},
    {"${attr.flags}", "=", "${attr.flags}", "yyy-"},
    {"${attr.gpu}", "!=", "", "-yyy"},
    {"${attr.os}", "!=", "Debian", "yyyy"},
    {"${attr.os}", "<=", "debian", "yy-y"},
    {"${attr.cores}", ">", "-3", "yyyy"},
    {"${attr.speed}", "!=", "2.50", "yyyy"},
    {"${attr.core}", "is_not_set", "", "yyyy"},
    {"${meta.os}", "is_not_set", "", "yyyy"},
    {"${node.unique.id}", "regexp", "^[-0-9a-f]{36}$", "yyyy"},
    {"${node.datacenter}", "regexp", "^dc", "yyyy"},
};

struct DatacenterRow {
  const char* pattern;
  const char* matches;
};

constexpr DatacenterRow kDatacenterRows[] = {
    {"*", "dc1 dc2"}, {"dc1", "dc1"},   {"dc2", "dc2"}, {"dc*", "dc1 dc2"},
    {"*1", "dc1"},    {"d*c*1", "dc1"}, {"dc", ""},     {"*x*", ""},
    {"dc1*1", ""},    {"dc1*", "dc1"},  {"c*", ""},     {"*c", ""}};

template <typename Owner>
const jobs::Constraint* BrokenConstraintOf(const Owner& owner,
                                           const jobs::Host& host) {
  for (const jobs::Constraint& one : owner.constraints()) {
    if (absl::StartsWith(one.operand(), "distinct_")
            ? NodeProperty(one.left(), host).empty()
            : !ConditionHolds(one, host))
      return &one;
  }
  return nullptr;
}

}  // namespace

void AddNodeAttributes(uint32_t number, jobs::HostFacts& facts) {
  const uint32_t kind = (number - 1) % kNodeKinds;
  facts.set_node_class(kind < 2 ? "large" : "small");
  facts.mutable_capacity()->set_disk_mb(kind == 1 ? 1'200 : 3'000);
  for (const NodeAttribute& one : kNodeAttributes) {
    if (one.values[kind] == nullptr) continue;
    jobs::SetValue(one.name, one.values[kind], facts.mutable_attributes());
  }
}

jobs::Constraint DrawNodeCondition(Prng& prng) {
  const ConditionRow& row = DrawFrom(kConditionRows, prng);
  jobs::Constraint condition;
  condition.set_left(row.left);
  condition.set_operand(row.operand);
  condition.set_right(row.right);
  return condition;
}

void DrawDatacenters(jobs::Job& job, Prng& prng) {
  job.clear_datacenters();
  job.add_datacenters(DrawFrom(kDatacenterRows, prng).pattern);
  job.add_datacenters(DrawFrom(kDatacenterRows, prng).pattern);
}

bool ConditionHolds(const jobs::Constraint& condition, const jobs::Host& host) {
  uint32_t number = 0;
  const bool numbered =
      absl::SimpleAtoi(host.facts().name().substr(1), &number);
  JACO_CHECK(numbered);
  // The name and the rack of a node can change.
  if (condition.right() == "h[12]$")
    return host.facts().name()[0] == 'h' && number <= 2;
  if (condition.left() == "${meta.rack}") {
    return (NodeProperty(condition.left(), host) == condition.right()) ==
           (condition.operand() == "=");
  }
  for (const ConditionRow& row : kConditionRows) {
    if (condition.right() == row.right && condition.left() == row.left &&
        condition.operand() == row.operand) {
      return row.holds[(number - 1) % kNodeKinds] == 'y';
    }
  }
  // Only a misread job file leads here, and the operator reports that.
  return false;
}

bool IsInJobDatacenter(const jobs::Job& job, const jobs::Host& host) {
  return absl::c_any_of(kDatacenterRows, [&](const DatacenterRow& row) {
    return absl::c_linear_search(job.datacenters(), row.pattern) &&
           absl::StrContains(row.matches, host.facts().datacenter());
  });
}

const jobs::Constraint* BrokenConstraint(const jobs::Job& job,
                                         const jobs::Group& group,
                                         const jobs::Host& host) {
  const jobs::Constraint* broken = BrokenConstraintOf(job, host);
  if (broken == nullptr) broken = BrokenConstraintOf(group, host);
  for (const jobs::Task& task : group.tasks()) {
    if (broken == nullptr) broken = BrokenConstraintOf(task, host);
  }
  return broken;
}

bool MeetsConstraints(const jobs::Job& job, const jobs::Group& group,
                      const jobs::Host& host) {
  return IsInJobDatacenter(job, host) &&
         BrokenConstraint(job, group, host) == nullptr;
}

bool AcceptsGroup(const jobs::Job& job, const jobs::Group& group,
                  const jobs::Host& host) {
  if (host.down_index() != 0 || host.ineligible()) return false;
  for (const jobs::Task& task : group.tasks()) {
    const std::string* driver =
        jobs::FindValue(host.facts().attributes(), "driver." + task.driver());
    if (driver == nullptr || *driver != "1") return false;
  }
  return MeetsConstraints(job, group, host);
}

absl::string_view NodeProperty(absl::string_view attribute,
                               const jobs::Host& host) {
  if (attribute == "${meta.rack}") return host.facts().meta(0).value();
  if (attribute == "${node.unique.name}") return host.facts().name();
  if (absl::ConsumePrefix(&attribute, "${attr.")) {
    const std::string* value = jobs::FindValue(
        host.facts().attributes(), absl::StripSuffix(attribute, "}"));
    return value == nullptr ? absl::string_view() : *value;
  }
  return attribute == "${node.datacenter}" ? host.facts().datacenter()
                                           : host.id();
}

std::vector<DistinctLimit> DistinctLimitsOf(const jobs::Job& job,
                                            const jobs::Group& group) {
  std::vector<DistinctLimit> limits;
  for (const bool whole_job : {true, false}) {
    for (const jobs::Constraint& one :
         whole_job ? job.constraints() : group.constraints()) {
      if (!absl::StartsWith(one.operand(), "distinct_")) continue;
      limits.push_back({one.left(), one.right() == "2" ? 2 : 1, whole_job});
    }
  }
  return limits;
}

}  // namespace jaco::sim
