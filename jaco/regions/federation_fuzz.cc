// Input: a region token, and also the members that another region has sent.

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "google/protobuf/stubs/logging.h"
#include "jaco/base/check.h"
#include "jaco/regions/region_calls.h"
#include "jaco/regions/region_token.h"
#include "jaco/regions/testing/federated_state.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace regions = jaco::regions;
  const google::protobuf::LogSilencer quiet;
  const absl::string_view input(reinterpret_cast<const char*>(data), size);
  if (const auto token = regions::DecodeRegionToken(input); token.ok()) {
    JACO_CHECK(
        regions::DecodeRegionToken(regions::EncodeRegionToken(*token)).ok());
  }
  regions::Exchange exchange;
  if (!regions::ParsePayload(input, &exchange).ok()) return 0;
  regions::FederatedState east;
  JACO_CHECK(east.Merge(2, exchange.regions()).ok());
  // Whatever was merged, the rows can be loaded again.
  JACO_CHECK(east.cluster.MakeEmpty()
                 .RestoreSnapshot(east.cluster.TakeSnapshot()())
                 .ok());
  return 0;
}
