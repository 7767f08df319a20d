// A client with one watch stream at a time. It resumes its watches when it
// moves to another server.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_WATCH_CLIENT_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_WATCH_CLIENT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/watch_checker.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"

namespace jaco::sim::key_api {

class WatchClient {
 public:
  WatchClient(ClientContext& context, std::string track)
      : context_(context), track_(std::move(track)) {}
  WatchClient(const WatchClient&) = delete;
  WatchClient& operator=(const WatchClient&) = delete;

  // Performs one operation of ClientKinds::watches.
  void Run(absl::string_view operation, Prng prng);
  void AfterEvent();
  // Stops probing, because a probe can wake a server that has forgotten its
  // work.
  void Finish() { probes_ = false; }

  // Starts a new stream without watches.
  void Open(NodeNumber server, ClientContext::TokenPtr token,
            bool require_leader);
  // `request` is a create, cancel or progress request.
  void Send(MessagePtr request);
  // Ends the requests. The watches must continue.
  void HalfClose();
  // If `node` lags, opens watches in its past, present and future. Reads
  // nothing until it has caught up.
  void StallOn(NodeNumber node, Prng& prng);
  void Close();

  // Returns the server of the stream, or kWorld.
  NodeNumber server() const { return server_; }
  const WatchChecker& checker() const { return *checker_; }

  // Returns true unless the stream is on a member that still owes something.
  bool IsUpToDate();
  void ReportMissing() const;
  // Returns true while a member has yet to notify a watch of this stream in two
  // consecutive intervals.
  bool AwaitsNotifications();

 private:
  void Move(Prng& prng);
  // Stops reading for `length`, and then for as long as `extend` returns true.
  void Pause(Duration length, std::function<bool()> extend = nullptr);
  void ResumeLater(Duration length, std::function<bool()> extend);
  // Runs `task` as an event of the server, unless the stream has ended by then.
  void OnStream(Duration delay, ClientContext::Task task);
  void Flush();
  void OnResponse(const MessagePtr& message);
  void OnEnd(const absl::Status& status);
  void ProbeLater();
  void OnProbeResponse();
  void Show(absl::FunctionRef<std::string()> text);

  ClientContext& context_;
  const std::string track_;
  NodeNumber server_ = kWorld;  // kWorld while there is no stream.
  uint64_t stream_ = 0;         // Changes when a stream ends.
  ClientContext::TokenPtr token_;
  bool require_leader_ = false;
  bool is_paused_ = false;
  bool is_stalled_ = false;
  bool is_half_closed_ = false;
  bool probes_ = false;
  MessagePtr probe_;
  int leaderless_rounds_ = 0;
  std::vector<MessagePtr> outbox_;
  std::optional<WatchChecker> checker_;
  std::unique_ptr<EtcdCall> call_;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_WATCH_CLIENT_H_
