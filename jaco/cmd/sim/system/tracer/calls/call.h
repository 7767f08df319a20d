// What the handler of a system call works with.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_CALL_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_CALL_H_

#include <poll.h>
#include <sys/stat.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/system/tracer/guest.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {

struct CallOutcome {
  enum class Kind : uint8_t {
    kReturn,   // The call returns `result`.
    kPass,     // The kernel executes the call, which must not block.
    kBlocked,  // The handler runs again when the thread is woken.
    kGone,     // The thread has been destroyed, or the node has failed.
  };

  Kind kind;
  long result = 0;
  bool moved_data = false;
  uint64_t digest = 0;  // Of that data.
};

constexpr CallOutcome Return(long result) {
  return {CallOutcome::Kind::kReturn, result};
}
// The same for a call that has read or written `data`.
CallOutcome ReturnData(long result, absl::string_view data);
inline constexpr CallOutcome kPassToKernel{CallOutcome::Kind::kPass};
inline constexpr CallOutcome kThreadIsGone{CallOutcome::Kind::kGone};

// A duplicate of one of the program's descriptors.
struct OpenFile {
  bool ok() const { return fd.ok(); }
  bool IsNonblocking() const;
  // Returns the file if the tracer implements it as a `File`, or nullptr.
  template <typename File>
  File* As() const {
    return dynamic_cast<File*>(virtual_file);
  }

  env::Descriptor fd;
  struct stat status {};
  VirtualFile* virtual_file = nullptr;
};

// Polls without waiting, and returns the number of ready descriptors.
int PollNow(std::vector<pollfd>& polled);

class SystemCall {
 public:
  // What a signal with a handler does to a call that waits.
  enum class OnSignal : uint8_t {
    kFail,     // It fails with EINTR.
    kRestart,  // The same, unless the handler has SA_RESTART.
    kIgnore,
  };

  SystemCall(Guest& guest, GuestThread& thread)
      : guest_(guest), thread_(thread) {}

  Guest& guest() const { return guest_; }
  GuestThread& thread() const { return thread_; }
  GuestProcess& process() const { return thread_.process; }
  Tracee& tracee() const { return thread_.tracee; }
  CallProgress& progress() const { return thread_.progress; }

  long number() const { return tracee().number(); }
  uint64_t argument(int index) const { return tracee().argument(index); }
  int int_argument(int index) const {
    return static_cast<int>(argument(index));
  }

  // If an address is invalid, the call returns EFAULT whatever its handler
  // says. `Put` ignores a null address.
  bool has_bad_address() const { return has_bad_address_; }
  std::string GetBytes(uint64_t address, size_t size);
  void PutBytes(uint64_t address, absl::string_view bytes);
  template <typename Value>
  Value Get(uint64_t address) {
    Value value{};
    has_bad_address_ |=
        tracee().Read(address, &value, sizeof(value)) != sizeof(value);
    return value;
  }
  template <typename Value>
  void Put(uint64_t address, const Value& value) {
    if (address == 0) return;
    PutBytes(address, {reinterpret_cast<const char*>(&value), sizeof(value)});
  }
  // Returns the timespec at `address`, or nullopt if the address is null.
  std::optional<Duration> GetTimeout(uint64_t address);

  // These return an invalid file if the program has no such descriptor.
  env::Descriptor Borrow(int fd) const;
  OpenFile Open(int fd) const;
  // Gives the program a descriptor for `file`, and returns it or an error.
  // `flags` may have O_NONBLOCK and O_CLOEXEC.
  long Install(std::unique_ptr<VirtualFile> file, int flags);

  // Returns true if `timeout` has passed since the call's first attempt.
  bool HasExpired(std::optional<Duration> timeout);
  Duration TimeLeft() const;
  // Makes the next `Block` also wait until `fd` has one of `events`.
  void WakeOn(env::Descriptor fd, int events);
  // Waits until the deadline of HasExpired, or until something wakes the
  // thread. If `mask` is not null, it is the address of the signals to block
  // meanwhile.
  CallOutcome Block(OnSignal on_signal, uint64_t mask = 0);
  // Waits until `file` has one of `events`. Returns EAGAIN instead if the file
  // does not block, or after its SO_RCVTIMEO or SO_SNDTIMEO.
  CallOutcome BlockOn(OpenFile& file, int events);

  // Tries the call again after a few milliseconds. For waits that no descriptor
  // reports, such as for a lock.
  CallOutcome RetryLater();
  // Lets the kernel execute the call on `file`, and retries it if it would
  // block.
  CallOutcome RunWithoutBlocking(const OpenFile& file, bool may_wait);

  // Ends the run. `what` adds to the name of the call, such as "with a flag".
  CallOutcome Unsupported(absl::string_view what = "");

 private:
  Guest& guest_;
  GuestThread& thread_;
  bool has_bad_address_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_CALLS_CALL_H_
