#include "jaco/agent/network/mesh/mesh_hosts.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/agent/network/bridge/subnet.h"
#include "jaco/base/hash.h"

namespace jaco::agent {
namespace {

constexpr size_t kHostsNameBytesMax = 253;

void AppendHostsLine(const MeshMember& member, const std::string& name,
                     std::string& hosts) {
  const bool is_plain = std::ranges::all_of(name, [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  });
  if (is_plain && !name.empty() && name.size() <= kHostsNameBytesMax &&
      ParseIpv4(member.address)) {
    absl::StrAppend(&hosts, member.address, " ", name, "\n");
  }
}

void AppendAlias(const MeshSpec& client, const std::string& alias,
                 std::vector<const MeshMember*> members, std::string& hosts) {
  const auto is_foreign = [&](const MeshMember* member) {
    return member->job != client.job;
  };
  if (!std::ranges::all_of(members, is_foreign))
    std::erase_if(members, is_foreign);
  auto best = MeshMember::State::kUnhealthy;
  for (const MeshMember* member : members) {
    if (!member->address.empty()) best = std::max(best, member->state);
  }
  // Most programs use the first address, so each client gets its own order.
  std::multimap<uint64_t, const MeshMember*> shuffled;
  for (const MeshMember* member : members)
    shuffled.emplace(Murmur3(client.address + member->address).low, member);
  for (const auto& [rank, member] : shuffled) {
    if (member->state == best) AppendHostsLine(*member, alias, hosts);
    AppendHostsLine(*member, "tasks." + alias, hosts);
  }
}

// Returns ".NAME" for the key NAMESPACE/NAME of a network.
std::string DomainSuffixOf(const std::string& network) {
  return "." + absl::AsciiStrToLower(network.substr(network.find('/') + 1));
}

}  // namespace

// Host names come first, because reverse lookups return the first name.
std::string MeshHostsOf(const MeshSpec& client,
                        const std::vector<MeshMember>& members) {
  std::map<std::string, std::vector<const MeshMember*>> aliases;
  std::vector<const MeshMember*> visible;
  std::vector<std::pair<const MeshMember*, std::string>> qualified;
  for (const MeshMember& member : members) {
    std::set<std::string> names;
    bool is_visible = false;
    for (const MeshMembership& membership : member.networks) {
      if (!absl::c_linear_search(client.networks, membership.network)) continue;
      is_visible = true;
      const std::string suffix = DomainSuffixOf(membership.network);
      for (const std::string& alias : membership.aliases) {
        names.insert(alias);
        if (!ParseIpv4(alias) && !ParseIpv4(alias + suffix))
          names.insert(alias + suffix);
      }
      if (!member.hostname.empty())
        qualified.emplace_back(&member, member.hostname + suffix);
    }
    if (is_visible) visible.push_back(&member);
    for (const std::string& name : names) aliases[name].push_back(&member);
  }
  std::string hosts;
  for (const MeshMember* member : visible) {
    if (!aliases.contains(member->hostname))
      AppendHostsLine(*member, member->hostname, hosts);
  }
  for (const auto& [alias, named] : aliases) {
    // Another job could otherwise add itself to this job's tasks.ALIAS.
    absl::string_view rest = alias;
    if (absl::ConsumePrefix(&rest, "tasks.") &&
        aliases.contains(std::string(rest)))
      continue;
    AppendAlias(client, alias, named, hosts);
  }
  for (const auto& [member, name] : qualified) {
    if (!aliases.contains(name) && !ParseIpv4(name))
      AppendHostsLine(*member, name, hosts);
  }
  return hosts;
}

std::set<std::string> ChangedNetworks(const std::vector<MeshMember>& before,
                                      const std::vector<MeshMember>& after) {
  struct Lists {
    std::vector<const MeshMember*> before, after;
  };
  std::map<absl::string_view, Lists> networks;
  for (const MeshMember& member : before) {
    for (const MeshMembership& one : member.networks)
      networks[one.network].before.push_back(&member);
  }
  for (const MeshMember& member : after) {
    for (const MeshMembership& one : member.networks)
      networks[one.network].after.push_back(&member);
  }
  const auto are_equal = [](const MeshMember* a, const MeshMember* b) {
    return *a == *b;
  };
  std::set<std::string> changed;
  for (const auto& [name, lists] : networks) {
    if (!std::ranges::equal(lists.before, lists.after, are_equal))
      changed.emplace(name);
  }
  return changed;
}

}  // namespace jaco::agent
