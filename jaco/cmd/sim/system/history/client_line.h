// The lines by which programs report operations and assertions. See
// docs/manual/reference/system-clients.md.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_HISTORY_CLIENT_LINE_H_
#define JACO_JACO_CMD_SIM_SYSTEM_HISTORY_CLIENT_LINE_H_

#include <boost/json.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::sim {

struct ClientLine {
  enum class Type : uint8_t {
    kReady,
    kInvoke,
    kOk,
    kFail,  // The operation had no effect, and will have none.
    kInfo,  // It may take effect at any time.
    kAlways,
    kSometimes,
  };

  bool IsAssertion() const {
    return type == Type::kAlways || type == Type::kSometimes;
  }

  Type type = Type::kReady;
  int64_t process = 0;
  std::string f;
  boost::json::value key;    // Null if the line has none.
  boost::json::value value;  // For an assertion, its details.
  std::string node;          // The server that the client asks.
  std::string error;
  std::optional<Duration> lease;
  std::string name;  // Of an assertion.
  bool condition = false;
};

absl::string_view TypeName(ClientLine::Type type);

// Returns kInvalidArgument, with what is wrong, for an invalid line.
absl::StatusOr<ClientLine> ParseClientLine(absl::string_view text);

// Returns the start of a value's JSON text, for messages.
std::string ShortJson(const boost::json::value& value);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_HISTORY_CLIENT_LINE_H_
