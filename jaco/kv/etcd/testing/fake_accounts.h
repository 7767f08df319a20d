// A fake AccountStore that applies changes immediately.

#ifndef JACO_KV_ETCD_TESTING_FAKE_ACCOUNTS_H_
#define JACO_KV_ETCD_TESTING_FAKE_ACCOUNTS_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "jaco/app/state_resources.h"
#include "jaco/auth/role/accounts.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/env/event_loop.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/testing.h"
#include "jaco/fsm/validate.h"

namespace jaco::server::testing {

class FakeAccounts final : public AccountStore {
 public:
  explicit FakeAccounts(env::EventLoop* loop) : loop_(loop) {
    fsm::testing::ApplyNext(state_, fsm::testing::Init());
  }

  fsm::ClusterState& mutable_state() { return state_; }

  const fsm::ClusterState& state() const override { return state_; }
  void Read(Done done) override { Post(absl::OkStatus(), std::move(done)); }
  void Change(const std::string& identity, fsm::KeyAccessChange change,
              Done done) override {
    fsm::Command command = fsm::testing::FromLocal();
    if (!identity.empty()) command.set_identity(identity);
    const fsm::ApplyResult result = fsm::testing::ApplyNext(
        state_,
        CommandWith(std::move(command), fsm::RoleState::kCommand, change));
    Post(result.status, std::move(done));
  }

 private:
  void Post(absl::Status status, Done done) {
    loop_->Post([status = std::move(status), done = std::move(done)]() mutable {
      done(std::move(status));
    });
  }

  env::EventLoop* const loop_;
  fsm::ClusterState state_ = fsm::NewClusterState();
};

}  // namespace jaco::server::testing

#endif  // JACO_KV_ETCD_TESTING_FAKE_ACCOUNTS_H_
