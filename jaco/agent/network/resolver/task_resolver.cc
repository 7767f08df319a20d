#include "jaco/agent/network/resolver/task_resolver.h"

#include <arpa/nameser.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/network/bridge/subnet.h"

namespace jaco::agent {
namespace {

bool IsZoneLabel(absl::string_view label) {
  return label == "service" || label == "addr";
}

bool IsPlainLabel(absl::string_view label) {
  return !label.empty() && std::ranges::all_of(label, [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  });
}

// Sets the flag without which some clients move on to another server.
std::string WithRecursionAvailable(std::string answer) {
  if (answer.size() > 3) answer[3] = static_cast<char>(answer[3] | 0x80);
  return answer;
}

std::string DnsFailure(const jobs::DnsQuery& query, int code) {
  return WithRecursionAvailable(
      jobs::WriteDnsAnswer(query, {code}, /*over_tcp=*/false));
}

// Returns the namespace whose instances a client sees, or an empty string for
// all. This is the rule of jobs::KeepNearestNamespace.
absl::string_view NearestNamespace(const ServiceCache::Instances& all,
                                   absl::string_view own) {
  for (const absl::string_view name : {own, absl::string_view("default")}) {
    for (const ServiceAddress& one : all) {
      if (one.job_namespace == name) return name;
    }
  }
  return "";
}

// Returns the response if the query names a container in the client's named
// network, and otherwise an empty string.
std::string AnswerAlias(const ResolverClients& clients,
                        const jobs::DnsRequest& request,
                        const jobs::DnsQuery& query) {
  const auto network = clients.networks.find(request.client);
  if (network == clients.networks.end()) return "";
  const auto found = clients.aliases.find(
      {network->second, absl::StrJoin(jobs::DnsLabels(query.name), ".")});
  if (found == clients.aliases.end()) return "";
  jobs::DnsAnswer answer;
  for (const uint32_t address : found->second) {
    if (query.type != ns_t_a && query.type != ns_t_any) break;
    answer.answers.push_back(
        {"", ns_t_a,
         jobs::DnsNumber(static_cast<uint16_t>(address >> 16)) +
             jobs::DnsNumber(static_cast<uint16_t>(address))});
  }
  return WithRecursionAvailable(
      jobs::WriteDnsAnswer(query, answer, request.over_tcp));
}

}  // namespace

TaskResolver::TaskResolver(std::string domain, ServiceCache* cache,
                           jobs::DnsHandler forward, Prng prng)
    : domains_{std::move(domain), "consul"},
      cache_(*cache),
      forward_(std::move(forward)),
      prng_(prng) {}

void TaskResolver::Answer(jobs::DnsRequest request, jobs::DnsReply reply) {
  const auto query = jobs::ReadDnsQuery(request.message);
  if (!query) return reply("");
  if (query->error != ns_r_noerror)
    return reply(DnsFailure(*query, query->error));
  std::string of_alias = AnswerAlias(clients_, request, *query);
  if (!of_alias.empty()) return reply(std::move(of_alias));
  const Zone zone = ZoneOf(jobs::DnsLabels(query->name));
  if (!zone.domain.empty()) {
    return AnswerService(zone, std::move(request), std::move(reply));
  }
  forward_(std::move(request),
           [query, reply = std::move(reply)](std::string answer) mutable {
             reply(answer.empty() ? DnsFailure(*query, ns_r_servfail)
                                  : std::move(answer));
           });
}

std::string TaskResolver::CachedHosts() const {
  std::string hosts;
  for (const auto& [name, all] : cache_.Known()) {
    std::set<absl::string_view> namespaces;
    for (const ServiceAddress& one : *all) namespaces.insert(one.job_namespace);
    if (namespaces.size() > 1) continue;
    for (const jobs::DnsInstance& one : Select(*all, {}, "")) {
      if (!ParseIpv4(one.address)) continue;
      for (const std::string& domain : domains_) {
        absl::StrAppend(&hosts, one.address, " ", name, ".service.", domain,
                        "\n");
      }
    }
  }
  return hosts;
}

TaskResolver::Zone TaskResolver::ZoneOf(
    const std::vector<std::string>& labels) const {
  for (const std::string& domain : domains_) {
    const std::vector<std::string> suffix = absl::StrSplit(domain, '.');
    if (labels.size() <= suffix.size() ||
        !std::equal(suffix.rbegin(), suffix.rend(), labels.rbegin())) {
      continue;
    }
    const size_t last = labels.size() - suffix.size() - 1;
    if (IsZoneLabel(labels[last])) return {domain};
    if (last > 0 && IsZoneLabel(labels[last - 1]) &&
        IsPlainLabel(labels[last])) {
      return {absl::StrCat(labels[last], ".", domain), labels[last]};
    }
  }
  return {};
}

std::string TaskResolver::AnswerFrom(const Zone& zone,
                                     const jobs::DnsRequest& request,
                                     jobs::DnsZone::Catalog catalog) {
  return WithRecursionAvailable(
      jobs::DnsZone(zone.domain, std::move(catalog), Prng(prng_.Next()))
          .Answer(request.message, request.over_tcp));
}

// A first pass over an empty catalog shows which service, if any, is needed.
void TaskResolver::AnswerService(const Zone& zone, jobs::DnsRequest request,
                                 jobs::DnsReply reply) {
  const std::vector<jobs::DnsInstance> none;
  std::string service;
  std::string answer = AnswerFrom(zone, request, [&](const std::string& name) {
    service = name;
    return &none;
  });
  if (!IsPlainLabel(service)) return reply(std::move(answer));
  cache_.Find(service, [this, zone, request = std::move(request),
                        reply = std::move(reply)](
                           const ServiceCache::Instances* all) mutable {
    std::vector<jobs::DnsInstance> selected;
    if (all != nullptr) selected = Select(*all, zone, request.client);
    reply(AnswerFrom(zone, request, [&](const std::string&) {
      return all == nullptr ? nullptr : &selected;
    }));
  });
}

std::vector<jobs::DnsInstance> TaskResolver::Select(
    const ServiceCache::Instances& all, const Zone& zone,
    const std::string& client) const {
  const auto known = clients_.namespaces.find(client);
  const std::string own =
      known == clients_.namespaces.end() ? "default" : known->second;
  const absl::string_view name_space = NearestNamespace(all, own);
  std::vector<jobs::DnsInstance> selected;
  for (const ServiceAddress& one : all) {
    if (!one.healthy ||
        (!name_space.empty() && one.job_namespace != name_space) ||
        (!zone.datacenter.empty() &&
         !absl::EqualsIgnoreCase(one.datacenter, zone.datacenter))) {
      continue;
    }
    const bool is_at_gateway =
        clients_.loopback_ports.contains({one.address, one.port});
    selected.push_back(
        {is_at_gateway ? clients_.gateway : one.address, one.port, one.tags});
  }
  return selected;
}

}  // namespace jaco::agent
