// Records reads of tasks and exec sessions in the audit log.

#ifndef JACO_AUTH_SESSION_ACCESS_AUDIT_H_
#define JACO_AUTH_SESSION_ACCESS_AUDIT_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

class NodeHandle;

// Must be used on the event loop thread.
class AccessAudit final : public Service {
 public:
  static constexpr absl::string_view kName = "access_audit";
  // The audit log is bounded, so a server records the same read by the same
  // identity once per period.
  static constexpr Duration kPeriod = Seconds(3600);
  // After this many reads of an identity in a period, details are omitted.
  static constexpr size_t kDetailedReadsMax = 100;
  static constexpr size_t kValueBytesMax = 1024;

  // Values may be any bytes. Empty ones are omitted and long ones truncated.
  using Details = std::map<std::string, std::string>;

  explicit AccessAudit(NodeHandle* node) : node_(node) {}

  // Records a read if the cluster can commit, and otherwise when the read is
  // repeated: logs must stay readable during an outage. `subject` must name
  // something that exists, while the caller may have chosen `details` freely.
  void RecordRead(const Caller& caller, const Details& subject,
                  Details details);

  // Records the start or end of an exec session or action. `done` runs after
  // this call has returned, with OK once the event is committed. Fails like any
  // proposal, and with config_mismatch below Feature::kOperations.
  void RecordExec(const Caller& caller, const Details& details,
                  absl::AnyInvocable<void(absl::Status)> done);

 private:
  NodeHandle* const node_;
  Instant period_end_;
  std::map<std::string, std::set<Details>> recorded_;  // by identity
};

}  // namespace jaco::server

#endif  // JACO_AUTH_SESSION_ACCESS_AUDIT_H_
