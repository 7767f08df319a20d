#ifndef JACO_TOOLS_BENCH_ETCD_LINK_H_
#define JACO_TOOLS_BENCH_ETCD_LINK_H_

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace jaco::bench {

// A connection to a local port. Only the constructor blocks.
class Link {
 public:
  // Connects to `port` without verifying the certificate. Check alive() to see
  // whether the connection succeeded.
  Link(uint16_t port, bool tls);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  int socket() const { return socket_; }
  bool alive() const { return alive_; }
  void End() { alive_ = false; }

  // Returns the number of bytes written. The next call must start with the
  // remaining bytes.
  size_t Write(absl::string_view bytes);
  // Returns the available bytes, valid until the next Read() on any `Link`.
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
