// Has an EtcdService answer the cluster's operators.

#ifndef JACO_SERVER_ETCD_OPERATOR_SERVICE_H_
#define JACO_SERVER_ETCD_OPERATOR_SERVICE_H_

#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/sansio/body_stream.h"
#include "jaco/server/api.h"
#include "jaco/server/etcd/access.h"
#include "jaco/server/etcd/etcd_access.h"
#include "jaco/server/etcd/etcd_service.h"
#include "jaco/server/etcd/key_storage.h"
#include "jaco/server/etcd/method_table.h"
#include "jaco/server/etcd/operator_calls.h"

namespace jaco::server {

class EtcdOperatorCalls final : public OperatorCalls {
 public:
  // The loop, the clock, the entropy, the keys, the cluster and the accounts of
  // `parts` count; they outlive this.
  explicit EtcdOperatorCalls(const EtcdParts& parts);
  // Cancels all calls; no reply runs any more.
  ~EtcdOperatorCalls() override;
  EtcdOperatorCalls(const EtcdOperatorCalls&) = delete;
  EtcdOperatorCalls& operator=(const EtcdOperatorCalls&) = delete;

  void Ask(const Caller& caller, absl::string_view path,
           absl::string_view request, Reply<std::string> reply) override;
  std::unique_ptr<net::BodyStream> Open(const Caller& caller,
                                        absl::string_view path,
                                        absl::string_view request) override;

 private:
  class Question;
  class Stream;

  // The caller's rights are known.
  class OpenAccess final : public Access {
   public:
    bool IsOpenToAll() const override { return true; }
    void Check(const CallMetadata& /*caller*/,
               const google::protobuf::Message& /*request*/,
               Done done) override {
      done(absl::OkStatus());
    }
    uint64_t judged_at() const override { return 0; }
  };
  // The leader looks after the quota.
  class OpenStorage final : public KeyStorage {
   public:
    int64_t size_bytes() const override { return 0; }
    int64_t used_bytes() const override { return 0; }
    int64_t quota_bytes() const override { return 0; }
    void Export(Reply<std::unique_ptr<KeyExport>> reply) override;
  };

  EtcdParts With(EtcdParts parts, Access* access);
  std::shared_ptr<Call> Begin(const Caller& caller, const etcd::Method& method,
                              CallMetadata metadata, Responder* responder);

  env::EventLoop* const loop_;
  OpenAccess access_;
  EtcdAccess role_access_;
  OpenStorage storage_;
  EtcdService service_;
  EtcdService role_service_;  // for tokens with roles
  std::set<std::unique_ptr<Question>> questions_;
  std::set<Stream*> streams_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_OPERATOR_SERVICE_H_
