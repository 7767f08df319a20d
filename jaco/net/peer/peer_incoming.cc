#include "jaco/net/peer/peer_incoming.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <utility>

#include "jaco/base/host_port.h"

namespace jaco::net {
namespace {

using boost::system::error_code;

std::string RemoteOf(PeerSocket& socket) {
  error_code error;
  const auto endpoint = socket.remote_endpoint(error);
  if (error) return "unknown";
  return JoinHostPort(endpoint.address().to_string(), endpoint.port());
}

}  // namespace

PeerIncoming::PeerIncoming(PeerSocket socket, std::shared_ptr<TlsSetup> tls,
                           Owner* owner)
    : stream_(std::move(socket), std::move(tls)),
      owner_(owner),
      remote_(RemoteOf(stream_.socket())),
      handshake_timer_(stream_.get_executor()) {}

void PeerIncoming::Start(Duration handshake_timeout) {
  handshake_timer_.expires_after(
      std::chrono::nanoseconds(handshake_timeout.nanoseconds()));
  handshake_timer_.async_wait([self = shared_from_this()](error_code error) {
    if (error || self->greeted_) return;
    self->End("the handshake timed out", false);
  });
  stream_.Handshake(PeerStream::Side::kAccepted,
                    [self = shared_from_this()](const absl::Status& status) {
                      if (self->owner_ == nullptr) return;
                      if (status.ok()) return self->Read();
                      self->End(std::string(status.message()), false);
                    });
}

void PeerIncoming::Read() {
  const absl::Span<char> space = reader_.Space();
  stream_.async_read_some(
      boost::asio::buffer(space.data(), space.size()),
      [self = shared_from_this()](error_code error, size_t size) {
        if (self->owner_ == nullptr) return;
        if (error) return self->End(error.message(), IsPeerGone(error));
        self->reader_.Commit(size);
        self->OnBytes();
      });
}

void PeerIncoming::OnBytes() {
  while (owner_ != nullptr) {
    const auto frame = reader_.Next();
    if (!frame.ok()) return End(std::string(frame.status().message()), false);
    if (!greeted_ && reader_.hello().has_value()) {
      const absl::Status status = OnHello();
      if (!status.ok()) return End(std::string(status.message()), false);
    }
    if (!frame->has_value()) return Read();
    const absl::Status taken = owner_->OnFrame(this, **frame);
    if (!taken.ok()) return End(std::string(taken.message()), false);
  }
}

absl::Status PeerIncoming::OnHello() {
  greeted_ = true;
  handshake_timer_.cancel();
  PeerHello hello = *reader_.hello();
  DecodeStart(stream_.asked_for(), &hello);
  const auto from = ParseHostPort(remote_);
  start_ = {hello.sender, hello.start,
            from.ok() ? JoinHostPort(from->host, hello.port) : remote_};
  return owner_->OnHello(this, hello);
}

void PeerIncoming::Recheck(TlsSetup& tls) {
  if (!greeted_) return;
  const absl::Status status = CheckPeer(tls);
  if (!status.ok()) End(std::string(status.message()), false);
}

void PeerIncoming::End(absl::string_view reason, bool evidence) {
  Owner* const owner = owner_;
  if (owner == nullptr) return;
  last_word_.empty() ? Close() : SayLastWord();
  owner->OnClosed(this, reason, evidence);
}

// A connection that is closed with something unread takes back what it said.
void PeerIncoming::SayLastWord() {
  owner_ = nullptr;
  boost::asio::async_write(stream_, boost::asio::buffer(last_word_),
                           [self = shared_from_this()](error_code, size_t) {});
  handshake_timer_.expires_after(
      std::chrono::nanoseconds(kFarewell.nanoseconds()));
  handshake_timer_.async_wait(
      [self = shared_from_this()](error_code) { self->stream_.Close(); });
}

void PeerIncoming::Close() {
  owner_ = nullptr;
  handshake_timer_.cancel();
  stream_.Close();
}

}  // namespace jaco::net
