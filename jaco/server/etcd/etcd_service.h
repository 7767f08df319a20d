// Answers the calls of etcd's clients, whatever carries them.
//
//   EtcdService service(parts);
//   std::shared_ptr<Call> call = service.Begin(method, metadata, &responder);
//   call->Receive(std::move(request));
//   call->HalfClose();

#ifndef JACO_SERVER_ETCD_ETCD_SERVICE_H_
#define JACO_SERVER_ETCD_ETCD_SERVICE_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/etcd/error.h"
#include "jaco/etcd/methods.h"
#include "jaco/server/etcd/call.h"
#include "jaco/server/etcd/etcd_metrics.h"
#include "jaco/server/etcd/method_table.h"

namespace jaco::server {

// Loop thread.
class EtcdService final : public CallSource {
 public:
  explicit EtcdService(const EtcdParts& parts);
  ~EtcdService() override;
  EtcdService(const EtcdService&) = delete;
  EtcdService& operator=(const EtcdService&) = delete;

  std::shared_ptr<Call> Begin(const etcd::Method& method, CallMetadata metadata,
                              Responder* responder) override;

  // For GET /metrics.
  void Collect(Metrics* metrics) const {
    CollectEtcdMetrics(parts_, counts_, metrics);
  }

 private:
  // How often it looks at open calls, and how long it bears to have no leader,
  // in election timeouts.
  static constexpr Duration kReviewInterval = Milliseconds(100);
  static constexpr int kLeaderlessMax = 3;

  void Admit(const etcd::Method& method, Call& call) const;
  void Review();
  // Whether calls that are open began with a cluster that this server left.
  bool HasLeft();
  // The error that ends `call` now; nullopt: it may go on.
  std::optional<etcd::Error> EndOf(const Call& call, Instant now) const;

  const EtcdParts parts_;
  MethodTable methods_;
  CallCountsList counts_;
  OpenCalls open_;
  env::TimerId timer_ = 0;  // runs while calls are open
  std::optional<Instant> leaderless_since_;
  uint64_t self_ = 0;  // the member that it was at the last review
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_ETCD_SERVICE_H_
