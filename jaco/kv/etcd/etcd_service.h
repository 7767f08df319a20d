// Serves the calls of etcd clients, independently of the transport.
//
//   EtcdService service(context);
//   std::shared_ptr<Call> call = service.Begin(method, metadata, &responder);
//   call->Receive(std::move(request));
//   call->HalfClose();

#ifndef JACO_KV_ETCD_ETCD_SERVICE_H_
#define JACO_KV_ETCD_ETCD_SERVICE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/etcd_metrics.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::server {

// Must be used on the event loop thread.
class EtcdService final : public CallSource {
 public:
  explicit EtcdService(const EtcdContext& context);
  ~EtcdService() override;
  EtcdService(const EtcdService&) = delete;
  EtcdService& operator=(const EtcdService&) = delete;

  std::shared_ptr<Call> Begin(const etcd::Method& method, CallMetadata metadata,
                              Responder* responder) override;

  // Appends the metrics for GET /metrics.
  void Collect(Metrics* metrics) const {
    CollectEtcdMetrics(context_, counts_, metrics);
  }

 private:
  // How often open calls are checked, and after how many election timeouts
  // without a leader the calls that require one fail.
  static constexpr Duration kReviewInterval = Milliseconds(100);
  static constexpr int kLeaderlessMax = 3;
  // How often held calls are retried, and how many at a time.
  static constexpr Duration kReleaseInterval = Milliseconds(10);
  static constexpr size_t kReleasedMax = 512;

  // Returns a new call for `method`, or null if the method is not implemented.
  std::shared_ptr<Call> MakeCall(const etcd::Method& method);
  void ScheduleRelease();
  void ReleaseHeld();
  void Admit(const etcd::Method& method, Call& call) const;
  void Review();
  // Returns true if this server has left the cluster in which the open calls
  // began.
  bool HasLeft();
  // Returns the error that `call` must fail with now, or OK if it may
  // continue.
  absl::Status EndOf(const Call& call, Instant now) const;

  const EtcdContext context_;
  MethodTable methods_;
  std::vector<bool> is_registered_;  // for each gRPC service
  CallCountsList counts_;
  OpenCalls open_;
  env::TimerId timer_ = 0;  // set while calls are open or there is no leader
  env::TimerId release_timer_ = 0;  // set while calls are held
  std::optional<Instant> leaderless_since_;
  uint64_t self_ = 0;  // this server's member id at the last `Review`
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ETCD_SERVICE_H_
