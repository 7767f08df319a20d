// Checks the passwords of etcd clients. A hash takes about 50 ms, and after a
// restart all clients log in at once, usually with a few shared passwords.

#ifndef JACO_KV_ETCD_LOGIN_QUEUE_H_
#define JACO_KV_ETCD_LOGIN_QUEUE_H_

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/kv/etcd/method_table.h"

namespace jaco::server {

// Hashes one password at a time. Logins with the same credentials share a hash,
// and each user's correct password is remembered as a keyed digest.
class LoginQueue {
 public:
  // Limits on the different credentials that wait to be hashed.
  static constexpr size_t kChecksMax = 4096;
  static constexpr size_t kChecksPerUserMax = 32;
  // Limits on the logins that wait for them.
  static constexpr size_t kBytesMax = size_t{16} << 20;
  static constexpr size_t kWaitersMax = 65'536;
  // Credentials are dropped if no client has sent them for this long.
  static constexpr Duration kAbandonedAfter = Seconds(10);
  static constexpr size_t kRememberedMax = 16'384;

  using Done = absl::AnyInvocable<void(const absl::Status&)>;

  explicit LoginQueue(const EtcdContext& context) : context_(context) {}

  // Calls `done`, possibly before returning, with OK if `password` is the
  // current password of user `name`, and otherwise with an etcd error.
  void Check(const std::string& name, std::string password, Done done);

 private:
  struct Credentials {
    std::string name;
    std::string password;
    Instant last_sent;
    std::vector<Done> waiters;
  };

  const fsm::User* FindUser(const std::string& name) const;
  std::string DigestOf(const std::string& name, const std::string& password);
  bool IsFull(const std::string& name) const;
  void HashNext();
  absl::Status Verify(const Credentials& credentials,
                      const std::string& stored_key);
  void FinishFirst(const absl::Status& status);

  const EtcdContext context_;
  std::string digest_key_;
  std::map<std::string, Credentials> checks_;  // by digest
  std::deque<std::string> order_;              // their digests, oldest first
  std::map<std::string, size_t> checks_per_user_;
  size_t bytes_ = 0;
  size_t waiters_ = 0;
  bool is_hashing_ = false;
  std::map<std::string, std::string> remembered_;  // digests by user name
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_LOGIN_QUEUE_H_
