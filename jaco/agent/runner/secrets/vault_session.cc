#include "jaco/agent/runner/secrets/vault_session.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/agent/runner/secrets/vault_protocol.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

// How often a secret without a lease is read again.
constexpr Duration kRereadPeriod = Seconds(300);
constexpr Duration kVaultPauseMin = Milliseconds(500);
constexpr int kBackoffDoublingsMax = 5;
// A grant that cannot be renewed is replaced after this share of its lifetime.
constexpr int kReplaceAtPercent = 85;
constexpr size_t kVaultStateBytesMax = 256 << 10;

// Returns true if Vault revokes the grant together with the task's token.
bool IsLeased(const VaultGrant& grant) {
  return !grant.lease_id().empty() || !grant.token().empty();
}

// Returns true if repeating the request would create another secret.
bool IsDynamic(const VaultGrant& grant) {
  return IsLeased(grant) || absl::StrContains(grant.name(), '\0');
}

Duration TimeUntilRefresh(const VaultGrant& grant) {
  const Duration ttl = Seconds(grant.ttl_seconds());
  if (ttl == Duration()) return kRereadPeriod;
  if (!IsDynamic(grant)) return std::min(ttl, kRereadPeriod);
  return grant.renewable() ? ttl / 2 : ttl / 100 * kReplaceAtPercent;
}

}  // namespace

VaultSession::VaultSession(const AgentDeps& outside, jobs::Vault settings,
                           const VaultState& restored,
                           std::function<std::string()> jwt,
                           std::function<void()> changed)
    : outside_(outside),
      settings_(std::move(settings)),
      jwt_(std::move(jwt)),
      changed_(std::move(changed)) {
  too_many_.set_refusal(
      absl::StrCat("the task reads more than ", jobs::kInputsMax, " secrets"));
  if (!restored.login().token().empty()) Restore(restored.login(), login_);
  for (const VaultGrant& grant : restored.secrets())
    Restore(grant, secrets_[{jobs::Input::KIND_SECRET, grant.name()}]);
  StepAfter(Duration());
}

int64_t VaultSession::WallMs() const {
  return absl::ToUnixMillis(outside_.clock->WallNow());
}

// An overdue grant may have expired, so it is not used before Vault is asked.
void VaultSession::Restore(const VaultGrant& grant, Entry& entry) {
  entry.grant = grant;
  const Duration left = std::min(Milliseconds(grant.due_unix_ms() - WallMs()),
                                 TimeUntilRefresh(grant));
  const Instant now = outside_.clock->Now();
  entry.due = grant.due_unix_ms() == 0 ? Instant::Never() : now + left;
  if (entry.due > now) Publish(entry);
}

const jobs::Input* VaultSession::Fetch(const jobs::InputName& secret) {
  if (secrets_.size() >= jobs::kInputsMax && !secrets_.contains(secret))
    return &too_many_;
  const auto [entry, added] = secrets_.try_emplace(secret);
  if (added) StepAfter(Duration());
  return entry->second.Result();
}

void VaultSession::KeepOnly(const jobs::InputNames& secrets) {
  std::erase_if(secrets_, [&secrets](const auto& entry) {
    return !secrets.contains(entry.first);
  });
}

VaultState VaultSession::State() const {
  VaultState state;
  *state.mutable_login() = login_.grant;
  size_t bytes = 0;
  for (const auto& [name, entry] : secrets_) {
    if (!IsDynamic(entry.grant)) continue;
    bytes += entry.grant.ByteSizeLong();
    if (bytes <= kVaultStateBytesMax) *state.add_secrets() = entry.grant;
  }
  return state;
}

void VaultSession::StepAfter(Duration delay) {
  outside_.loop->Cancel(timer_);
  timer_ = outside_.loop->After(delay, [this] { Step(); });
}

void VaultSession::Step() {
  timer_ = 0;
  if (asking_) return;
  const Instant now = outside_.clock->Now();
  if (login_.due <= now) return RefreshLogin();
  Instant next = login_.due;
  const jobs::InputName* first = nullptr;
  for (const auto& [name, entry] : secrets_) {
    if (!login_.input.has_value() || entry.due >= next) continue;
    next = entry.due;
    first = &name;
  }
  if (first != nullptr && next <= now) return RefreshSecret(*first);
  if (next != Instant::Never()) StepAfter(next - now);
}

void VaultSession::Send(VaultRequest request, TaskVault::Done done) {
  asking_ = true;
  const absl::string_view name_space =
      absl::StripSuffix(settings_.vault_namespace(), "/");
  if (!name_space.empty())
    request.path.insert(0, EncodeVaultPath(name_space) + "/");
  outside_.vault->Call(std::move(request),
                       [alive = std::weak_ptr(alive_),
                        done = std::move(done)](Response response) mutable {
                         if (!alive.expired()) done(std::move(response));
                       });
}

void VaultSession::RefreshLogin() {
  Send(login_.grant.renewable()
           ? RenewalRequest(login_.grant)
           : LoginRequest(outside_.vault->AuthPath(), settings_.role(), jwt_()),
       [this](const Response& response) {
         OnLogin(response);
         Finish();
       });
}

void VaultSession::RefreshSecret(const jobs::InputName& name) {
  const auto as_task = [this](VaultRequest request) {
    if (request.token.empty()) request.token = login_.grant.token();
    return request;
  };
  const VaultGrant& grant = secrets_.at(name).grant;
  // The secret may be dropped, and even be wanted again, before Vault responds.
  const auto take = [this, secret = name,
                     renews = grant.renewable()](const Response& response) {
    const auto entry = secrets_.find(secret);
    if (entry != secrets_.end() && entry->second.grant.renewable() == renews)
      OnSecret(secret, response);
    Finish();
  };
  if (grant.renewable()) return Send(as_task(RenewalRequest(grant)), take);
  Send(as_task(MountRequest(name)),
       [this, secret = name, as_task, take](const Response& mount) {
         if (absl::IsUnavailable(GrantOf(mount, "", 0).status()))
           return take(mount);
         Send(as_task(SecretRequest(secret, mount->body)), take);
       });
}

void VaultSession::OnLogin(const Response& response) {
  absl::StatusOr<VaultGrant> grant = GrantOf(response, "", 0);
  if (grant.ok() && grant->token().empty())
    grant = absl::UnavailableError("the response has no token");
  const std::string old_token = login_.grant.token();
  Take(std::move(grant), login_);
  if (login_.grant.token() == old_token) return;
  // Leases end with the old token. Withholding them until they are replaced
  // makes the task see one change instead of two.
  for (auto& [name, entry] : secrets_) {
    if (IsLeased(entry.grant) || !entry.input.refusal().empty()) entry = {};
  }
}

void VaultSession::OnSecret(const jobs::InputName& name,
                            const Response& response) {
  absl::StatusOr<VaultGrant> grant =
      GrantOf(response, name.second, WallMs() / 1000);
  // Vault reports an empty list as not found.
  if (name.first == jobs::Input::KIND_SECRETS &&
      absl::IsNotFound(grant.status()))
    grant.emplace().set_response("{}");
  Entry& entry = secrets_.at(name);
  // Renewing the token shows whether it has been revoked.
  if (absl::IsPermissionDenied(grant.status()) && entry.failures == 0 &&
      login_.grant.renewable() && !settings_.allow_token_expiration())
    login_.due = outside_.clock->Now();
  Take(std::move(grant), entry);
}

// The response is to a renewal if the entry's grant is renewable.
void VaultSession::Take(absl::StatusOr<VaultGrant> grant, Entry& entry) {
  if (!grant.ok()) return TakeFailure(grant.status(), entry);
  if (entry.grant.renewable()) {
    // A shorter lease than requested has reached its maximum TTL.
    entry.grant.set_renewable(grant->renewable() &&
                              grant->ttl_seconds() >=
                                  entry.grant.ttl_seconds());
    entry.grant.set_ttl_seconds(std::max<int64_t>(grant->ttl_seconds(), 1));
  } else {
    entry.grant = *std::move(grant);
  }
  entry.failures = 0;
  Schedule(entry);
  Publish(entry);
}

// The last grant stays in use while Vault is unavailable. After a rejected
// renewal, the task waits for the replacement without seeing an error.
void VaultSession::TakeFailure(const absl::Status& error, Entry& entry) const {
  entry.due =
      outside_.clock->Now() + kVaultPauseMin * (int64_t{1} << entry.failures);
  entry.failures = std::min(entry.failures + 1, kBackoffDoublingsMax);
  const bool rejected = !absl::IsUnavailable(error);
  if (!rejected && entry.input.has_value()) return;
  entry.input.Clear();
  if (!rejected || !entry.grant.renewable())
    entry.input.set_refusal(std::string(error.message()));
  if (rejected) entry.grant.Clear();
}

void VaultSession::Schedule(Entry& entry) {
  const bool lasts =
      (&entry == &login_ && settings_.allow_token_expiration()) ||
      (IsLeased(entry.grant) && entry.grant.ttl_seconds() == 0);
  const Duration wait = TimeUntilRefresh(entry.grant);
  entry.due = lasts ? Instant::Never() : outside_.clock->Now() + wait;
  entry.grant.set_due_unix_ms(lasts ? 0 : WallMs() + wait.milliseconds());
}

void VaultSession::Publish(Entry& entry) const {
  entry.input.clear_refusal();
  entry.input.set_value(&entry == &login_ ? entry.grant.token()
                                          : entry.grant.response());
}

void VaultSession::Finish() {
  asking_ = false;
  StepAfter(Duration());
  // The copy survives if the callback destroys this object.
  const std::function<void()> changed = changed_;
  changed();
}

}  // namespace jaco::agent
