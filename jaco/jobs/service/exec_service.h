// Starts and limits the exec sessions of one server.

#ifndef JACO_JOBS_SERVICE_EXEC_SERVICE_H_
#define JACO_JOBS_SERVICE_EXEC_SERVICE_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/service/exec_session.h"
#include "jaco/server/service.h"

namespace jaco::server {

class NodeHandle;

// Must be used on the event loop thread.
class ExecService final : public Service {
 public:
  static constexpr absl::string_view kName = "exec";
  static constexpr size_t kSessionsMax = 64;
  static constexpr size_t kSessionsOfIdentityMax = 16;

  // All arguments must outlive this object.
  ExecService(NodeHandle* node, Jobs* jobs, AccessAudit* audit)
      : node_(node), jobs_(jobs), audit_(audit) {}
  ~ExecService() override;

  // Starts a session, which the caller must end. Fails with rate_limited, with
  // config_mismatch in a cluster with older servers, and with no_leader while
  // the server stops.
  absl::StatusOr<std::shared_ptr<ExecSession>> Open(ExecRequest request);

  void EndWaits() override;

 private:
  absl::Status Admit(const std::string& identity) const;

  NodeHandle* const node_;
  Jobs* const jobs_;
  AccessAudit* const audit_;
  std::vector<std::shared_ptr<ExecSession>> sessions_;
  bool stopping_ = false;
};

}  // namespace jaco::server

#endif  // JACO_JOBS_SERVICE_EXEC_SERVICE_H_
