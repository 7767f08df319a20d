// Generates requests for keys, leases and watches. It looks at the model, so
// that boundary values such as the compacted revision are common.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_RANDOM_REQUESTS_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_RANDOM_REQUESTS_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/key_space.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/world/profile.h"

namespace jaco::sim::key_api {

// The member for which operators raise alarms. No server has this ID.
inline constexpr uint64_t kAlarmMember = 77;

template <typename Request>
MessagePtr LeaseRequest(int64_t id) {
  Request request;
  request.set_id(id);
  return Share(std::move(request));
}
MessagePtr GrantOf(int64_t id, int64_t ttl);
MessagePtr AlarmOf(pb::AlarmRequest::AlarmAction action, pb::AlarmType type,
                   uint64_t member);
pb::PutRequest PutOf(std::string key, std::string value, int64_t lease = 0);

class RandomRequests {
 public:
  // The object must not outlive the current event.
  RandomRequests(const EtcdModel& model, const Profile& profile, Prng& prng)
      : keys_(model.keys()),
        state_(model.latest()),
        profile_(profile),
        prng_(prng) {}

  // Returns the request of an operation that consists of one unary call.
  MessagePtr For(absl::string_view operation);

  // Returns a range of plain keys. It may be empty or have no end.
  Span DrawSpan();
  int64_t DrawLease();
  pb::RangeRequest DrawRange();
  pb::PutRequest DrawPut();
  pb::WatchCreateRequest DrawWatch();

 private:
  int64_t Between(int64_t low, int64_t high);
  std::string DrawKey();
  std::string DrawValue();
  // Returns a number at which arithmetic or a narrower type overflows.
  int64_t DrawExtreme();
  int64_t DrawLeaseId();
  int64_t DrawRevision();
  // Returns a key of `span`, or a default value if there is none.
  const mvccpb::KeyValue& DrawRow(const Span& span);
  pb::DeleteRangeRequest DrawDelete();
  pb::Compare DrawCompare();
  pb::TxnRequest DrawTxn(bool writes, int depth);
  pb::TxnRequest DrawLongTxn();
  MessagePtr DrawInvalid();
  MessagePtr DrawMaintenance(absl::string_view operation);

  const KeySpace& keys_;
  const State& state_;
  const Profile& profile_;
  Prng& prng_;
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_RANDOM_REQUESTS_H_
