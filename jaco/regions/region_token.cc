#include "jaco/regions/region_token.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"
#include "jaco/regions/federation_state.h"

namespace jaco::regions {
namespace {

constexpr absl::string_view kRegionTokenPrefix = "jaco-region-";

bool IsCompleteToken(const RegionToken& token) {
  constexpr size_t kKeyBytes = 32;
  return fsm::ValidateName("region", token.name()).ok() &&
         token.key().size() == kKeyBytes &&
         token.secret().size() == kKeyBytes && token.addresses_size() > 0 &&
         token.addresses_size() <= FederationState::kServersMax &&
         std::all_of(token.addresses().begin(), token.addresses().end(),
                     [](const std::string& address) {
                       return fsm::ValidateAddress(address).ok();
                     });
}

}  // namespace

std::string EncodeRegionToken(const RegionToken& token) {
  return absl::StrCat(kRegionTokenPrefix,
                      absl::WebSafeBase64Escape(token.SerializeAsString()));
}

absl::StatusOr<RegionToken> DecodeRegionToken(absl::string_view text) {
  std::string compact(text);
  std::erase_if(compact, [](char c) { return absl::ascii_isspace(c); });
  absl::string_view rest = compact;
  if (!absl::ConsumePrefix(&rest, kRegionTokenPrefix)) {
    return MakeError(ErrorCode::kJoinTokenInvalid,
                     "this is not a region token; create one with `jaco region "
                     "token` in the other region");
  }
  std::string bytes;
  RegionToken token;
  if (absl::WebSafeBase64Unescape(rest, &bytes) &&
      token.ParseFromString(bytes) && IsCompleteToken(token)) {
    return token;
  }
  return MakeError(ErrorCode::kJoinTokenInvalid,
                   "the region token is incomplete or corrupt; copy it again");
}

}  // namespace jaco::regions
