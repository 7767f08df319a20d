#ifndef JACO_JOBS_CERTIFICATES_KEY_PAIR_H_
#define JACO_JOBS_CERTIFICATES_KEY_PAIR_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/certificates/ingress.pb.h"

namespace jaco::jobs {

// Parses a chain and its private key, both in PEM format, and encodes them
// again without any other content. Returns validation_failed unless a proxy
// can use them for `domain`. Checks neither the issuer nor the dates.
absl::StatusOr<ingress::Certificate> ReadKeyPair(const std::string& domain,
                                                 absl::string_view chain,
                                                 absl::string_view key);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_CERTIFICATES_KEY_PAIR_H_
