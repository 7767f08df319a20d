// One command in a task, on the server that holds the client's WebSocket.

#ifndef JACO_JOBS_SERVICE_EXEC_SESSION_H_
#define JACO_JOBS_SERVICE_EXEC_SESSION_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/session/access_audit.h"
#include "jaco/jobs/exec/exec_tunnel.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/server/api.h"

namespace jaco::jobs {

struct ExecRequest {
  server::Caller caller;
  std::string allocation_id;
  std::string task;
  std::vector<std::string> command;
  bool terminal = false;
  server::AccessAudit::Details details;
  // Returns OK while the caller may have this session.
  absl::AnyInvocable<absl::Status()> authorize;
  // If set, `command` is an action in this directory of a volume.
  std::string host_id = {};
  std::string volume_directory = {};
  // If set, these replace `command`. See ExecSpec.
  std::vector<std::string> options = {};
};

// Must be owned by a shared_ptr and used on the event loop thread.
class ExecSession : public std::enable_shared_from_this<ExecSession> {
 public:
  // These must be valid until the session has ended or is abandoned.
  struct Dependencies {
    env::EventLoop* loop = nullptr;
    const env::Clock* clock = nullptr;
    Jobs* jobs = nullptr;
    server::AccessAudit* audit = nullptr;
    Duration wait;  // See ExecStep.
  };

  ExecSession(Dependencies dependencies, ExecRequest request)
      : dependencies_(dependencies), request_(std::move(request)) {}

  // Runs the command once the audit log has the session.
  void Start();
  // Kills the command and records the result. Only the first call counts.
  void End(absl::string_view failure);
  // Ends the session without using its dependencies.
  void Abandon();

  // These are as in net::BodyStream.
  std::optional<std::string> Next(env::Task ready);
  bool Receive(absl::string_view message, env::Task ready);
  const std::string& failure() const { return failure_; }

  bool ended() const { return tunnel_ == nullptr; }
  const std::string& identity() const { return request_.caller.identity; }

 private:
  void OnAudited(const absl::Status& status);
  void AuditEnd();
  void After(Duration delay, void (ExecSession::*step)());
  void RunCommand();
  void WatchToken();
  // Returns false, and ends the session, if the caller has lost its permission.
  bool Authorize();
  void Wake();
  absl::string_view TunnelFailure() const;

  const Dependencies dependencies_;
  ExecRequest request_;
  std::shared_ptr<ExecTunnel> tunnel_;
  env::Task has_output_, has_space_;
  std::string failure_;
  bool audited_ = false;
  bool told_to_run_ = false;
  bool started_ = false;
  bool helper_knows_options_ = false;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_EXEC_SESSION_H_
