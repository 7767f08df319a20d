// A call of a token client, as traces and evidence show it. It owns no strings,
// because most runs never format it.

#ifndef JACO_SIM_CLUSTER_MEMBERS_TOKEN_CALL_H_
#define JACO_SIM_CLUSTER_MEMBERS_TOKEN_CALL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::sim {

// The string views must refer to constants.
struct TokenCall {
  absl::string_view client_kind;
  uint32_t client = 0;  // Counts from 0.
  absl::string_view verb;
  std::optional<uint32_t> identity;  // Unset for a list or a backup.
  Instant from;
  Instant until;
  absl::string_view outcome;
  uint64_t index = 0;  // The index in the response, or 0 if it has none.

  std::string Track() const {
    return absl::StrCat(client_kind, " ", client + 1);
  }
  std::string ResponseText() const {
    return index == 0 ? std::string(outcome)
                      : absl::StrCat(outcome, " at index ", index);
  }
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_MEMBERS_TOKEN_CALL_H_
