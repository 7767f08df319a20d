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
}  // namespace jaco::server

namespace jaco::jobs {

// Must be used on the event loop thread.
class ExecService final : public server::Service {
 public:
  static constexpr absl::string_view kName = "exec";
  static constexpr size_t kSessionsMax = 64;
  static constexpr size_t kSessionsOfIdentityMax = 16;

  // All arguments must outlive this object.
  ExecService(server::NodeHandle* node, Jobs* jobs, server::AccessAudit* audit)
      : node_(node), jobs_(jobs), audit_(audit) {}
  ~ExecService() override;

  // Starts a session, which the caller must end. Fails with rate_limited, with
  // config_mismatch in a cluster with older servers, and with no_leader while
  // the server stops.
  absl::StatusOr<std::shared_ptr<ExecSession>> Open(ExecRequest request);

  void EndWaits() override;

 private:
  absl::Status Admit(const std::string& identity) const;

  server::NodeHandle* const node_;
  Jobs* const jobs_;
  server::AccessAudit* const audit_;
  std::vector<std::shared_ptr<ExecSession>> sessions_;
  bool stopping_ = false;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_EXEC_SERVICE_H_
