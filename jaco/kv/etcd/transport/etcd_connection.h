// One etcd client connection: a socket, optional TLS, and the protocol detected
// from the first bytes. Internal to etcd_listener.

#ifndef JACO_KV_ETCD_TRANSPORT_ETCD_CONNECTION_H_
#define JACO_KV_ETCD_TRANSPORT_ETCD_CONNECTION_H_

#include <array>
#include <boost/system/error_code.hpp>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/transport/etcd_protocol.h"
#include "jaco/net/http/http_stream.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::net {

class EtcdConnection;

class EtcdConnectionOwner {
 public:
  virtual ~EtcdConnectionOwner() = default;
  // Asks the owner to call `Flush` at the end of this event loop iteration.
  virtual void OnDirty(EtcdConnection* connection) = 0;
  // Called when the connection has ended. No other callback follows.
  virtual void OnEnd(EtcdConnection* connection) = 0;
  virtual Instant Now() const = 0;
};

// Must be used on the event loop thread.
class EtcdConnection final
    : public std::enable_shared_from_this<EtcdConnection> {
 public:
  // `backend` and `owner` must live until the connection is closed. `ssl` is
  // null for plain text; otherwise its handshake must be complete.
  EtcdConnection(HttpSocket socket, SslPtr ssl, const EtcdBackend* backend,
                 EtcdConnectionOwner* owner);

  void Start() { Read(); }
  // Writes all responses of this event loop iteration together.
  void Flush();
  // Refuses new calls and closes the connection when the open calls have
  // finished.
  void Finish();
  // Closes the connection after its pending output, as soon as only streams
  // such as watches remain. Requires `Finish`.
  void CutStreams();
  // Closes the connection immediately, without notifying the owner.
  void Close();
  // Returns true if the client has taken too long to read, or to send its first
  // bytes.
  bool IsStuck(Instant now) const;

 private:
  using error_code = boost::system::error_code;

  void Read();
  void OnRead(absl::string_view bytes);
  bool FindProtocol(absl::string_view* bytes);
  void MarkDirty();
  void Write();
  void OnWritten();
  bool IsDrained() const;
  void Linger();
  void ShutDown();
  void Discard();
  void End();

  const EtcdBackend* const backend_;
  EtcdConnectionOwner* owner_;  // null once closed
  HttpStream stream_;
  std::unique_ptr<EtcdProtocol> wire_;  // set once the protocol is known
  std::string begin_;                   // input received before wire_ is set
  std::array<char, 16 << 10> in_;
  std::string out_;     // being written
  size_t written_ = 0;  // bytes of out_ already written
  size_t fed_ = 0;      // bytes received since the last `Drain`
  Instant deadline_;    // for the write, or for the client's first bytes
  bool is_dirty_ = false;
  bool is_reading_ = false;
  bool is_writing_ = false;
  bool is_ending_ = false;
  bool cuts_streams_ = false;
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_TRANSPORT_ETCD_CONNECTION_H_
