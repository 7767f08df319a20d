// Operators with passwords, and servers that join by one. As api.h, without a
// word of HTTP.

#ifndef JACO_AUTH_USER_USER_API_H_
#define JACO_AUTH_USER_USER_API_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

inline constexpr size_t kPasswordBytesMax = 1024;

struct SetUserRequest {
  std::string name;
  std::string password;
};
struct RemoveUserRequest {
  std::string name;
};
// Of both.
struct UserResponse {
  uint64_t index = 0;
};

struct UserInfo {
  std::string name;
  uint64_t create_index = 0;
  uint64_t modify_index = 0;
};
struct ListUsersResponse {
  std::vector<UserInfo> users;  // by name
  uint64_t index = 0;           // of the state that was read
};

// See password_join.proto.
class PasswordChallengeRequest;
class PasswordChallenge;
class PasswordProof;
class PasswordVerdict;

// Loop thread.
class UserApi : public Service {
 public:
  static constexpr absl::string_view kName = "user";

  // Adds the user, or changes the password. validation_failed, conflict when
  // there are too many.
  virtual void SetUser(const Caller& caller, SetUserRequest request,
                       Reply<UserResponse> reply) = 0;
  // not_found.
  virtual void RemoveUser(const Caller& caller, RemoveUserRequest request,
                          Reply<UserResponse> reply) = 0;
  // Linearizable.
  virtual void ListUsers(const Caller& caller,
                         Reply<ListUsersResponse> reply) = 0;

  // Of anybody over TLS, answered by any member. permission_denied without a
  // channel binding; token_invalid for a wrong proof, an unknown user or a
  // challenge that is not open any more, without saying which;
  // validation_failed; and what JoinApi::IssueToken says.
  virtual void Challenge(const Caller& caller, PasswordChallengeRequest request,
                         Reply<PasswordChallenge> reply) = 0;
  virtual void Prove(const Caller& caller, PasswordProof request,
                     Reply<PasswordVerdict> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_AUTH_USER_USER_API_H_
