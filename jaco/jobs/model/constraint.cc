#include "jaco/jobs/model/constraint.h"

#include <algorithm>
#include <compare>
#include <cstddef>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/version_range.h"
#include "re2/re2.h"

namespace jaco::jobs {
namespace {

using Side = std::optional<absl::string_view>;

Side ValueIn(const Pairs& pairs, absl::string_view key) {
  const std::string* value = FindValue(pairs, key);
  return value == nullptr ? Side() : Side(*value);
}

constexpr size_t kPatternBytesMax = 512;

bool IsVariable(absl::string_view side) {
  return absl::StartsWith(side, "${") && absl::EndsWith(side, "}");
}

// Returns the compiled `pattern` from a cache. Patterns are compiled on the
// event loop, so their size is limited. A pattern that is too long is treated
// as one that does not compile.
const RE2& Compiled(absl::string_view pattern) {
  constexpr size_t kKept = 1'024;
  constexpr int64_t kMemoryMax = 64 << 10;
  thread_local std::map<std::string, RE2> compiled;
  const std::string key(pattern.size() > kPatternBytesMax ? "(" : pattern);
  if (compiled.size() == kKept && !compiled.contains(key))
    compiled.erase(compiled.begin());
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kMemoryMax);
  return compiled.try_emplace(key, key, options).first->second;
}

// Compares numerically if both sides are numbers, and otherwise as strings. The
// result is deterministic, because parsing rounds the same way on every machine
// and no arithmetic is done.
std::partial_ordering Order(absl::string_view left, absl::string_view right) {
  int64_t a = 0;
  int64_t b = 0;
  if (absl::SimpleAtoi(left, &a) && absl::SimpleAtoi(right, &b)) return a <=> b;
  double x = 0;
  double y = 0;
  if (absl::SimpleAtod(left, &x) && absl::SimpleAtod(right, &y)) return x <=> y;
  return left.compare(right) <=> 0;
}

std::set<absl::string_view> Members(absl::string_view list) {
  std::set<absl::string_view> members;
  for (const absl::string_view member : absl::StrSplit(list, ',')) {
    members.insert(absl::StripAsciiWhitespace(member));
  }
  return members;
}

bool SetContains(absl::string_view list, absl::string_view wanted, bool all) {
  const std::set<absl::string_view> has = Members(list);
  for (const absl::string_view member : Members(wanted)) {
    if (has.contains(member) != all) return !all;
  }
  return all;
}

// Truncates one side of a constraint at a character boundary. A side can be a
// long list, and its text is stored in replicated rows.
std::string Shortened(absl::string_view side) {
  size_t bytes = 80;
  if (side.size() <= bytes) return std::string(side);
  while (bytes > 0 && (side[bytes] & 0xc0) == 0x80) --bytes;
  return absl::StrCat(side.substr(0, bytes), "...");
}

template <typename Owner>
bool OwnsPattern(const Owner& owner) {
  for (const Constraint& one : owner.constraints()) {
    if (one.operand() == "regexp") return true;
  }
  for (const Affinity& one : owner.affinities()) {
    if (one.condition().operand() == "regexp") return true;
  }
  return false;
}

bool TaskHasPattern(const Task& task) {
  return OwnsPattern(task) ||
         std::any_of(task.devices().begin(), task.devices().end(),
                     OwnsPattern<DeviceRequest>);
}

template <typename Owner>
void BlankPatterns(Owner& owner) {
  const auto blank = [](Constraint& one) {
    if (one.operand() == "regexp") one.set_right("${}");
  };
  for (Constraint& one : *owner.mutable_constraints()) blank(one);
  for (Affinity& one : *owner.mutable_affinities()) {
    blank(*one.mutable_condition());
  }
}

}  // namespace

bool IsKnownOperand(absl::string_view operand) {
  for (const absl::string_view known :
       {"=", "==", "is", "!=", "not", "<", "<=", ">", ">=", "set_contains",
        "set_contains_all", "set_contains_any", "is_set", "is_not_set",
        "regexp", "version", "semver"}) {
    if (operand == known) return true;
  }
  return operand == kDistinctHosts || operand == kDistinctProperty;
}

std::optional<absl::string_view> HostValue(absl::string_view name,
                                           absl::string_view host_id,
                                           const HostFacts& facts) {
  if (absl::ConsumePrefix(&name, "attr.")) {
    return ValueIn(facts.attributes(), name);
  }
  if (absl::ConsumePrefix(&name, "meta.")) return ValueIn(facts.meta(), name);
  if (name == "node.unique.id") return host_id;
  if (name == "node.unique.name") return facts.name();
  if (name == "node.datacenter") return facts.datacenter();
  if (name == "node.class") return facts.node_class();
  if (name == "node.pool") return PoolOf(facts);
  if (name == "node.region") return "global";
  return std::nullopt;
}

std::optional<absl::string_view> SideOn(absl::string_view side,
                                        const Host& host) {
  if (!IsVariable(side)) return side;
  return HostValue(side.substr(2, side.size() - 3), host.id(), host.facts());
}

std::string ValidationErrorOf(const Constraint& constraint) {
  const std::string& operand = constraint.operand();
  const std::string& right = constraint.right();
  if (!IsKnownOperand(operand)) {
    return absl::StrCat("Unknown constraint type \"", operand, "\"");
  }
  if (operand != kDistinctHosts && constraint.left().empty()) {
    return absl::StrCat("Constraint \"", operand, "\" has no attribute");
  }
  if (absl::EndsWith(operand, "_set") && !right.empty()) {
    return absl::StrCat("Operator \"", operand, "\" does not support a value");
  }
  if (operand == kDistinctProperty && LimitOf(constraint) < 1) {
    return "Distinct Property must have an allowed count of 1 or greater";
  }
  if (IsVariable(right)) return "";
  if (operand == "regexp" && !Compiled(right).ok()) {
    return absl::StrCat(
        "Regular expression failed to compile: ", Shortened(right), ": ",
        right.size() > kPatternBytesMax
            ? absl::StrCat("it is longer than ", kPatternBytesMax, " bytes")
            : Shortened(Compiled(right).error()));
  }
  if ((operand == "version" || operand == "semver") &&
      !IsInRange("0", right, operand == "semver").has_value()) {
    return absl::StrCat("Malformed ", operand,
                        " constraint: ", Shortened(right));
  }
  return "";
}

int LimitOf(const Constraint& constraint) {
  int limit = 1;
  const std::string& right = constraint.right();
  return right.empty() || absl::SimpleAtoi(right, &limit) ? limit : 0;
}

bool Holds(const Constraint& constraint, const Host& host) {
  return HoldsBetween(constraint.operand(), SideOn(constraint.left(), host),
                      SideOn(constraint.right(), host));
}

bool HoldsForJob(const Constraint& constraint, const Job& job,
                 const Host& host) {
  if (!job.is_in_region()) return Holds(constraint, host);
  const auto value_of = [&](absl::string_view side) {
    return side == "${node.region}" ? Side(job.region()) : SideOn(side, host);
  };
  return HoldsBetween(constraint.operand(), value_of(constraint.left()),
                      value_of(constraint.right()));
}

bool HoldsBetween(absl::string_view operand, Side left, Side right) {
  if (operand == kDistinctHosts) return true;
  if (operand == "is_set" || operand == kDistinctProperty)
    return left.has_value();
  if (operand == "is_not_set") return !left.has_value();
  if (operand == "!=" || operand == "not") return left != right;
  if (!left.has_value() || !right.has_value()) return false;
  if (absl::StartsWith(operand, "set_contains")) {
    return SetContains(*left, *right, operand != "set_contains_any");
  }
  if (operand == "regexp") {
    return RE2::PartialMatch({left->data(), left->size()}, Compiled(*right));
  }
  if (operand == "version" || operand == "semver") {
    return IsInRange(*left, *right, operand == "semver").value_or(false);
  }
  if (operand == "<") return Order(*left, *right) < 0;
  if (operand == "<=") return Order(*left, *right) <= 0;
  if (operand == ">") return Order(*left, *right) > 0;
  if (operand == ">=") return Order(*left, *right) >= 0;
  return left == right;
}

bool HasPatterns(const Job& job) {
  for (const Group& group : job.groups()) {
    if (OwnsPattern(group) ||
        std::any_of(group.tasks().begin(), group.tasks().end(),
                    TaskHasPattern)) {
      return true;
    }
  }
  return OwnsPattern(job);
}

Job WithoutPatterns(Job job) {
  BlankPatterns(job);
  for (Group& group : *job.mutable_groups()) {
    BlankPatterns(group);
    for (Task& task : *group.mutable_tasks()) {
      BlankPatterns(task);
      for (DeviceRequest& one : *task.mutable_devices()) BlankPatterns(one);
    }
  }
  return job;
}

bool WantsDistinctHosts(
    const google::protobuf::RepeatedPtrField<Constraint>& constraints) {
  return std::any_of(constraints.begin(), constraints.end(),
                     [](const Constraint& constraint) {
                       return constraint.operand() == kDistinctHosts &&
                              constraint.right() != "false";
                     });
}

std::string Describe(const Constraint& constraint) {
  return std::string(absl::StripAsciiWhitespace(
      absl::StrCat(Shortened(constraint.left()), " ", constraint.operand(), " ",
                   Shortened(constraint.right()))));
}

bool MatchesWildcards(absl::string_view pattern, absl::string_view name) {
  size_t star = pattern.find('*');
  if (star == pattern.npos) return pattern == name;
  if (!absl::ConsumePrefix(&name, pattern.substr(0, star))) return false;
  for (;;) {
    pattern.remove_prefix(star + 1);
    star = pattern.find('*');
    if (star == pattern.npos) return absl::EndsWith(name, pattern);
    const size_t found = name.find(pattern.substr(0, star));
    if (found == name.npos) return false;
    name.remove_prefix(found + star);
  }
}

}  // namespace jaco::jobs
