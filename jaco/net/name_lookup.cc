#include "jaco/net/name_lookup.h"

#include <netdb.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/net/interrupt.h"

namespace jaco::net {
namespace {

struct FreeAddresses {
  void operator()(addrinfo* list) const { freeaddrinfo(list); }
};

// Resolves `host` with the getaddrinfo(3) flags `flags`.
NameLookup::Result Resolve(const std::string& host, int flags) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* list = nullptr;
  const int failed = getaddrinfo(host.c_str(), nullptr, &hints, &list);
  const std::unique_ptr<addrinfo, FreeAddresses> owner(list);
  if (failed != 0) return absl::UnavailableError(gai_strerror(failed));
  std::vector<std::string> addresses;
  for (const addrinfo* at = list; at != nullptr; at = at->ai_next) {
    char text[NI_MAXHOST] = {};
    if (getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof(text), nullptr, 0,
                    NI_NUMERICHOST) != 0) {
      continue;
    }
    if (std::find(addresses.begin(), addresses.end(), text) ==
        addresses.end()) {
      addresses.emplace_back(text);
    }
  }
  if (addresses.empty()) return absl::UnavailableError("it has no address");
  return addresses;
}

}  // namespace

struct NameLookup::State {
  ~State() {
    if (fd >= 0) close(fd);
  }

  void Finish(Result found) {
    const std::lock_guard lock(mutex);
    result = std::move(found);
    if (fd >= 0) eventfd_write(fd, 1);
  }

  const int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  std::mutex mutex;
  Result result = absl::UnavailableError("the lookup is still in progress");
};

NameLookup::NameLookup(const std::string& host)
    : state_(std::make_shared<State>()) {
  Result numeric = Resolve(host, AI_NUMERICHOST);
  if (numeric.ok()) {
    state_->Finish(std::move(numeric));
    return;
  }
  try {
    std::thread([state = state_, host] {
      state->Finish(Resolve(host, 0));
    }).detach();
  } catch (const std::system_error& error) {
    state_->Finish(absl::UnavailableError(error.what()));
  }
}

int NameLookup::fd() const { return state_->fd; }

NameLookup::Result NameLookup::result() const {
  const std::lock_guard lock(state_->mutex);
  return state_->result;
}

NameLookup::Result LookUpName(const std::string& host, absl::Time deadline,
                              const Interrupt* interrupt) {
  const NameLookup lookup(host);
  const int stop = interrupt == nullptr ? -1 : interrupt->fd();
  pollfd entries[] = {{.fd = lookup.fd(), .events = POLLIN, .revents = 0},
                      {.fd = stop, .events = POLLIN, .revents = 0}};
  while (entries[0].revents == 0) {
    const int64_t left = absl::ToInt64Milliseconds(deadline - absl::Now());
    const int ready = poll(
        entries, 2, static_cast<int>(std::clamp<int64_t>(left, 0, 60'000)));
    if (entries[1].revents != 0) {
      return absl::UnavailableError("the lookup was interrupted");
    }
    if (ready == 0 && left <= 0) {
      return absl::DeadlineExceededError("no name server responded in time");
    }
  }
  return lookup.result();
}

}  // namespace jaco::net
