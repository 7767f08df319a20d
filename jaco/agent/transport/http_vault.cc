#include "jaco/agent/transport/http_vault.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/net/http/http_client.h"
#include "jaco/net/interrupt.h"

namespace jaco::agent {
namespace {

constexpr size_t kVaultCallsMax = 8;
constexpr absl::Duration kVaultTimeout = absl::Seconds(30);

// Each call runs on its own thread. Each task has at most one call waiting.
class HttpVault final : public TaskVault {
 public:
  HttpVault(net::HttpRemote remote, std::string auth_path, env::EventLoop* loop)
      : remote_(std::move(remote)),
        auth_path_(std::move(auth_path)),
        loop_(loop) {}
  ~HttpVault() override {
    interrupt_.Raise();
    for (auto& [number, call] : running_) call.thread.join();
  }

  std::string AuthPath() const override { return auth_path_; }

  void Call(VaultRequest request, Done done) override {
    waiting_.push_back({std::move(request), std::move(done)});
    StartNext();
  }

 private:
  struct Pending {
    VaultRequest request;
    Done done;
    absl::StatusOr<net::HttpAnswer> answer = absl::CancelledError();
    std::thread thread = {};
  };

  void StartNext() {
    if (waiting_.empty() || running_.size() >= kVaultCallsMax) return;
    const uint64_t number = ++calls_;
    Pending& call = running_[number] = std::move(waiting_.front());
    waiting_.pop_front();
    call.thread = std::thread([this, number, &call] {
      call.answer = Ask(call.request);
      loop_->Post([this, number, alive = std::weak_ptr(alive_)] {
        if (!alive.expired()) Finish(number);
      });
    });
  }

  absl::StatusOr<net::HttpAnswer> Ask(const VaultRequest& request) const {
    net::HttpRemote remote = remote_;
    remote.token = request.token;
    remote.interrupt = &interrupt_;
    return net::CallRemote(remote, request.method, "/v1/" + request.path,
                           request.body, kVaultTimeout);
  }

  void Finish(uint64_t number) {
    running_.at(number).thread.join();
    Pending call = std::move(running_.extract(number).mapped());
    StartNext();
    if (!call.answer.ok()) return call.done(call.answer.status());
    call.done(VaultResponse{call.answer->status, std::move(call.answer->body)});
  }

  const net::HttpRemote remote_;
  const std::string auth_path_;
  env::EventLoop* const loop_;
  net::Interrupt interrupt_;
  std::deque<Pending> waiting_;
  std::map<uint64_t, Pending> running_;
  uint64_t calls_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace

absl::StatusOr<std::unique_ptr<TaskVault>> NewHttpVault(
    const VaultOptions& options, env::EventLoop* loop) {
  absl::string_view rest = absl::StripSuffix(options.address, "/");
  const bool tls = absl::ConsumePrefix(&rest, "https://");
  const bool has_scheme = tls || absl::ConsumePrefix(&rest, "http://");
  const auto target =
      ParseHostPort(CompleteHostPort(rest, tls ? 443 : 80).value_or(""));
  if (!has_scheme || rest.find_first_of("/@") != rest.npos || !target.ok()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "vault_address must be a URL without a path, such as "
                     "https://vault.example.com:8200");
  }
  net::HttpRemote remote;
  remote.host = target->host;
  remote.port = target->port;
  remote.tls = tls;
  remote.authorities = options.authorities;
  remote.host_authorities = options.authorities.empty();
  return std::make_unique<HttpVault>(std::move(remote), options.auth_path,
                                     loop);
}

}  // namespace jaco::agent
