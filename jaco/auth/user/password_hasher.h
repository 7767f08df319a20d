#ifndef JACO_AUTH_USER_PASSWORD_HASHER_H_
#define JACO_AUTH_USER_PASSWORD_HASHER_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "jaco/env/disk.h"
#include "jaco/env/entropy.h"
#include "jaco/env/event_loop.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/server/api.h"
#include "jaco/server/crypto/password.h"

namespace jaco::server {

// Hashes passwords off the event loop thread, because each hash takes about 50
// ms.
class PasswordHasher {
 public:
  // Maximum number of different queued passwords, and of requests for each.
  // Further requests fail with rate_limited.
  static constexpr size_t kPendingMax = 32;
  static constexpr size_t kRepliesMax = 4096;

  // `cost` applies to new passwords. `disk` and `loop` must outlive this
  // object.
  PasswordHasher(env::Disk* disk, env::EventLoop* loop,
                 const PasswordCost& cost)
      : disk_(disk), loop_(loop), cost_(cost) {}

  const PasswordCost& cost() const { return cost_; }

  // Runs DerivePasswordKeys and replies with its result or error. Concurrent
  // requests with the same arguments share one run.
  void Derive(std::string password, std::string salt, const PasswordCost& cost,
              Reply<PasswordKeys> reply);
  // Replies with the row for a user with a new password. Also fails with
  // validation_failed for an invalid name.
  void MakeUser(const std::string& name, std::string password,
                env::Entropy& entropy, Reply<fsm::User> reply);

 private:
  env::Disk* const disk_;
  env::EventLoop* const loop_;
  const PasswordCost cost_;
  // The waiting requests, by a digest of their arguments.
  std::map<std::string, std::vector<Reply<PasswordKeys>>> pending_;
};

}  // namespace jaco::server

#endif  // JACO_AUTH_USER_PASSWORD_HASHER_H_
