// Resolves host names on detached threads, because the system resolver can take
// arbitrarily long and cannot be cancelled.

#ifndef JACO_NET_NAME_LOOKUP_H_
#define JACO_NET_NAME_LOOKUP_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace jaco::net {

class Interrupt;

class NameLookup {
 public:
  // Distinct numeric addresses, in the order in which to try them.
  using Result = absl::StatusOr<std::vector<std::string>>;

  // Starts the lookup. For a numeric `host` the result is available
  // immediately.
  explicit NameLookup(const std::string& host);

  // Returns a descriptor that becomes readable when the result is available.
  int fd() const;
  // Returns the addresses, or kUnavailable if the lookup failed or has not
  // finished.
  Result result() const;

 private:
  struct State;
  std::shared_ptr<State> state_;  // shared with the lookup thread
};

// Resolves `host` synchronously. Also returns kDeadlineExceeded at `deadline`,
// and kUnavailable if `interrupt` (which may be null) is raised.
NameLookup::Result LookUpName(const std::string& host, absl::Time deadline,
                              const Interrupt* interrupt);

}  // namespace jaco::net

#endif  // JACO_NET_NAME_LOOKUP_H_
