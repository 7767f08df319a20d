#include "jaco/kv/etcd/login_queue.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/auth/role/accounts.h"
#include "jaco/auth/user/password_hasher.h"
#include "jaco/base/check.h"
#include "jaco/fsm/validate.h"
#include "jaco/kv/etcd/account.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/etcd_errors.h"
#include "jaco/server/crypto/password.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {

void LoginQueue::Check(const std::string& name, std::string password,
                       Done done) {
  // A full queue also refuses remembered passwords. Otherwise a client could
  // test guesses against them without waiting for a hash.
  if (IsFull(name)) return done(etcd::MakeError(etcd::Error::kTimeout));
  const std::string digest = DigestOf(name, password);
  const auto known = remembered_.find(name);
  if (known != remembered_.end() &&
      EqualInConstantTime(known->second, digest)) {
    return done(absl::OkStatus());
  }
  Credentials& credentials = checks_[digest];
  bytes_ += name.size() + password.size();
  if (credentials.waiters.empty()) {
    ++checks_per_user_[name];
    credentials.name = name;
    credentials.password = std::move(password);
    order_.push_back(digest);
  }
  credentials.last_sent = context_.clock->Now();
  credentials.waiters.push_back(std::move(done));
  ++waiters_;
  if (!is_hashing_) HashNext();
}

const fsm::User* LoginQueue::FindUser(const std::string& name) const {
  return FindAccount(context_.accounts->state(), name).user;
}

// Covers the stored hash, so that a digest is void after a password change.
std::string LoginQueue::DigestOf(const std::string& name,
                                 const std::string& password) {
  if (digest_key_.empty()) digest_key_ = NewToken(*context_.entropy);
  const fsm::User* user = FindUser(name);
  const std::string stored_key = user == nullptr ? "" : user->stored_key();
  return Mac(digest_key_, Transcript({name, password, stored_key}));
}

bool LoginQueue::IsFull(const std::string& name) const {
  const auto own = checks_per_user_.find(name);
  return checks_.size() >= kChecksMax || bytes_ >= kBytesMax ||
         waiters_ >= kWaitersMax ||
         (own != checks_per_user_.end() && own->second >= kChecksPerUserMax);
}

void LoginQueue::HashNext() {
  is_hashing_ = true;
  const Instant now = context_.clock->Now();
  while (!order_.empty() &&
         now - checks_.at(order_.front()).last_sent > kAbandonedAfter) {
    FinishFirst(etcd::MakeError(etcd::Error::kTimeout));
  }
  if (order_.empty()) {
    JACO_CHECK(bytes_ == 0 && waiters_ == 0 && checks_per_user_.empty());
    is_hashing_ = false;
    return;
  }
  const Credentials& credentials = checks_.at(order_.front());
  // Hash the password even for an unknown user, so that the response time does
  // not reveal which users exist.
  const fsm::User* user = FindUser(credentials.name);
  context_.passwords->Derive(
      credentials.password,
      user == nullptr ? std::string(fsm::kPasswordSaltBytes, 's')
                      : user->salt(),
      user == nullptr ? context_.passwords->cost()
                      : PasswordCost{user->passes(), user->memory_kib()},
      [this, &credentials](const absl::StatusOr<PasswordKeys>& keys) {
        FinishFirst(keys.ok() ? Verify(credentials, keys->stored)
                              : EtcdErrorOf(keys.status()));
        HashNext();
      });
}

absl::Status LoginQueue::Verify(const Credentials& credentials,
                                const std::string& stored_key) {
  const fsm::User* user = FindUser(credentials.name);
  if (user == nullptr || !EqualInConstantTime(stored_key, user->stored_key())) {
    return etcd::MakeError(etcd::Error::kAuthenticationFailed);
  }
  if (remembered_.size() >= kRememberedMax) remembered_.clear();
  remembered_[credentials.name] =
      DigestOf(credentials.name, credentials.password);
  return absl::OkStatus();
}

void LoginQueue::FinishFirst(const absl::Status& status) {
  auto first = checks_.extract(order_.front());
  order_.pop_front();
  Credentials& credentials = first.mapped();
  bytes_ -= credentials.waiters.size() *
            (credentials.name.size() + credentials.password.size());
  waiters_ -= credentials.waiters.size();
  if (--checks_per_user_.at(credentials.name) == 0) {
    checks_per_user_.erase(credentials.name);
  }
  for (Done& done : credentials.waiters) done(status);
}

}  // namespace jaco::server
