// A RequestGate for tests of routes. Callers never lose their permissions.

#ifndef JACO_SERVER_TESTING_MOCK_REQUEST_GATE_H_
#define JACO_SERVER_TESTING_MOCK_REQUEST_GATE_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gmock/gmock.h"
#include "jaco/server/request_gate.h"

namespace jaco::server {

class MockRequestGate : public RequestGate {
 public:
  MOCK_METHOD(Lifecycle, lifecycle, (), (const, override));
  MOCK_METHOD(absl::Status, failure, (), (const, override));
  MOCK_METHOD(bool, KnowsLeader, (), (const, override));
  MOCK_METHOD(bool, IsLookingForCluster, (), (const, override));
  MOCK_METHOD(bool, IsOpenForBootstrap, (), (const, override));

  absl::StatusOr<Caller> Reauthenticate(const Caller& caller) const override {
    return caller;
  }
};

}  // namespace jaco::server

#endif  // JACO_SERVER_TESTING_MOCK_REQUEST_GATE_H_
