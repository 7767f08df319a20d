// Takes arbitrary bytes as the request and as the response of "authority.copy".

#include <cstddef>
#include <cstdint>
#include <string>

#include "google/protobuf/stubs/logging.h"
#include "jaco/base/check.h"
#include "jaco/regions/authority/testing/test_region.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace regions = jaco::regions;
  const google::protobuf::LogSilencer quiet;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  regions::CopyRequest request;
  regions::CopyResponse response;
  const bool is_request = request.ParseFromString(bytes);
  const bool is_response = response.ParseFromString(bytes);
  if (!is_request && !is_response) return 0;

  regions::testing::TestRegion east("east", 1), west("west", 2);
  JACO_CHECK(east.Issue("ci", 1).ok() && west.Issue("own", 2, "").ok());
  west.Follow(east);
  west.Sync(east);
  if (is_request) {
    regions::AuthorityChange change;
    *change.mutable_merge() = NewsInOffer(east.state(), request.offer());
    JACO_CHECK(east.Apply(change).ok());
    regions::ChangeFeed().Respond(east.state(), request);
  }
  if (is_response) west.Take(response);
  JACO_CHECK(west.Has("t/own") && west.Has("t/bootstrap"));
  // The rows can be loaded again.
  JACO_CHECK(west.state().MakeEmpty().RestoreSnapshot(west.Save()).ok());
  return 0;
}
