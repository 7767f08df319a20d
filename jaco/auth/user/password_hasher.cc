#include "jaco/auth/user/password_hasher.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/auth/user/password_join.h"
#include "jaco/base/error.h"
#include "jaco/env/disk.h"
#include "jaco/env/entropy.h"
#include "jaco/env/file_system.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/validate.h"
#include "jaco/server/post_error.h"

namespace jaco::server {

void PasswordHasher::Derive(std::string password, std::string salt,
                            const PasswordCost& cost,
                            Reply<PasswordKeys> reply) {
  const std::string digest =
      Mac(salt, absl::StrCat(cost.passes, " ", cost.memory_kib, " ", password));
  // A full queue refuses every password, so that it does not confirm guesses.
  if (pending_.size() >= kPendingMax ||
      pending_[digest].size() >= kRepliesMax) {
    return PostError(*loop_,
                     MakeError(ErrorCode::kRateLimited,
                               "too many passwords are being checked"),
                     std::move(reply));
  }
  auto& replies = pending_[digest];
  replies.push_back(std::move(reply));
  if (replies.size() > 1) return;
  auto keys = std::make_shared<PasswordKeys>();
  disk_->Submit(
      env::Lane::kCompute,
      [keys, password = std::move(password), salt = std::move(salt),
       cost](env::FileSystem&) mutable {
        auto derived = DerivePasswordKeys(password, salt, cost);
        std::fill(password.begin(), password.end(), '\0');
        if (!derived.ok()) return derived.status();
        *keys = *std::move(derived);
        return absl::OkStatus();
      },
      [this, keys, digest](const absl::Status& status) {
        auto finished = pending_.extract(digest);
        for (Reply<PasswordKeys>& waiter : finished.mapped()) {
          status.ok() ? waiter(*keys) : waiter(status);
        }
      });
}

void PasswordHasher::MakeUser(const std::string& name, std::string password,
                              env::Entropy& entropy, Reply<fsm::User> reply) {
  if (absl::Status status = fsm::ValidateUserName(name); !status.ok()) {
    return PostError(*loop_, std::move(status), std::move(reply));
  }
  std::string salt =
      NewPasswordNonce(entropy).substr(0, fsm::kPasswordSaltBytes);
  fsm::User user;
  user.set_name(name);
  user.set_salt(salt);
  user.set_passes(cost_.passes);
  user.set_memory_kib(cost_.memory_kib);
  Derive(std::move(password), std::move(salt), cost_,
         [user = std::move(user), reply = std::move(reply)](
             const absl::StatusOr<PasswordKeys>& keys) mutable {
           if (!keys.ok()) return reply(keys.status());
           user.set_stored_key(keys->stored);
           user.set_server_key(keys->server);
           reply(std::move(user));
         });
}

}  // namespace jaco::server
