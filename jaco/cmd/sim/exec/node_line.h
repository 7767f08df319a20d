// Parses the lines that a node prints. docs/manual/reference/node-protocol.md
// defines them.

#ifndef JACO_CMD_SIM_EXEC_NODE_LINE_H_
#define JACO_CMD_SIM_EXEC_NODE_LINE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/custom_options.h"
#include "jaco/sim/process/raft_checker.h"

namespace jaco::sim {

inline constexpr int64_t kNodeProtocolVersion = 1;
inline constexpr int64_t kNodeFileBytesMax = int64_t{64} << 20;

// What a server declares in `hello_ok`.
struct NodeDescription {
  std::set<std::string> workloads;
  std::set<std::string> features;
  std::vector<CustomOption> options;
};

struct InitOkLine {};

struct DoneLine {
  std::optional<std::string> abort;  // The reason, if the node gives up.
};

struct TimerLine {
  std::string name;
  std::optional<Duration> after;  // Unset to cancel the timer.
};

struct RaftStateLine {
  absl::string_view role;  // Points to a constant.
  RaftNodeState state;     // Without `last_index`.
  // These replace the log from `state.changed_from` on, if that is set.
  std::vector<RaftLogEntry> entries;
};

struct DiskLine {
  std::string type;
  std::optional<int64_t> msg_id;
  bool async = false;
  bool sync = false;
  std::string path;
  std::string to;
  uint64_t offset = 0;
  uint64_t size = 0;
  std::string data;
};

// A message to another node. Its body is forwarded byte for byte.
struct PeerLine {
  uint64_t node = 0;
  // Set if `src` is a client: the line without the sender's clocks.
  std::optional<std::string> forwarded_request;
};

struct ReplyLine {
  using Records = std::vector<std::pair<int64_t, int64_t>>;  // Offset, message.

  uint64_t client = 0;
  int64_t in_reply_to = 0;
  std::string type;
  std::optional<int64_t> error;  // The code, if `type` is "error".
  std::string text;
  std::optional<int64_t> value;
  int64_t offset = 0;
  std::map<std::string, Records> msgs;
};

struct NodeLine {
  using Body = std::variant<NodeDescription, InitOkLine, DoneLine, TimerLine,
                            RaftStateLine, DiskLine, PeerLine, ReplyLine>;

  std::optional<std::string> src;
  Body body;
};

// Returns kInvalidArgument, with what is wrong, for an invalid line.
absl::StatusOr<NodeLine> ParseNodeLine(absl::string_view line);

// Returns a short description of a line's body, such as "vote term=3".
std::string DescribeNodeLine(absl::string_view line);

// Returns the start of a node's output as one line of printable UTF-8.
std::string Excerpt(absl::string_view text, size_t bytes_max = 200);

// Returns a hash that is the same in every process and build.
uint64_t StableDigest(absl::string_view bytes);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_NODE_LINE_H_
