#ifndef JACO_TOOLS_BENCH_ETCD_LINK_H_
#define JACO_TOOLS_BENCH_ETCD_LINK_H_

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace jaco::bench {

// A connection to a port of this host. No call but the constructor waits.
class Link {
 public:
  // Nobody need serve the port: see alive(). Any certificate is taken.
  Link(uint16_t port, bool tls);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  int socket() const { return socket_; }
  bool alive() const { return alive_; }
  void End() { alive_ = false; }

  // Gives how many were taken. The next call has to begin with the rest.
  size_t Write(absl::string_view bytes);
  // The bytes last until the next Read of any link.
  absl::string_view Read();

 private:
  bool ShakeHands();
  size_t BytesOf(ptrdiff_t result);

  const int socket_;
  SSL* ssl_ = nullptr;
  bool alive_ = false;
};

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_ETCD_LINK_H_
