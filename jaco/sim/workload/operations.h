// The client operations of a run, as data. They can be generated from a seed or
// read from a file.

#ifndef JACO_SIM_WORKLOAD_OPERATIONS_H_
#define JACO_SIM_WORKLOAD_OPERATIONS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::sim {

struct Operation {
  Instant at;           // Start time, unless the client is still busy.
  std::string what;     // For example "issue".
  uint32_t client = 0;  // Index among the clients of this kind.
  // The seed for random choices such as the key and the server to retry on.
  uint64_t draw = 0;

  friend bool operator==(const Operation&, const Operation&) = default;
};

// One kind of client and the operations that it performs.
struct ClientKind {
  struct Share {
    absl::string_view what;
    uint64_t weight = 1;  // Frequency relative to the other shares.
  };

  absl::string_view name;
  int clients = 1;
  Duration pause;  // Mean time between two operations of a client.
  std::vector<Share> shares;

  bool Includes(absl::string_view what) const;
};

// The name that earlier releases used.
using Trade = ClientKind;

// Returns random operations, sorted by time. Each client has its own random
// stream, selected by its position in `trades`. Add new kinds at the end so
// that existing seeds keep their meaning.
std::vector<Operation> DrawOperations(uint64_t seed, Duration time,
                                      const std::vector<ClientKind>& trades);

// Returns kInvalidArgument if an operation belongs to none of `trades`.
absl::Status CheckOperations(const std::vector<Operation>& operations,
                             const std::vector<ClientKind>& trades);

// The remaining operations of the clients of one kind.
class OperationQueue {
 public:
  // `operations` must be sorted by time. Operations of other kinds are ignored.
  OperationQueue(const std::vector<Operation>& operations,
                 const ClientKind& client_kind);

  // Returns the highest client number that has an operation, plus one.
  uint32_t clients() const { return static_cast<uint32_t>(queues_.size()); }

  // Returns the next operation of `client` at or after `now`, or nullptr if
  // there is none. Earlier operations are skipped because the client was busy.
  // The result is valid for the lifetime of this object.
  const Operation* Next(uint32_t client, Instant now);

 private:
  struct Queue {
    std::vector<Operation> operations;
    size_t next = 0;
  };
  std::vector<Queue> queues_;
};

// The name that earlier releases used.
using Agenda = OperationQueue;

}  // namespace jaco::sim

#endif  // JACO_SIM_WORKLOAD_OPERATIONS_H_
