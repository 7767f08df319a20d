// The arguments of any call of the read and write families.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_TRANSFER_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_TRANSFER_H_

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"

namespace jaco::sim {

class Transfer {
 public:
  explicit Transfer(SystemCall& call);

  size_t size() const { return size_; }
  // Returns up to `bytes_max` of the program's bytes, from byte `from` on.
  std::string Gather(size_t from, size_t bytes_max) const;
  // Writes to the program's buffers, from byte `from` on.
  void Scatter(size_t from, absl::string_view bytes) const;

  std::optional<uint64_t> offset;  // Of pwrite and pwritev.
  int flags = 0;                   // MSG_DONTWAIT and so on.
  uint64_t header = 0;             // The address of a msghdr.
  bool has_control_data = false;
  // The peer's socket address. A write has its size, and a read the address of
  // its size.
  uint64_t name = 0;
  uint64_t name_size = 0;
  uint64_t name_size_address = 0;

 private:
  struct Buffer {
    uint64_t address;
    size_t size;
  };

  void ReadBuffers(uint64_t address, uint64_t count);
  void ReadHeader();

  SystemCall& call_;
  std::vector<Buffer> buffers_;
  size_t size_ = 0;
};

// Starts a sync of `file`, which is on the simulated disk, and waits for it.
// The call then returns `result`, or the error. A handler must return
// CallProgress::result if that is set.
CallOutcome SyncAndReturn(SystemCall& call, env::Descriptor file, long result);
CallOutcome SyncAndReturn(SystemCall& call, std::vector<env::Descriptor> files,
                          long result);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_TRANSFER_H_
