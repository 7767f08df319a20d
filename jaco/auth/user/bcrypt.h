// Key store users whose passwords etcd can verify too. They require
// Feature::kEtcdPasswords.

#ifndef JACO_AUTH_USER_BCRYPT_H_
#define JACO_AUTH_USER_BCRYPT_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/command.pb.h"

namespace jaco::fsm {

// Returns true if `user` has a bcrypt hash instead of Argon2id keys. Its `salt`
// is then the hash's setting, and its `stored_key` is the whole hash, or empty
// if the user has no password. Its `server_key`, which signs tokens, is random.
inline bool UsesBcrypt(const User& user) { return user.passes() == 0; }

// Returns a row without a `server_key`. Unless `hash` is a bcrypt hash, no
// password matches.
User BcryptUser(const std::string& name, absl::string_view hash);

// Returns validation_failed unless `user` is a complete row with a bcrypt hash.
// Accepts any characters in the name, as etcd does.
absl::Status ValidateBcryptUser(const User& user);

}  // namespace jaco::fsm

#endif  // JACO_AUTH_USER_BCRYPT_H_
