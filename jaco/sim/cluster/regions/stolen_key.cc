#include "jaco/sim/cluster/regions/stolen_key.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/session/session_state.pb.h"
#include "jaco/regions/federation_routes.h"
#include "jaco/regions/multiregion/multiregion.pb.h"
#include "jaco/server/crypto/token.h"

namespace jaco::sim {
namespace {

// Calls the first region with the key of the last. Returns true if that works.
bool CallFirstRegion(RegionWorld& world, const std::string& name,
                     const std::string& payload) {
  SiteServer& node = world.site().at(world.regions()[0].servers[0]);
  const regions::FederationState* const thief =
      world.FederationOf(world.regions().back());
  if (!node.IsMember() || thief == nullptr) return false;
  const server::Caller caller = {.identity = "anonymous",
                                 .anonymous = true,
                                 .region_key = thief->identity()->key()};
  const auto result = std::make_shared<std::optional<bool>>();
  node.computer().hardware().loop.Post([&node, caller, name, payload, result] {
    const std::string target = absl::StrCat(regions::kRegionCallPath, name);
    node.app().Handle({.method = "POST", .target = target, .body = payload},
                      caller, [result](const net::HttpResponse& response) {
                        *result = response.status == 200;
                      });
  });
  world.site().RunFor(Seconds(5), [&] { return result->has_value(); });
  return result->value_or(false);
}

std::string SessionCallWith(const std::string& proof) {
  fsm::SessionCopy copy;
  copy.set_hash(server::HashToken("a stolen session"));
  copy.set_token_hash(server::HashToken(kRegionSecret));
  copy.set_token(proof);
  return copy.SerializeAsString();
}

std::string JobCallWith(const std::string& proof) {
  regions::CopyCall call;
  call.mutable_job_stop()->set_job_id("unknown");
  call.set_token(proof);
  return call.SerializeAsString();
}

}  // namespace

void ActWithStolenKey(RegionWorld& world) {
  for (const auto& [call, payload_with] :
       {std::pair("copy_session", &SessionCallWith),
        std::pair("multiregion_copy", &JobCallWith)}) {
    const auto works = [&world, name = call,
                        payload = payload_with](const std::string& proof) {
      return CallFirstRegion(world, name, payload(proof));
    };
    world.site().Repeat(absl::StrCat(call, " works with the secret"),
                        [&] { return works(kRegionSecret); });
    if (works("") || works(server::HashToken(kRegionSecret))) {
      world.site().Report("token_forged",
                          absl::StrCat(call, " works without the secret"));
    }
  }
}

}  // namespace jaco::sim
