// A gRPC client connection to a local server that costs about a microsecond per
// call. On a small machine, the load generator competes with the server for
// CPU, so this class implements only the parts of HTTP/2 that it needs.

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
  // A finished call. `good` is true if the response contained a message.
  struct End {
    uint64_t tag;
    bool good;
  };

  // Connects to `port`. Check alive() to see whether the connection succeeded.
  Calls(uint16_t port, bool tls);

  int socket() const { return link_.socket(); }
  // Returns false if the connection is closed, so open calls will not finish.
  bool alive() const { return link_.alive(); }
  size_t open() const { return calls_.size(); }
  // Returns true if Send() left data that waits for the socket to be writable.
  bool is_full() const { return is_full_; }

  // Starts a call with one message, which is sent as flow control allows.
  void Begin(absl::string_view path, absl::string_view message, uint64_t tag);
  void Send();
  // Reads the available data and appends the finished calls to `ends`.
  void Receive(std::vector<End>* ends);

 private:
  struct Call {
    uint64_t tag = 0;
    int64_t room = 0;  // stream send window, relative to call_room_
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

  // Queues as much of `bytes` as flow control allows. Returns that length.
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
  bool has_headers_ = false;    // the constant headers have been sent
  int64_t room_ = 65'535;       // connection send window, in bytes
  uint64_t received_ = 0;       // bytes since the last WINDOW_UPDATE
  int64_t call_room_ = 65'535;  // initial send window of a stream
  absl::flat_hash_map<uint32_t, Call> calls_;  // open calls, by stream ID
  std::list<Unsent> unsent_;
};

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_ETCD_CALLS_H_
