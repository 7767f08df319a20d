// A connection to a gRPC server on this host that costs its caller about a
// microsecond a call: what a generator of load takes on a small machine, the
// server lacks. So it knows of HTTP/2 only what such calls need.

#ifndef JACO_TOOLS_BENCH_ETCD_CALLS_H_
#define JACO_TOOLS_BENCH_ETCD_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "tools/bench/etcd/link.h"

namespace jaco::bench {

class Calls {
 public:
  // An answered call. `good`: there was a message, not only an error.
  struct End {
    uint64_t tag;
    bool good;
  };

  // Nobody need serve the port: see alive().
  Calls(uint16_t port, bool tls);

  int socket() const { return link_.socket(); }
  // False: the connection is over, and no call that is open will be answered.
  bool alive() const { return link_.alive(); }
  size_t open() const { return calls_.size(); }
  // Whether Send has left something for when the socket takes more.
  bool is_full() const { return is_full_; }

  // Begins a call with one message, which leaves as the server gives room.
  void Begin(absl::string_view path, absl::string_view message, uint64_t tag);
  void Send();
  // Reads what there is, and appends the calls that ended.
  void Receive(std::vector<End>* ends);

 private:
  struct Call {
    uint64_t tag = 0;
    int64_t room = 0;  // beyond call_room_
    bool answered = false;
  };
  struct Unsent {
    uint32_t stream;
    std::string bytes;
    size_t sent;
  };
  struct Frame {
    uint8_t type;
    uint8_t flags;
    uint32_t stream;
    absl::string_view payload;
  };

  // Gives how many there was room for.
  size_t AppendData(uint32_t stream, absl::string_view bytes);
  void OnSettings(absl::string_view settings);
  void AppendFrame(uint8_t type, uint8_t flags, uint32_t stream,
                   absl::string_view payload);
  void AppendHeaders(absl::string_view path, uint32_t stream);
  void Handle(const Frame& frame, std::vector<End>* ends);
  void OnData(const Frame& frame, std::vector<End>* ends);
  void EndCall(uint32_t stream, std::vector<End>* ends);

  Link link_;
  bool is_full_ = false;
  std::string authority_;
  std::string out_;
  size_t sent_ = 0;
  std::string in_;
  uint32_t next_stream_ = 1;
  bool has_headers_ = false;    // the server remembers those that never change
  int64_t room_ = 65'535;       // bytes that the server takes now
  uint64_t received_ = 0;       // bytes that it was not told of
  int64_t call_room_ = 65'535;  // the same for a call that begins
  absl::flat_hash_map<uint32_t, Call> calls_;  // the open ones
  std::list<Unsent> unsent_;
};

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_ETCD_CALLS_H_
