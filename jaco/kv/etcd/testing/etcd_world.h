// A test fixture with the server side of the etcd API, without a network or
// other servers, and clients that use text-format messages.

#ifndef JACO_KV_ETCD_TESTING_ETCD_WORLD_H_
#define JACO_KV_ETCD_TESTING_ETCD_WORLD_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/auth/user/password_hasher.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/env/seeded_entropy.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/etcd_access.h"
#include "jaco/kv/etcd/etcd_service.h"
#include "jaco/kv/etcd/testing/fake_accounts.h"
#include "jaco/kv/etcd/testing/fake_cluster.h"
#include "jaco/kv/service/testing/fake_kv_service.h"
#include "jaco/kv/service/testing/inline_disk.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::server::testing {

class EtcdWorld;

// One client call. The destructor cancels it.
class TestCall final : private Responder {
 public:
  // Requests and responses are in text format, with ' in place of ". Response
  // headers are verified and then reduced to their revision.
  TestCall(EtcdWorld* world, absl::string_view method, CallMetadata metadata);
  ~TestCall() override;

  void Send(const std::string& request);
  void Send(google::protobuf::Message&& request) {
    call_->Receive(std::move(request));
  }
  void HalfClose() { call_->HalfClose(); }
  void Cancel() { call_->Cancel(); }
  void SetWritable(bool has_room);

  // Runs the loop and returns the responses since the last call. The end of the
  // call appears as `end` or `error CODE TEXT`.
  std::vector<std::string> Take();
  // Like `Take`, but returns typed messages.
  template <typename Response>
  std::vector<Response> TakeMessages() {
    std::vector<Response> messages;
    for (const auto& message : TakeAnswers()) {
      messages.push_back(static_cast<const Response&>(*message));
    }
    return messages;
  }

  std::vector<std::unique_ptr<google::protobuf::Message>> TakeAnswers();

  // Returns the final status, or nullopt while the call is open.
  const std::optional<absl::Status>& status() const { return status_; }

 private:
  bool HasRoom() const override { return has_room_; }
  void Send(const google::protobuf::Message& message) override;
  void End(const absl::Status& status) override;

  EtcdWorld* const world_;
  const etcd::Method* const method_;
  std::vector<std::unique_ptr<google::protobuf::Message>> messages_;
  std::optional<absl::Status> status_;
  bool told_end_ = false;
  bool has_room_ = true;
  std::shared_ptr<Call> call_;
};

class EtcdWorld {
 public:
  explicit EtcdWorld(const EtcdOptions& options = {})
      : context_{.loop = &loop_,
                 .clock = &loop_,
                 .entropy = &entropy_,
                 .keys = &keys_,
                 .cluster = &cluster_,
                 .storage = &storage_,
                 .access = &access_,
                 .accounts = &accounts_,
                 .passwords = &passwords_,
                 .options = options},
        service_(context_) {
    access_.ExtendTokens(context_.options.auth_token_ttl);
  }

  ManualLoop& loop() { return loop_; }
  FakeKvService& keys() { return keys_; }
  FakeCluster& cluster() { return cluster_; }
  FakeStorage& storage() { return storage_; }
  FakeAccounts& accounts() { return accounts_; }
  const EtcdContext& context() const { return context_; }
  EtcdService& service() { return service_; }
  void Advance(Duration duration) { loop_.Advance(duration); }

  // Opens a call. `method` is a name such as "KV/Range" or "Lock/Lock".
  std::unique_ptr<TestCall> Open(absl::string_view method,
                                 CallMetadata metadata = {});
  // Makes a unary call and returns its response.
  std::string Do(absl::string_view method, const std::string& request,
                 CallMetadata metadata = {});
  // Like `Do`, but with typed messages. The call must succeed.
  template <typename Response, typename Request>
  Response Ask(absl::string_view method, Request request) {
    const auto call = Open(method);
    call->Send(std::move(request));
    const std::vector<Response> responses = call->TakeMessages<Response>();
    JACO_CHECK_MSG(responses.size() == 1, method);
    return responses[0];
  }
  // Sends `POST /v3PATH` with `body` and returns the response.
  std::string Post(absl::string_view path, absl::string_view body);

 private:
  ManualLoop loop_;
  env::SeededEntropy entropy_;
  FakeKvService keys_{&loop_, &loop_};
  FakeCluster cluster_;
  FakeStorage storage_;
  InlineDisk disk_{&loop_};
  FakeAccounts accounts_{&loop_};
  PasswordHasher passwords_{&disk_, &loop_, {.passes = 1, .memory_kib = 8}};
  EtcdAccess access_{&accounts_, &keys_, &loop_};
  const EtcdContext context_;
  EtcdService service_;
};

}  // namespace jaco::server::testing

#endif  // JACO_KV_ETCD_TESTING_ETCD_WORLD_H_
