// A link is one connection between the servers of two regions. It carries many
// requests at once, in one direction. This is what both of its ends share: the
// frames, the heartbeats and the proofs of identity.

#ifndef JACO_JACO_REGIONS_LINK_LINK_H_
#define JACO_JACO_REGIONS_LINK_LINK_H_

#include <array>
#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/env/byte_stream.h"
#include "jaco/regions/link/link.pb.h"
#include "jaco/regions/link/link_host.h"

namespace jaco::regions {

// Links count ticks instead of reading a clock, so that a server that was
// frozen itself does not blame the other side.
inline constexpr Duration kLinkTick = Milliseconds(500);
// A link closes after this many ticks without a byte from the other side.
inline constexpr int kSilentTicksMax = 7;
// The largest frame from a member has space for an archive.
inline constexpr size_t kMemberFrameBytesMax = size_t{288} << 20;
inline constexpr size_t kGuestFrameBytesMax = size_t{512} << 10;
// How much of one stream may be sent before the other side has consumed it.
inline constexpr size_t kStreamWindowBytes = size_t{512} << 10;

// See Link::IsBacklogged.
inline constexpr size_t kLinkBacklogBytes = size_t{16} << 20;
inline constexpr int kLinkBacklogTicksMax = 20;
inline constexpr absl::string_view kLinkIsBacklogged =
    "the network between the regions is too slow for their traffic";

// Returns how much of the window a `data` frame takes.
inline size_t WindowBytesOf(absl::string_view data) { return data.size() + 64; }

absl::Status StatusOf(const LinkError& error);
LinkError LinkErrorOf(const absl::Status& status);

// Must be owned by a shared_ptr, and used on the event loop thread.
class Link : public std::enable_shared_from_this<Link> {
 public:
  virtual ~Link() = default;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Must be called every kLinkTick.
  void Tick();
  // Closes the link, and fails its requests with `why`.
  void Close(const absl::Status& why);
  // Closes the link, and runs no callback any more.
  void Abandon();
  // Queues a frame. Does nothing on a closed link.
  void Send(const LinkFrame& frame);

  bool closed() const { return closed_; }
  // Returns true once the other side has proved to have peer_key().
  bool established() const { return established_; }
  // Returns true if the other side is a member of the federation now.
  bool IsToMember() const;
  // Returns true if a lot has been waiting to be written for a long time. Such
  // a link takes no new requests: clients that give up and try again would
  // make its queue grow without a limit.
  bool IsBacklogged() const;

 protected:
  // `host` must live until the link is closed.
  explicit Link(LinkHost* host) : host_(host) {}

  // Starts to use `stream`. `preface` is sent first, and `expected` must be
  // received first. Both must outlive the link.
  void Open(std::shared_ptr<env::ClientStream> stream,
            absl::string_view preface, absl::string_view expected);
  // Returns the frame that proves this region's identity to `peer_key`.
  absl::StatusOr<LinkFrame> HelloFor(const std::string& peer_key, bool dials);
  // Establishes the link, or returns peer_untrusted. `dials` is true if the
  // sender of `hello` has dialed.
  absl::Status CheckHello(const LinkHello& hello, bool dials);
  void SendHeartbeat();

  virtual void OnFrame(LinkFrame& frame) = 0;
  virtual void OnTick() = 0;
  // Called when the other side has sent what `Open` expects.
  virtual void OnPreface() {}
  // Called when all queued frames have been written.
  virtual void OnDrained() {}
  // `why` is OK if the link was abandoned.
  virtual void OnClosed(const absl::Status& why) = 0;
  // Called at each tick once the server has left its cluster. Returns true if
  // the link should stay open for now.
  virtual bool OnServerRemoved() { return false; }
  virtual bool is_stopping() const { return false; }

  LinkHost& host() const { return *host_; }
  const std::string& peer_key() const { return peer_key_; }
  size_t unsent_bytes() const { return queued_.size() + sending_.size(); }
  int age_ticks() const { return age_ticks_; }

 private:
  std::string SignedText(const LinkHello& hello, bool dials) const;
  void Read();
  void OnInput();
  // Handles the first frame of `input`. Returns false if that is incomplete.
  bool TakeFrame(absl::string_view* input);
  void Write();
  void OnWritten(size_t bytes);

  LinkHost* const host_;
  std::shared_ptr<env::ClientStream> stream_;
  absl::string_view expected_;
  std::string own_key_, peer_key_;
  std::array<char, 32 << 10> space_ = {};
  std::string input_;
  std::string queued_, sending_;
  size_t sent_ = 0;  // Bytes of `sending_`.
  int age_ticks_ = 0;
  int silent_ticks_ = 0;
  int backlog_ticks_ = 0;
  bool established_ = false;
  bool was_to_member_ = false;
  bool closed_ = false;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_LINK_H_
