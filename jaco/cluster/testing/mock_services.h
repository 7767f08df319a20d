// Mocks of this feature's services, for tests of routes and commands.

#ifndef JACO_CLUSTER_TESTING_MOCK_SERVICES_H_
#define JACO_CLUSTER_TESTING_MOCK_SERVICES_H_

#include "gmock/gmock.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/formation/bootstrap.pb.h"
#include "jaco/cluster/formation/formation_api.h"
#include "jaco/cluster/membership/join_api.h"
#include "jaco/cluster/membership/leave_api.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/server/api.h"
#include "jaco/server/join_messages.h"

namespace jaco::server {

class MockClusterApi : public ClusterApi {
 public:
  MOCK_METHOD(void, Init, (const Caller&, InitRequest, Reply<InitResponse>),
              (override));
  MOCK_METHOD(StatusResponse, Status, (), (override));
};

class MockJoinApi : public JoinApi {
 public:
  MOCK_METHOD(void, IssueToken,
              (const Caller&, IssueJoinTokenRequest,
               Reply<IssueJoinTokenResponse>),
              (override));
  MOCK_METHOD(void, Admit, (const Caller&, AdmitRequest, Reply<AdmitResponse>),
              (override));
  MOCK_METHOD(void, Join, (const Caller&, JoinRequest, Reply<JoinResponse>),
              (override));
};

class MockLeaveApi : public LeaveApi {
 public:
  MOCK_METHOD(void, Remove,
              (const Caller&, RemoveNodeRequest, Reply<RemoveNodeResponse>),
              (override));
};

class MockFormationApi : public FormationApi {
 public:
  MOCK_METHOD(void, Hello, (const Caller&, HelloRequest, Reply<HelloResponse>),
              (override));
  MOCK_METHOD(void, JoinServers,
              (const Caller&, JoinServersRequest, Reply<JoinServersResponse>),
              (override));
};

class MockOperatorApi : public OperatorApi {
 public:
  MOCK_METHOD(void, ListPeers, (const Caller&, bool, Reply<RaftPeers>),
              (override));
  MOCK_METHOD(void, RemovePeer, (const Caller&, PeerSelector, Reply<RaftPeer>),
              (override));
  MOCK_METHOD(void, TransferLeadership,
              (const Caller&, PeerSelector, Reply<TransferResponse>),
              (override));
  MOCK_METHOD(void, GetAutopilot,
              (const Caller&, bool, Reply<AutopilotSettings>), (override));
  MOCK_METHOD(void, SetAutopilot,
              (const Caller&, SetAutopilotRequest, Reply<AutopilotSettings>),
              (override));
  MOCK_METHOD(void, Health, (const Caller&, Reply<AutopilotHealth>),
              (override));
  MOCK_METHOD(AgentInfo, Agent, (), (override));
  MOCK_METHOD(void, RotateAuthority,
              (const Caller&, Reply<AuthoritiesResponse>), (override));
  MOCK_METHOD(void, RetireAuthorities,
              (const Caller&, RetireAuthoritiesRequest,
               Reply<AuthoritiesResponse>),
              (override));
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_TESTING_MOCK_SERVICES_H_
