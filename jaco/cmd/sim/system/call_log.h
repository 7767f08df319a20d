// The system calls of one run, to which a second run of the scenario is
// compared.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_CALL_LOG_H_
#define JACO_JACO_CMD_SIM_SYSTEM_CALL_LOG_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jaco/cmd/sim/system/tracer/guest.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

// Returns a text such as "etcd[7] write(5) = 12".
std::string DescribeCall(const CallRecord& call);

class CallLog {
 public:
  // Records the call or, after `Rewind`, compares it with the first run's.
  // Returns how it differs, if it does.
  std::optional<std::string> Add(NodeNumber node, const CallRecord& call);
  void Rewind() { next_ = 0; }

 private:
  struct Entry {
    uint32_t digest;
    int32_t thread;
    uint16_t number;
    NodeNumber node;

    friend bool operator==(const Entry&, const Entry&) = default;
  };

  std::vector<Entry> entries_;
  std::optional<size_t> next_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_CALL_LOG_H_
