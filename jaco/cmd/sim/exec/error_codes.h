// The error codes of the node protocol. Those below 1000 are Maelstrom's.

#ifndef JACO_CMD_SIM_EXEC_ERROR_CODES_H_
#define JACO_CMD_SIM_EXEC_ERROR_CODES_H_

#include <cstdint>
#include <initializer_list>

namespace jaco::sim {

inline constexpr int64_t kCodeNotSupported = 10;
inline constexpr int64_t kCodeMalformedRequest = 12;
inline constexpr int64_t kCodeNotFound = 20;
inline constexpr int64_t kCodePreconditionFailed = 22;
inline constexpr int64_t kCodeIoError = 1005;
inline constexpr int64_t kCodeNoSpace = 1028;

// Returns true if the code promises that the request never takes effect.
inline bool IsDefiniteError(int64_t code) {
  for (const int definite : {1, 10, 11, 12, 14, 20, 21, 22, 30}) {
    if (code == definite) return true;
  }
  return false;
}

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_ERROR_CODES_H_
