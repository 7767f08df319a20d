#include "jaco/sim/cluster/api/calls/random_policies.h"

#include <boost/json.hpp>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"

namespace jaco::sim::api {
namespace {

PolicySpec::Namespace DrawNamespace(Prng& prng) {
  PolicySpec::Namespace block;
  if (prng.Chance(1, 2)) {
    block.policy = OneOf(prng, {"read", "read", "write", "scale", "deny"});
  }
  for (uint64_t left = prng.Below(6); left > 0; --left) {
    block.capabilities.insert(
        OneOf(prng, {"list-jobs",          "parse-job",
                     "read-job",           "submit-job",
                     "read-logs",          "read-fs",
                     "alloc-lifecycle",    "deny",
                     "register-job",       "plan-job",
                     "evaluate-job",       "deregister-job",
                     "purge-job",          "revert-job",
                     "stable-job",         "scale-job",
                     "dispatch-job",       "force-periodic-job",
                     "fail-deployment",    "pause-deployment",
                     "promote-deployment", "set-alloc-health-deployment",
                     "read-job-scaling",   "alloc-exec",
                     "alloc-node-exec",    "host-volume-read",
                     "host-volume-create", "host-volume-delete",
                     "host-volume-write"}));
  }
  for (uint64_t left = prng.Below(4); left > 0; --left) {
    std::set<std::string>& uses =
        block.paths[OneOf(prng, {"*", "api/*", "api/a", "api/a*", "api/a/*",
                                 "*b", "a*/*/b", "api/a*a", "api/b"})];
    do {
      uses.insert(OneOf(
          prng, {"list", "read", "read", "write", "write", "destroy", "deny"}));
    } while (prng.Chance(1, 2));
  }
  return block;
}

std::string PolicyAsJson(const PolicySpec& spec) {
  json::object namespaces;
  for (const auto& [name, block] : spec.namespaces) {
    json::object& object = namespaces[name].emplace_object();
    if (!block.policy.empty()) object["policy"] = block.policy;
    object["capabilities"] = ArrayOf(block.capabilities);
    json::object& jobs = object["job"].emplace_object();
    for (const auto& [pattern, word] : block.jobs) {
      jobs[pattern]
          .emplace_object()["capabilities"]
          .emplace_array()
          .emplace_back(word);
    }
    json::object& paths =
        object["variables"].emplace_object()["path"].emplace_object();
    for (const auto& [pattern, uses] : block.paths) {
      paths[pattern].emplace_object()["capabilities"] = ArrayOf(uses);
    }
  }
  json::object policy;
  policy["namespace"] = std::move(namespaces);
  for (const auto& [name, word] : spec.blocks) {
    policy[name].emplace_object()["policy"] = word;
  }
  return json::serialize(policy);
}

std::string CapabilitiesLine(const std::set<std::string>& words) {
  return absl::StrCat("capabilities = ", json::serialize(ArrayOf(words)), "\n");
}

}  // namespace

PolicySpec DrawPolicy(Prng& prng) {
  PolicySpec spec;
  do {
    const std::string name =
        OneOf(prng, {"default", "default", "default", "default*", "def*", "d*t",
                     "*", "def", "*x"});
    spec.namespaces[name] = DrawNamespace(prng);
  } while (prng.Chance(1, 3));
  // Lists and probes do not model job blocks, and never use this namespace.
  while (prng.Chance(1, 3)) {
    const std::string job = OneOf(prng, {"web", "web*", "*"});
    spec.namespaces["team"].jobs[job] =
        OneOf(prng, {"read-job", "submit-job", "read-fs", "alloc-exec"});
  }
  for (const char* name : {"node", "agent", "operator"}) {
    if (prng.Chance(1, 2)) continue;
    spec.blocks[name] = OneOf(prng, {"read", "read", "write", "deny"});
  }
  return spec;
}

std::string PolicyText(const PolicySpec& spec, bool as_json) {
  if (as_json) return PolicyAsJson(spec);
  std::string text;
  for (const auto& [name, block] : spec.namespaces) {
    absl::StrAppend(&text, "namespace \"", name, "\" {\n");
    if (!block.policy.empty()) {
      absl::StrAppend(&text, "policy = \"", block.policy, "\"\n");
    }
    for (const auto& [pattern, word] : block.jobs) {
      absl::StrAppend(&text, "job \"", pattern, "\" {\n",
                      CapabilitiesLine({word}), "}\n");
    }
    absl::StrAppend(&text, CapabilitiesLine(block.capabilities),
                    "variables {\n");
    for (const auto& [pattern, uses] : block.paths) {
      absl::StrAppend(&text, "path \"", pattern, "\" {\n",
                      CapabilitiesLine(uses), "}\n");
    }
    text += "}\n}\n";
  }
  for (const auto& [name, word] : spec.blocks) {
    absl::StrAppend(&text, name, " { policy = \"", word, "\" }\n");
  }
  return text;
}

}  // namespace jaco::sim::api
