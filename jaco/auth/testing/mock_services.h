// Mocks of this feature's services, for tests of routes and commands.

#ifndef JACO_AUTH_TESTING_MOCK_SERVICES_H_
#define JACO_AUTH_TESTING_MOCK_SERVICES_H_

#include "absl/status/statusor.h"
#include "gmock/gmock.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/auth/user/password_join.pb.h"
#include "jaco/auth/user/user_api.h"
#include "jaco/server/api.h"

namespace jaco::server {

class MockTokens : public Tokens {
 public:
  MOCK_METHOD(void, Issue,
              (const Caller&, IssueTokenRequest, Reply<IssueTokenResponse>),
              (override));
  MOCK_METHOD(void, Revoke,
              (const Caller&, RevokeTokenRequest, Reply<RevokeTokenResponse>),
              (override));
  MOCK_METHOD(void, List, (const Caller&, Reply<ListTokensResponse>),
              (override));
  MOCK_METHOD(void, Rotate,
              (const Caller&, RotateTokenRequest, Reply<IssueTokenResponse>),
              (override));
  MOCK_METHOD(absl::StatusOr<Caller>, Reauthorize, (const Caller&),
              (const, override));
};

class MockUserApi : public UserApi {
 public:
  MOCK_METHOD(void, SetUser,
              (const Caller&, SetUserRequest, Reply<UserResponse>), (override));
  MOCK_METHOD(void, RemoveUser,
              (const Caller&, RemoveUserRequest, Reply<UserResponse>),
              (override));
  MOCK_METHOD(void, ListUsers, (const Caller&, Reply<ListUsersResponse>),
              (override));
  MOCK_METHOD(void, Challenge,
              (const Caller&, PasswordChallengeRequest,
               Reply<PasswordChallenge>),
              (override));
  MOCK_METHOD(void, Prove,
              (const Caller&, PasswordProof, Reply<PasswordVerdict>),
              (override));
};

}  // namespace jaco::server

#endif  // JACO_AUTH_TESTING_MOCK_SERVICES_H_
