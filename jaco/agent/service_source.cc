#include "jaco/agent/service_source.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "jaco/jobs/model/job_key.h"

namespace jaco::agent {
namespace {

constexpr Duration kDnsLookupTimeout = Seconds(2);

TaskNetworks::Services ServicesIn(const jobs::Work& work) {
  TaskNetworks::Services services;
  for (const jobs::Input& input : work.inputs()) {
    if (input.too_large()) continue;
    std::vector<ServiceAddress>& addresses = services[input.name()];
    for (const jobs::Instance& one : input.instances()) {
      addresses.push_back(
          {.address = one.address(),
           .port = static_cast<uint16_t>(one.port()),
           .tags = {one.tags().begin(), one.tags().end()},
           .datacenter = one.datacenter(),
           .job_namespace = std::string(jobs::NamespaceOf(one.job_id())),
           .healthy = one.healthy()});
    }
  }
  return services;
}

}  // namespace

TaskNetworks::ServiceSource ServiceSourceOf(ServerSelector& servers) {
  return [&servers](const std::vector<std::string>& names, auto done) {
    jobs::AgentCall call;
    call.mutable_lookup()->mutable_dns_names()->Add(names.begin(), names.end());
    servers.Call(std::move(call), kDnsLookupTimeout,
                 [done = std::move(done)](
                     const absl::StatusOr<jobs::Work>& work) mutable {
                   work.ok() ? done(ServicesIn(*work)) : done(work.status());
                 });
  };
}

}  // namespace jaco::agent
