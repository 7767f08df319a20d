// The text of the token with which one region joins another.

#ifndef JACO_JACO_REGIONS_REGION_TOKEN_H_
#define JACO_JACO_REGIONS_REGION_TOKEN_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/regions/federation.pb.h"

namespace jaco::regions {

std::string EncodeRegionToken(const RegionToken& token);

// Ignores white space, also within the token, where a terminal may have wrapped
// it. Fails with join_token_invalid, without a word of `text`.
absl::StatusOr<RegionToken> DecodeRegionToken(absl::string_view text);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_REGION_TOKEN_H_
