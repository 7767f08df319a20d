#ifndef JACO_AGENT_NETWORK_RESOLVER_TASK_RESOLVER_H_
#define JACO_AGENT_NETWORK_RESOLVER_TASK_RESOLVER_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/agent/network/resolver/service_cache.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/dns/dns_message.h"
#include "jaco/jobs/dns/dns_zone.h"

namespace jaco::agent {

// What the resolver knows about the networks of its node.
struct ResolverClients {
  std::string gateway = {};
  // The job namespace of each address on the bridge.
  std::map<std::string, std::string> namespaces = {};
  // The ports that are published on loopback, and therefore also at `gateway`.
  std::set<std::pair<std::string, uint16_t>> loopback_ports = {};
  // The named network of each address that has one.
  std::map<std::string, std::string> networks = {};
  // The addresses for each pair of a named network and an alias.
  std::map<std::pair<std::string, std::string>, std::set<uint32_t>> aliases =
      {};
};

// Answers tasks' queries for services, and passes all others on. It does no
// I/O.
class TaskResolver {
 public:
  // `cache` must not call back after the resolver is destroyed. `forward`
  // replies with an empty string if it fails.
  TaskResolver(std::string domain, ServiceCache* cache,
               jobs::DnsHandler forward, Prng prng);

  void set_clients(ResolverClients clients) { clients_ = std::move(clients); }

  // Has the contract of a jobs::DnsHandler.
  void Answer(jobs::DnsRequest request, jobs::DnsReply reply);

  // Returns a hosts file with the cached services that are in only one job
  // namespace, and therefore the same for all clients.
  std::string CachedHosts() const;

 private:
  struct Zone {
    std::string domain;  // Empty if the name belongs to no zone of services.
    std::string datacenter = {};  // Empty means all.
  };

  Zone ZoneOf(const std::vector<std::string>& labels) const;
  std::string AnswerFrom(const Zone& zone, const jobs::DnsRequest& request,
                         jobs::DnsZone::Catalog catalog);
  void AnswerService(const Zone& zone, jobs::DnsRequest request,
                     jobs::DnsReply reply);
  std::vector<jobs::DnsInstance> Select(const ServiceCache::Instances& all,
                                        const Zone& zone,
                                        const std::string& client) const;

  const std::vector<std::string> domains_;
  ServiceCache& cache_;
  jobs::DnsHandler forward_;
  Prng prng_;
  ResolverClients clients_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_RESOLVER_TASK_RESOLVER_H_
