// Feeds arbitrary bytes to the resolver, as any task can, and to the parsers of
// files.

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "jaco/agent/network/bridge/network_record.h"
#include "jaco/agent/network/bridge/subnet.h"
#include "jaco/agent/network/mesh/listener_prober.h"
#include "jaco/agent/network/resolver/resolv_conf.h"
#include "jaco/agent/network/resolver/task_resolver.h"
#include "jaco/base/check.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {
namespace {

void FuzzResolver(const std::string& message) {
  const env::PosixClock clock;
  ServiceCache cache(&clock);
  absl::AnyInvocable<void()> respond = [] {};
  cache.SetSource([&](const std::vector<std::string>& names, auto done) {
    respond = [name = names.at(0), done = std::move(done)]() mutable {
      done(TaskNetworks::Services{{name, {{"10.0.0.1", 80, {"a"}, "dc1"}}}});
    };
  });
  TaskResolver resolver(
      "jaco", &cache,
      [](const jobs::DnsRequest&, jobs::DnsReply reply) { reply(""); },
      Prng(1));
  int replies = 0;
  resolver.Answer({message}, [&](const std::string& answer) {
    JACO_CHECK(answer.size() <= 1232 && !jobs::ReadDnsQuery(answer));
    ++replies;
  });
  respond();
  JACO_CHECK(replies == 1);
}

void FuzzFiles(const std::string& text) {
  JACO_CHECK(!ParseResolvConf(text).servers.empty());
  ChooseSubnet("", ParseRoutes(text)).IgnoreError();
  ChooseSubnet(text, {}).IgnoreError();
  ParseOpenPorts(text);
  if (const auto record = DecodeNetworkRecord(text)) {
    const auto again = DecodeNetworkRecord(EncodeNetworkRecord(*record));
    JACO_CHECK(again && again->id == record->id &&
               again->spec.ports == record->spec.ports &&
               again->spec.mesh == record->spec.mesh);
  }
}

}  // namespace
}  // namespace jaco::agent

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  jaco::agent::FuzzResolver(bytes);
  jaco::agent::FuzzFiles(bytes);
  return 0;
}
