#include "jaco/agent/network/mesh/former_addresses.h"

#include <fcntl.h>

#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

constexpr size_t kAddressHistoryBytesMax = 16 << 20;

// The members of one job that have the same aliases in one network.
struct AliasGroup {
  const std::vector<uint32_t>& Targets() const {
    return healthy.empty() ? all : healthy;
  }

  const MeshMembership* membership = nullptr;
  std::string key;
  std::vector<uint32_t> all, healthy, former;
  std::set<uint32_t> stopping;
};

// The text of a history has a line "SCOPE ALIASES ADDRESS ALLOCATION" for each
// address and network, newest first. SCOPE is a hash of the network and job.
class AddressHistory {
 public:
  // `members` must outlive this object.
  AddressHistory(const std::vector<MeshMember>& members,
                 absl::string_view earlier) {
    for (const MeshMember& member : members) {
      owners_[member.address] = member.allocation;
      for (const MeshMembership& membership : member.networks) {
        if (!membership.aliases.empty()) AddCurrent(member, membership);
      }
    }
    for (const absl::string_view line : absl::StrSplit(earlier, '\n')) {
      const std::vector<std::string> words = absl::StrSplit(line, ' ');
      if (words.size() != 4) continue;
      if (AliasGroup* const group = Successor(words[0], words[1]))
        AddFormer(words[2], words[3], *group);
    }
  }

  const std::string& text() const { return text_; }
  const std::map<std::string, AliasGroup>& groups() const { return groups_; }

 private:
  void AddCurrent(const MeshMember& member, const MeshMembership& membership) {
    const std::string key =
        absl::StrCat(Murmur3(member.job, Murmur3(membership.network)).low, " ",
                     absl::StrJoin(membership.aliases, ","));
    AliasGroup& group = groups_[key];
    group.membership = &membership;
    group.key = key;
    const auto address = ParseIpv4(member.address);
    if (!address || !Record(group, *address, member.allocation)) return;
    group.all.push_back(*address);
    if (member.state == MeshMember::State::kHealthy)
      group.healthy.push_back(*address);
  }

  void AddFormer(const std::string& address, const std::string& allocation,
                 AliasGroup& group) {
    const auto number = ParseIpv4(address);
    const auto owner = owners_.find(address);
    if (!number || (owner != owners_.end() && owner->second != allocation) ||
        group.former.size() == kFormerAddressesPerGroupMax ||
        !Record(group, *number, allocation)) {
      return;
    }
    group.former.push_back(*number);
    if (owner != owners_.end()) group.stopping.insert(*number);
  }

  // Returns false if the address already has a line for that network.
  bool Record(const AliasGroup& group, uint32_t address,
              const std::string& allocation) {
    if (!recorded_.emplace(address, group.membership->network).second)
      return false;
    absl::StrAppend(&text_, group.key, " ", Ipv4Text(address), " ", allocation,
                    "\n");
    return true;
  }

  // An update can change the aliases, so the group with most of them counts.
  AliasGroup* Successor(const std::string& scope, const std::string& aliases) {
    const std::string prefix = scope + " ";
    const auto same = groups_.find(prefix + aliases);
    if (same != groups_.end()) return &same->second;
    const std::set<std::string> names = absl::StrSplit(aliases, ',');
    AliasGroup* best = nullptr;
    size_t most = 0;
    for (auto at = groups_.lower_bound(prefix);
         at != groups_.end() && at->first.starts_with(prefix); ++at) {
      size_t common = 0;
      for (const std::string& name : at->second.membership->aliases)
        common += names.count(name);
      if (common <= most) continue;
      most = common;
      best = &at->second;
    }
    return best;
  }

  std::map<absl::string_view, absl::string_view> owners_;  // By address.
  std::map<std::string, AliasGroup> groups_;               // By key.
  std::set<std::pair<uint32_t, absl::string_view>> recorded_;
  std::string text_;
};

// Omits the group's own replicas, which may tell each other apart by address.
std::string ClientsOfGroup(const AliasGroup& group,
                           const NetworkRecords& clients) {
  std::string list;
  for (const auto& [id, client] : clients) {
    if (absl::c_linear_search(client.spec.mesh.networks,
                              group.membership->network) &&
        !absl::c_linear_search(group.all, client.address) &&
        !group.stopping.contains(client.address)) {
      absl::StrAppend(&list, Ipv4Text(client.address), ", ");
    }
  }
  return list;
}

}  // namespace

std::string FormerAddresses::Update(const std::vector<MeshMember>& members,
                                    const NetworkRecords& clients) {
  const std::string earlier =
      env::ReadAt(AT_FDCWD, path_, kAddressHistoryBytesMax).value_or("");
  const AddressHistory history(members, earlier);
  // Isolation does not depend on the file, so a failure must not stop the mesh.
  if (history.text() != earlier)
    ReplaceContents(path_, history.text()).IgnoreError();
  std::string rules;
  for (const auto& [key, group] : history.groups()) {
    may_have_flows_.insert(group.all.begin(), group.all.end());
    if (group.all.empty() || group.former.empty()) continue;
    const std::string sources = ClientsOfGroup(group, clients);
    if (sources.empty()) continue;
    absl::StrAppend(&rules, "    ip saddr { ", sources,
                    "} dnat ip to ip daddr map { ");
    for (size_t i = 0; i < group.former.size(); ++i) {
      const uint32_t target = group.Targets()[i % group.Targets().size()];
      outdated_.insert(may_have_flows_.extract(group.former[i]));
      absl::StrAppend(&rules, Ipv4Text(group.former[i]), " : ",
                      Ipv4Text(target), ", ");
    }
    rules += "}\n";
  }
  return rules;
}

// conntrack also fails if no flow matches.
void FormerAddresses::ResetFlows(const Subnet& subnet) {
  for (const uint32_t address : std::exchange(outdated_, {})) {
    RunNetworkTool({{"conntrack", "-D", "-p", "udp", "--orig-src",
                     subnet.Cidr(), "--reply-src", Ipv4Text(address)}})
        .IgnoreError();
  }
}

}  // namespace jaco::agent
