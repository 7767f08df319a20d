#include "jaco/auth/user/bcrypt.h"

#include <string>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/crypto/bcrypt_hash.h"

namespace jaco::fsm {

User BcryptUser(const std::string& name, absl::string_view hash) {
  User user;
  user.set_name(name);
  if (server::IsBcryptHash(hash)) {
    user.set_salt(std::string(hash.substr(0, server::kBcryptSettingBytes)));
    user.set_stored_key(std::string(hash));
  } else {
    // With this setting, a login takes the usual time to fail.
    user.set_salt("$2a$10$" + std::string(22, '.'));
  }
  return user;
}

absl::Status ValidateBcryptUser(const User& user) {
  const std::string& hash = user.stored_key();
  const bool has_valid_hash =
      hash.empty() ||
      (server::IsBcryptHash(hash) && absl::StartsWith(hash, user.salt()));
  if (!user.name().empty() && UsesBcrypt(user) && has_valid_hash &&
      server::IsBcryptSetting(user.salt()) &&
      user.server_key().size() == kPasswordKeyBytes) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("user \"", absl::CHexEscape(user.name()),
                                "\" has an invalid name or password hash"));
}

}  // namespace jaco::fsm
