// Fuzzes what the node's end of a forwarding session reads from the client.

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <utility>

#include "jaco/base/check.h"
#include "jaco/jobs/exec/transport/port_multiplexer.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using jaco::env::Descriptor;
  jaco::jobs::MultiplexerOptions options = {
      .in = Descriptor(memfd_create("input", MFD_CLOEXEC)),
      .out = Descriptor(open("/dev/null", O_WRONLY | O_CLOEXEC))};
  JACO_CHECK(jaco::env::WriteAll(options.in.get(),
                                 {reinterpret_cast<const char*>(data), size}));
  lseek(options.in.get(), 0, SEEK_SET);
  // The first port has no address. The second has a listener of this process.
  static const Descriptor kListener(socket(AF_UNIX, SOCK_STREAM, 0));
  jaco::jobs::SocketAddress address = {.storage = {.ss_family = AF_UNIX},
                                       .size = sizeof(sa_family_t)};
  if (bind(kListener.get(), address.get(), address.size) == 0)
    listen(kListener.get(), SOMAXCONN);
  address.size = sizeof(address.storage);
  getsockname(kListener.get(), reinterpret_cast<sockaddr*>(&address.storage),
              &address.size);
  options.targets = {{}, {address}};
  jaco::jobs::RunPortMultiplexer(std::move(options)).IgnoreError();
  fcntl(kListener.get(), F_SETFL, O_NONBLOCK);
  while (Descriptor(accept(kListener.get(), nullptr, nullptr)).ok()) continue;
  return 0;
}
