#include "jaco/auth/acl/rules_json.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/hcl_tree.h"
#include "jaco/server/permissions.h"

namespace jaco::net {
namespace {

using hcl::Source;
using hcl::Value;
using server::TokenPermission;

struct Word {
  absl::string_view text;
  uint64_t bits = 0;
};

constexpr uint64_t kDenial = 1U << 31;
constexpr uint64_t kJobReader = server::kListJobs | server::kParseJobs |
                                server::kReadJobs | server::kReadVolumes;
constexpr uint64_t kJobWriter =
    kJobReader | server::kSubmitJobs | server::kReadLogs | server::kSteerTasks |
    server::kCreateVolumes | server::kReadFiles | server::kExecTasks;

constexpr Word kNamespacePolicies[] = {
    {"read", kJobReader},
    {"write", kJobWriter},
    {"scale", server::kScaleJobs | server::kReadScaling},
    {"deny", kDenial}};
constexpr Word kNamespaceCapabilities[] = {
    {"deny", kDenial},
    {"list-jobs", server::kListJobs},
    {"parse-job", server::kParseJobs},
    {"read-job", server::kReadJobs},
    {"submit-job", server::kSubmitJobs | server::kParseJobs},
    {"read-logs", server::kReadLogs},
    {"read-fs", server::kReadLogs | server::kReadFiles},
    {"read-usage", server::kReadUsage},
    {"alloc-lifecycle", server::kSteerTasks},
    {"alloc-exec", server::kExecTasks},
    {"run-action", server::kRunActions},
    {"register-job", server::kRegisterJobs},
    {"revert-job", server::kRevertJobs},
    {"deregister-job", server::kStopJobs},
    {"purge-job", server::kPurgeJobs | server::kStopJobs},
    {"plan-job", server::kPlanJobs},
    {"evaluate-job", server::kEvaluateJobs},
    {"stable-job", server::kMarkJobs},
    {"tag-job-version", server::kTagJobs},
    {"force-periodic-job", server::kLaunchJobs},
    {"fail-deployment", server::kFailDeployments},
    {"pause-deployment", server::kPauseDeployments},
    {"promote-deployment", server::kPromoteDeployments},
    {"unblock-deployment", server::kUnblockDeployments},
    {"cancel-deployment"},
    {"set-alloc-health-deployment", server::kSetAllocationHealth},
    {"gc-allocation", server::kCollectAllocations},
    {"pause-allocation"},
    {"delete-service-registration", server::kDeleteServices},
    {"alloc-node-exec", server::kRunRawExec | server::kExecOnNodes},
    {"dispatch-job", server::kDispatchJobs},
    {"scale-job", server::kScaleJobs},
    {"read-job-scaling", server::kReadScaling},
    {"list-scaling-policies"},
    {"read-scaling-policy"},
    {"csi-register-plugin"},
    {"csi-write-volume"},
    {"csi-read-volume"},
    {"csi-list-volume"},
    {"csi-mount-volume"},
    {"host-volume-create", server::kReadVolumes | server::kCreateVolumes},
    {"host-volume-register", server::kReadVolumes | server::kCreateVolumes},
    {"host-volume-read", server::kReadVolumes},
    {"host-volume-write",
     server::kReadVolumes | server::kCreateVolumes | server::kDeleteVolumes},
    {"host-volume-delete", server::kReadVolumes | server::kDeleteVolumes},
    {"sentinel-override"},
    {"submit-recommendation"}};
constexpr Word kOperatorCapabilities[] = {
    {"deny", kDenial}, {"snapshot-save"},  {"license-read"},
    {"keyring-read"},  {"keyring-rotate"}, {"keyring-delete"}};
constexpr Word kVariableCapabilities[] = {
    {"list", server::kListVariable},
    {"read", server::kReadVariable | server::kListVariable},
    {"write", server::kWriteVariable},
    {"destroy", server::kDestroyVariable},
    {"deny", server::kDenyVariable}};
constexpr uint64_t kMountWritable =
    server::kReadVariable | server::kWriteVariable;
constexpr Word kVolumePolicies[] = {{"read", server::kReadVariable},
                                    {"write", kMountWritable},
                                    {"deny", server::kDenyVariable}};
constexpr Word kVolumeCapabilities[] = {
    {"mount-readonly", server::kReadVariable},
    {"mount-readwrite", kMountWritable},
    {"deny", server::kDenyVariable}};

// A kind of block that has no label.
struct Area {
  absl::string_view name;
  TokenPermission read;
  TokenPermission write;
};
constexpr Area kAreas[] = {
    {"node", server::kReadHosts, server::kWriteHosts},
    {"agent", server::kReadServer, server::kWriteServer},
    {"operator", server::kReadCluster, server::kWriteCluster}};
constexpr absl::string_view kIdleBlocks[] = {"quota", "plugin", "node_pool",
                                             "sentinel"};

class RuleReader {
 public:
  // `source` and `policy` must outlive the reader.
  RuleReader(Source* source, fsm::Policy* policy)
      : source_(*source), policy_(*policy) {}

  void Read(const Value& body) {
    if (body.items.empty()) source_.Fail(0, "the policy has no rules");
    for (const Value& block : body.items) {
      const auto* area = std::ranges::find(kAreas, block.name, &Area::name);
      if (area != std::end(kAreas)) {
        ReadArea(*area, block);
      } else if (block.name == "namespace") {
        for (const auto& [name, one] : Labelled(block))
          ReadNamespace(name, *one);
      } else if (block.name == "host_volume") {
        for (const auto& [name, one] : Labelled(block)) ReadVolume(name, *one);
      } else if (std::ranges::count(kIdleBlocks, block.name) == 0) {
        Refuse(block,
               {"namespace", "host_volume", "node", "agent", "operator"});
      }
    }
  }

 private:
  // Returns the blocks with their labels. In JSON, the labels are member names.
  static std::vector<std::pair<std::string, const Value*>> Labelled(
      const Value& value) {
    if (value.block) return {{value.label.value_or("default"), &value}};
    std::vector<std::pair<std::string, const Value*>> all;
    all.reserve(value.items.size());
    for (const Value& item : value.items) all.emplace_back(item.name, &item);
    return all;
  }

  const std::vector<Value>& MembersOf(const Value& value) {
    if (value.kind != Value::kObject) {
      source_.Fail(value.line, Quoted(value.name), " must be a block");
    }
    return value.items;
  }

  void Refuse(const Value& value, const std::vector<std::string>& known) {
    source_.Fail(value.line, Quoted(value.name), " is not known here",
                 hcl::DidYouMean(value.name, known));
  }

  uint64_t BitsOf(const Value& value, absl::Span<const Word> words) {
    std::vector<std::string> known;
    for (const Word& word : words) {
      if (value.IsScalar() && word.text == value.text) return word.bits;
      known.emplace_back(word.text);
    }
    const std::string hint = hcl::DidYouMean(value.text, known);
    source_.Fail(
        value.line, hcl::Shown(value), " is not known here",
        hint.empty() ? "; use one of " + absl::StrJoin(known, ", ") : hint);
    return 0;
  }

  uint64_t BitsOfAll(const Value& list, absl::Span<const Word> words) {
    if (list.kind != Value::kList)
      source_.Fail(list.line, "capabilities must be a list");
    uint64_t bits = 0;
    for (const Value& item : list.items) bits |= BitsOf(item, words);
    return bits;
  }

  void ReadArea(const Area& area, const Value& block) {
    const uint64_t both = area.read | area.write;
    const Word words[] = {
        {"read", area.read}, {"write", both}, {"deny", kDenial}};
    for (const Value& member : MembersOf(block)) {
      const bool is_list =
          member.name == "capabilities" && area.name == "operator";
      if (member.name != "policy" && !is_list)
        return Refuse(member, {"policy"});
      const uint64_t bits = is_list ? BitsOfAll(member, kOperatorCapabilities)
                                    : BitsOf(member, words);
      fsm::PolicyRule& rule = *policy_.add_rules();
      bits == kDenial ? rule.set_denied(static_cast<uint32_t>(both))
                      : rule.set_granted(static_cast<uint32_t>(bits));
    }
  }

  void ReadNamespace(const std::string& name, const Value& block) {
    fsm::NamespaceBlock& rule = *policy_.add_namespaces();
    uint64_t bits = 0;
    for (const Value& member : MembersOf(block)) {
      if (member.name == "policy") {
        bits |= BitsOf(member, kNamespacePolicies);
      } else if (member.name == "capabilities") {
        bits |= BitsOfAll(member, kNamespaceCapabilities);
      } else if (member.name == "variables") {
        ReadVariables(member, rule);
      } else if (member.name == "job") {
        ReadJobs(member, rule);
      } else {
        Refuse(member, {"policy", "capabilities", "variables", "job"});
      }
    }
    rule.set_glob(name);
    (bits & kDenial) != 0 ? rule.set_denies(true) : rule.set_granted(bits);
  }

  uint64_t BitsOfBlock(const Value& block, absl::Span<const Word> policies,
                       absl::Span<const Word> capabilities) {
    uint64_t bits = 0;
    for (const Value& member : MembersOf(block)) {
      if (member.name == "policy") {
        bits |= BitsOf(member, policies);
      } else if (member.name == "capabilities") {
        bits |= BitsOfAll(member, capabilities);
      } else {
        Refuse(member, {"policy", "capabilities"});
      }
    }
    return bits;
  }

  void ReadJobs(const Value& block, fsm::NamespaceBlock& rule) {
    // Volumes belong to the namespace.
    constexpr uint64_t kVolumes =
        server::kReadVolumes | server::kCreateVolumes | server::kDeleteVolumes;
    if (block.block ? !block.label : block.kind != Value::kObject) {
      source_.Fail(block.line, "job must be a block with a label");
    }
    for (const auto& [glob, one] : Labelled(block)) {
      const uint64_t bits =
          BitsOfBlock(*one, kNamespacePolicies, kNamespaceCapabilities);
      if ((bits & kDenial) != 0) {
        source_.Fail(one->line,
                     "a job block can only add permissions; grant less in the "
                     "namespace instead");
      }
      fsm::JobBlock& job = *rule.add_jobs();
      job.set_glob(glob);
      job.set_granted(bits & ~kVolumes);
    }
  }

  void ReadVolume(const std::string& name, const Value& block) {
    const uint64_t bits =
        BitsOfBlock(block, kVolumePolicies, kVolumeCapabilities);
    fsm::PathRule& rule = *policy_.add_host_volumes();
    rule.set_glob(name);
    rule.set_uses(static_cast<uint32_t>(bits));
  }

  void ReadVariables(const Value& block, fsm::NamespaceBlock& rule) {
    for (const Value& paths : MembersOf(block)) {
      if (paths.name != "path") return Refuse(paths, {"path"});
      if (paths.block && !paths.label)
        source_.Fail(paths.line, "path needs a label");
      for (const auto& [glob, one] : Labelled(paths)) {
        if (glob.starts_with('/')) {
          source_.Fail(one->line, "a variable path cannot begin with \"/\"");
        }
        fsm::PathRule& path = *rule.add_variables();
        path.set_glob(glob);
        for (const Value& member : MembersOf(*one)) {
          if (member.name != "capabilities")
            return Refuse(member, {"capabilities"});
          path.set_uses(
              static_cast<uint32_t>(BitsOfAll(member, kVariableCapabilities)));
        }
      }
    }
  }

  static std::string Quoted(absl::string_view text) {
    return hcl::Quoted(text);
  }

  Source& source_;
  fsm::Policy& policy_;
};

}  // namespace

absl::Status ReadPolicyRules(fsm::Policy* policy) {
  const std::string text =
      absl::StrReplaceAll(absl::StripPrefix(policy->source(), "\xef\xbb\xbf"),
                          {{"\r\n", "\n"}, {"\r", "\n"}});
  Source source("rules", text);
  const Value body =
      absl::StartsWith(absl::StripLeadingAsciiWhitespace(text), "{")
          ? hcl::ReadJson(source)
          : hcl::ReadHcl(source);
  policy->clear_rules();
  policy->clear_namespaces();
  policy->clear_host_volumes();
  if (source.ok()) RuleReader(&source, policy).Read(body);
  return source.status();
}

}  // namespace jaco::net
