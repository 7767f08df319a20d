// The client's end of a connection to the etcd port, for any HTTP version.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_CLIENT_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_CLIENT_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim::etcd_wire {

// One request and its response. The owner of an exchange calls
// WireClient::Update after it changes the request's side.
struct Exchange {
  enum class State { kOpen, kComplete, kReset, kDisconnected };

  // Returns a header or trailer field of the response, or an empty string.
  std::string Field(const std::string& lower_case_name) const;
  // Describes the response for a violation.
  std::string Describe() const;

  std::string method = "POST";
  std::string target = {};
  std::string host = "etcd.example:2379";
  std::vector<std::pair<std::string, std::string>> fields = {};
  std::string request = {};
  size_t request_bytes_sent = 0;
  bool is_request_complete = true;  // Only HTTP/2 supports false.
  bool reads = true;  // If false, the client applies backpressure.
  bool is_cancelled = false;

  State state = State::kOpen;
  int status = 0;
  std::map<std::string, std::string> response_fields = {};
  std::string body = {};  // The owner may remove what it has parsed.
  uint32_t reset_code = 0;
  uint64_t progress = 0;  // Grows whenever bytes of this exchange move.
  // Runs when the response may have changed. Must not destroy the client.
  std::function<void()> on_change = nullptr;
};

class WireClient {
 public:
  // `queue` and `findings` must outlive the client.
  WireClient(EventQueue& queue, Findings& findings,
             std::unique_ptr<SimStream> stream);
  virtual ~WireClient() { queue_.Cancel(update_); }
  WireClient(const WireClient&) = delete;
  WireClient& operator=(const WireClient&) = delete;

  std::shared_ptr<Exchange> Start(Exchange exchange);
  // Acts on the changes to the exchanges in a later event.
  void Update();
  // Sends bytes that need not be valid.
  void SendRaw(absl::string_view bytes);
  // Stops or resumes reading from the socket.
  void SetReading(bool reads);
  void Reset() { stream_->Reset(); }

  size_t open_exchanges() const { return exchanges_.size(); }
  bool closed() const { return closed_; }
  uint64_t bytes_read() const { return bytes_read_; }

 protected:
  virtual void Add(std::shared_ptr<Exchange> exchange) = 0;
  // Appends the bytes that the protocol allows the client to send now.
  virtual void Produce(std::string* out) = 0;
  virtual void Consume(absl::string_view bytes) = 0;
  virtual bool WantsInput() const { return true; }

  void Disconnect();
  // Reports that the server has violated the protocol.
  void Fail(absl::string_view what);

 private:
  void Pump();
  void Notify();
  void Read();
  void Write();

  EventQueue& queue_;
  Findings& findings_;
  std::list<std::shared_ptr<Exchange>> exchanges_;
  std::array<char, 16 << 10> input_;
  std::string queued_;  // Waits for the write in progress.
  std::string writing_;
  size_t written_ = 0;
  uint64_t bytes_read_ = 0;
  bool reads_ = true;
  bool is_read_pending_ = false;
  bool closed_ = false;
  EventId update_ = 0;
  const std::unique_ptr<SimStream> stream_;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_CLIENT_H_
