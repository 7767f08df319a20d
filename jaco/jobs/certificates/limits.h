#ifndef JACO_JOBS_CERTIFICATES_LIMITS_H_
#define JACO_JOBS_CERTIFICATES_LIMITS_H_

#include <cstddef>

#include "jaco/base/time.h"

namespace jaco::jobs {

inline constexpr size_t kCertificatesMax = 4'096;
inline constexpr size_t kPemBytesMax = 24 << 10;  // Of a chain or a key.
inline constexpr int kProblemsMax = 16;           // Per node.
inline constexpr size_t kProblemBytesMax = 500;   // Also of an order's error.
inline constexpr Duration kOrderTimeoutMax = Seconds(600);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_CERTIFICATES_LIMITS_H_
