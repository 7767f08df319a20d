#include "jaco/agent/copier/posix_volume_copier.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/task_pause.h"
#include "jaco/agent/copier/tls_tunnel.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/base/check.h"
#include "jaco/base/host_port.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/env/posix/posix_event_loop.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/net/tcp_listen.h"

namespace jaco::agent {
namespace copier {
namespace {

// An operation has at most two connections at a time.
constexpr size_t kWorkersMax = 3 * jobs::kActiveOperationsMax;
constexpr Duration kWorkerKillDelay = Seconds(15);
constexpr Duration kListenRetryPause = Seconds(1);
// A paused allocation is remembered for longer than any probe of it takes.
constexpr Duration kPauseMemory = Seconds(3600);

env::Descriptor MemoryFile(absl::string_view bytes) {
  env::Descriptor file(memfd_create("copy", MFD_CLOEXEC));
  if (!file.ok() || !env::WriteAll(file.get(), bytes) ||
      lseek(file.get(), 0, SEEK_SET) != 0)
    return {};
  return file;
}

// The agent's side of a worker.
struct WorkerProcess {
  boost::asio::posix::stream_descriptor channel;
  env::Descriptor output = {};
  pid_t pid = 0;
  // The next two are empty until a connection has named its grant.
  std::string operation_id = {};
  std::vector<std::string> directories = {};
  // Null if the worker serves a connection.
  absl::AnyInvocable<void(absl::StatusOr<jobs::VolumeResult>)> done = {};
  std::vector<jobs::VolumeGrant> grants = {};
  jobs::VolumeResult progress = {};
  std::set<std::string> paused = {};  // The IDs of allocations.
  Instant pause_deadline = {};
  std::optional<env::TimerId> kill_timer = {};
};

class Copier final : public PosixVolumeCopier {
 public:
  Copier(CopierOptions options, env::PosixEventLoop* loop, Logger* logger)
      : options_(std::move(options)),
        loop_(loop),
        logger_(logger),
        key_path_(absl::StrCat(options_.root, kCopierDirectory, "/key")),
        key_(ReadOrEmpty(key_path_)),
        port_(options_.port),
        acceptor_(loop->io_context()) {
    MakeDirectories();
    if (key_.size() != kPrivateKeyBytes) Copier::ReplaceKey();
    ThawLeftovers(options_.root);
  }

  jobs::HostFacts Advertise(jobs::HostFacts facts) override {
    if (std::exchange(address_, facts.address()) != facts.address())
      StopListening();
    jobs::SetValue(jobs::kTransferAddress, JoinHostPort(address_, port_),
                   facts.mutable_attributes());
    jobs::SetValue(jobs::kTransferKey, PublicKeyOf(key_),
                   facts.mutable_attributes());
    return facts;
  }

  // If the disk is full, the key lasts only as long as this agent.
  void ReplaceKey() override {
    key_.resize(kPrivateKeyBytes);
    const ssize_t size = getrandom(key_.data(), key_.size(), 0);
    JACO_CHECK(size == ssize_t{kPrivateKeyBytes});
    // A crash must not leave a key of zeros.
    const std::string draft = key_path_ + ".new";
    const env::Descriptor file =
        env::OpenRegularAt(AT_FDCWD, draft, O_WRONLY | O_CREAT | O_TRUNC);
    if (env::WriteAll(file.get(), key_) && fsync(file.get()) == 0)
      rename(draft.c_str(), key_path_.c_str());
  }

  Instant PausedUntil(const std::string& allocation) const override {
    const auto resumed = resumed_.find(allocation);
    Instant until = resumed == resumed_.end() ? Instant() : resumed->second;
    for (const auto& [pid, worker] : workers_) {
      if (worker.paused.contains(allocation))
        until = std::max(until, worker.pause_deadline);
    }
    return until;
  }

  void SetWriters(FindWriters find) override {
    find_writers_ = std::move(find);
  }

  void Run(jobs::VolumeStep step,
           absl::AnyInvocable<void(absl::StatusOr<jobs::VolumeResult>)> done)
      override {
    WorkOrder order;
    *order.mutable_step() = step;
    const auto started = Start(std::move(order), -1);
    if (!started.ok()) {
      return loop_->Post(
          [done = std::move(done), status = started.status()]() mutable {
            done(status);
          });
    }
    WorkerProcess& worker = **started;
    worker.operation_id = step.operation_id();
    worker.done = std::move(done);
    for (const auto& item : step.items())
      worker.directories.push_back(item.volume().directory());
  }

  void Cancel(const std::string& operation_id) override {
    if (WorkerProcess* worker = FindStep(operation_id)) Stop(*worker);
  }

  jobs::VolumeResult ProgressOf(const std::string& operation_id) override {
    const WorkerProcess* worker = FindStep(operation_id);
    return worker == nullptr ? jobs::VolumeResult() : worker->progress;
  }

  void StoreOwedHooks(const std::vector<std::string>& directories) override {
    const std::string path = OwedHooksPath();
    if (directories.empty()) {
      unlink(path.c_str());
      return;
    }
    const absl::Status status =
        ReplaceContents(path, absl::StrJoin(directories, "\n"));
    if (!status.ok()) Warn(status.message());
  }

  std::vector<std::string> LoadOwedHooks() override {
    return absl::StrSplit(ReadOrEmpty(OwedHooksPath()), '\n',
                          absl::SkipEmpty());
  }

  void Serve(std::vector<jobs::VolumeGrant> grants) override {
    grants_ = std::move(grants);
    for (auto& [pid, worker] : workers_) CheckGrant(worker);
    if (grants_.empty()) return StopListening();
    if (!acceptor_.is_open()) Listen();
  }

 private:
  std::string OwedHooksPath() const {
    return absl::StrCat(options_.root, kCopierDirectory, "/owed-hooks");
  }

  void MakeDirectories() const {
    for (const char* path : {kCopierDirectory, kPausedDirectory})
      MakePrivateDirectory(options_.root + path).IgnoreError();
  }

  // ---- Connections.

  // Behind NAT, no interface has the node's address.
  absl::StatusOr<uint16_t> ListenOn(uint16_t port) {
    StopListening();
    const auto bound = net::Listen(JoinHostPort(address_, port), acceptor_);
    if (!absl::IsInvalidArgument(bound.status())) return bound;
    StopListening();
    return net::Listen(
        JoinHostPort(absl::StrContains(address_, ':') ? "::" : "0.0.0.0", port),
        acceptor_);
  }

  void Listen() {
    auto port = ListenOn(options_.port);
    if (!port.ok()) {
      Warn(absl::StrCat("agent_transfer_port: ", port.status().message(),
                        "; trying a free port instead"));
      port = ListenOn(0);
    }
    if (!port.ok()) return StopListening();
    fcntl(acceptor_.native_handle(), F_SETFL, O_NONBLOCK);
    if (std::exchange(port_, *port) != *port)
      loop_->Post([this] { options_.port_changed(); });
    AwaitConnection();
  }

  void StopListening() {
    boost::system::error_code ignored;
    acceptor_.close(ignored);
  }

  void AwaitConnection() {
    acceptor_.async_wait(net::TcpAcceptor::wait_read,
                         [this](boost::system::error_code error) {
                           if (!error && acceptor_.is_open()) Accept();
                         });
  }

  void Accept() {
    const env::Descriptor connection(
        accept4(acceptor_.native_handle(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!connection.ok() && errno != EAGAIN) {
      loop_->After(kListenRetryPause, [this] { AwaitConnection(); });
      return;
    }
    AwaitConnection();
    if (!connection.ok() || workers_.size() >= kWorkersMax) return;
    WorkOrder order;
    order.mutable_grants()->Assign(grants_.begin(), grants_.end());
    const auto worker = Start(std::move(order), connection.get());
    if (!worker.ok()) return Warn(worker.status().message());
    (*worker)->grants = grants_;
  }

  // Stops a connection once none of the grants that it may use is left.
  void CheckGrant(WorkerProcess& worker) {
    if (worker.done) return;
    for (const jobs::VolumeGrant& old : worker.grants) {
      if (!worker.operation_id.empty() &&
          old.operation_id() != worker.operation_id)
        continue;
      for (const jobs::VolumeGrant& grant : grants_) {
        if (grant.operation_id() == old.operation_id() &&
            grant.peer().key() == old.peer().key())
          return worker.directories.assign(grant.directories().begin(),
                                           grant.directories().end());
      }
    }
    Stop(worker);
  }

  // ---- Workers.

  absl::StatusOr<WorkerProcess*> Start(WorkOrder order, int connection) {
    MakeDirectories();
    order.set_root(options_.root);
    order.set_volume_dir(options_.volume_dir);
    order.set_node_name(options_.node_name);
    order.set_server_socket(options_.server_socket);
    order.set_pause_limit_ns(options_.pause_limit.nanoseconds());
    order.set_private_key(key_);
    const env::Descriptor input = MemoryFile(order.SerializeAsString());
    WorkerProcess worker = {
        boost::asio::posix::stream_descriptor(loop_->io_context()),
        MemoryFile("")};
    int ends[2];
    if (!input.ok() || !worker.output.ok() ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
      return env::ErrnoStatus("start", kWorkerName, errno);
    env::Descriptor ours(ends[0]);
    const env::Descriptor theirs(ends[1]);
    boost::system::error_code error;
    worker.channel.assign(ours.get(), error);
    if (error) return env::ErrnoStatus("start", kWorkerName, error.value());
    ours.Release();
    const auto pid = env::SpawnSelf(
        {kWorkerName, kWorkerArgument}, env::WithFetchVariables({}),
        {input.get(), worker.output.get(), -1, theirs.get(), connection});
    if (!pid.ok()) return pid.status();
    worker.pid = *pid;
    WorkerProcess& added =
        workers_.emplace(*pid, std::move(worker)).first->second;
    AwaitMessage(added);
    return &added;
  }

  WorkerProcess* FindStep(const std::string& operation_id) {
    for (auto& [pid, worker] : workers_) {
      if (worker.done && worker.operation_id == operation_id) return &worker;
    }
    return nullptr;
  }

  void Stop(WorkerProcess& worker) {
    if (worker.kill_timer) return;
    shutdown(worker.channel.native_handle(), SHUT_WR);
    worker.kill_timer = loop_->After(
        kWorkerKillDelay, [pid = worker.pid] { kill(pid, SIGKILL); });
  }

  void AwaitMessage(WorkerProcess& worker) {
    worker.channel.async_wait(
        boost::asio::posix::descriptor_base::wait_read,
        [this, &worker](boost::system::error_code error) {
          if (error == boost::asio::error::operation_aborted) return;
          while (const auto message =
                     ReceiveTaskMessage(worker.channel.native_handle())) {
            if (message->closed) return OnExit(worker.pid);
            OnMessage(worker, *message);
          }
          AwaitMessage(worker);
        });
  }

  void OnMessage(WorkerProcess& worker, const TaskMessage& message) {
    if (message.word == kPauseWord) return OnPause(worker);
    if (message.word == kResumeWord) return OnResume(worker);
    if (message.word == kGrantWord) {
      worker.operation_id = message.rest;
      return CheckGrant(worker);
    }
    char* rest = nullptr;
    worker.progress.set_bytes_done(strtoull(message.rest.c_str(), &rest, 10));
    worker.progress.set_bytes_total(strtoull(rest, nullptr, 10));
  }

  void OnPause(WorkerProcess& worker) {
    if (!find_writers_) return Stop(worker);
    std::string list;
    for (const ProcessId& id : find_writers_(worker.directories)) {
      list.append(ControlPath(options_.root, id.allocation, id.task))
          .push_back('\0');
      worker.paused.insert(id.allocation);
    }
    worker.pause_deadline = clock_.Now() + options_.pause_limit + Seconds(1);
    SendTaskMessage(worker.channel.native_handle(), kPauseWord, "",
                    MemoryFile(list).get());
  }

  void OnResume(WorkerProcess& worker) {
    const Instant now = clock_.Now();
    std::erase_if(resumed_, [&](const auto& one) {
      return now - one.second > kPauseMemory;
    });
    for (const std::string& id : std::exchange(worker.paused, {}))
      resumed_[id] = now;
  }

  // The channel closes only when the worker and its guard have exited.
  void OnExit(pid_t pid) {
    WorkerProcess worker = std::move(workers_.extract(pid).mapped());
    if (worker.kill_timer) loop_->Cancel(*worker.kill_timer);
    int status = -1;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) continue;
    OnResume(worker);
    // A dying guard may still hold its lock.
    loop_->After(Milliseconds(100), [this] { ThawLeftovers(options_.root); });
    jobs::VolumeResult result;
    lseek(worker.output.get(), 0, SEEK_SET);
    if (status != 0 || !result.ParseFromFileDescriptor(worker.output.get()) ||
        !result.finished())
      result.set_error("the process that copies was killed on node " +
                       options_.node_name);
    if (!result.error().empty() && !worker.operation_id.empty() &&
        !worker.kill_timer)
      Warn(absl::StrCat("operation ", worker.operation_id, ": ",
                        result.error()));
    if (!worker.done || !find_writers_) return;
    if (result.error().empty()) return worker.done(std::move(result));
    worker.done(result.found_damage() ? absl::DataLossError(result.error())
                                      : absl::UnknownError(result.error()));
  }

  void Warn(absl::string_view message) {
    logger_->Write(LogLevel::kWarning, "volumes", message);
  }

  const CopierOptions options_;
  env::PosixEventLoop* const loop_;
  Logger* const logger_;
  const env::PosixClock clock_;
  const std::string key_path_;
  std::string key_;
  std::string address_;
  uint16_t port_;
  net::TcpAcceptor acceptor_;
  FindWriters find_writers_;
  std::vector<jobs::VolumeGrant> grants_;
  std::map<pid_t, WorkerProcess> workers_;
  std::map<std::string, Instant> resumed_;
};

}  // namespace
}  // namespace copier

std::unique_ptr<PosixVolumeCopier> NewPosixVolumeCopier(
    CopierOptions options, env::PosixEventLoop* loop, Logger* logger) {
  return std::make_unique<copier::Copier>(std::move(options), loop, logger);
}

}  // namespace jaco::agent
