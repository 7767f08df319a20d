#include "jaco/variables/variable_service.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/fsm/feature.h"
#include "jaco/server/crypto/token.h"

namespace jaco::server {
namespace {

using Verb = VariableRequest::Verb;

// A write is retried only if the encryption key was rotated during the attempt.
constexpr int kTriesMax = 8;

absl::Status ValidateRequest(const VariableRequest& request) {
  size_t bytes = 0;
  if (request.items) {
    for (const auto& [name, value] : *request.items)
      bytes += name.size() + value.size();
  }
  if (bytes <= Variables::kItemsBytesMax)
    return fsm::CheckVariablePath(request.path);
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat(
          "variables are limited to 64KiB in total size; this one has ", bytes,
          " bytes"));
}

fsm::VariableWrite& WriteOf(Verb verb, fsm::VariableCommand& command) {
  switch (verb) {
    case Verb::kRemove:
      return *command.mutable_remove();
    case Verb::kRenew:
      return *command.mutable_renew();
    case Verb::kRelease:
      return *command.mutable_release();
    default:
      return *command.mutable_write();
  }
}

}  // namespace

VariableService::VariableService(NodeHandle* node,
                                 NamespaceLookup has_namespace)
    : node_(node),
      has_namespace_(has_namespace),
      cipher_(node),
      upkeep_(node, &cipher_),
      waiters_(node, fsm::RowTraits<fsm::Variable>::kPrefix,
               [this](const RowTopic& topic) {
                 return std::max(IndexOf(topic), state().restore_index());
               }),
      hold_(node) {}

uint64_t VariableService::IndexOf(const RowTopic& topic) const {
  const auto& rows = state().variables().rows();
  uint64_t index = state().remove_index();
  auto it = rows.lower_bound(topic.name);
  if (!topic.is_prefix) {
    return it != rows.end() && it->first == topic.name
               ? it->second.modify_index()
               : index;
  }
  for (; it != rows.end() && it->first.starts_with(topic.name); ++it) {
    index = std::max(index, it->second.modify_index());
  }
  return index;
}

void VariableService::Await(std::string path, bool is_prefix, const Wait& wait,
                            Reply<uint64_t> reply) {
  waiters_.Await({is_prefix, std::move(path)}, wait, std::move(reply));
}

void VariableService::Change(const Caller& caller, VariableRequest request,
                             Reply<VariableChange> reply) {
  if (absl::Status status = ValidateRequest(request); !status.ok()) {
    return node_->Refuse(std::move(status), std::move(reply));
  }
  Attempt attempt{caller, std::move(request), std::move(reply)};
  // A lagging server may not know the cluster's feature level, its current
  // key or the namespace yet.
  const bool is_ready =
      node_->state().Has(fsm::Feature::kVariables) &&
      has_namespace_(node_->state(), attempt.request.name_space) &&
      (!attempt.request.items || state().newest_key() != nullptr);
  is_ready ? Try(std::move(attempt)) : TryAfterRead(std::move(attempt));
}

void VariableService::TryAfterRead(Attempt attempt) {
  hold_.Read([this,
              attempt = std::move(attempt)](const absl::Status& read) mutable {
    if (!read.ok()) return attempt.reply(read);
    // A variable that was written while its namespace was being deleted can
    // still be removed.
    if (attempt.request.verb != Verb::kRemove &&
        !has_namespace_(node_->state(), attempt.request.name_space)) {
      return attempt.reply(
          MakeError(ErrorCode::kValidationFailed,
                    absl::StrCat("namespace \"", attempt.request.name_space,
                                 "\" does not exist")));
    }
    if (++attempt.tries > kTriesMax) {
      return attempt.reply(MakeError(ErrorCode::kRateLimited,
                                     "the encryption key of variables kept "
                                     "changing during the write; try again"));
    }
    const bool lacks_key =
        attempt.request.items && state().newest_key() == nullptr;
    lacks_key ? AddFirstKey(std::move(attempt)) : Try(std::move(attempt));
  });
}

void VariableService::AddFirstKey(Attempt attempt) {
  auto key = cipher_.NewKey();
  if (!key.ok()) return attempt.reply(key.status());
  fsm::VariableCommand command;
  *command.mutable_first_key() = *std::move(key);
  Propose({.identity = "system"}, command,
          [this, attempt = std::move(attempt)](
              const absl::StatusOr<VariableChange>& added) mutable {
            added.ok() ? TryAfterRead(std::move(attempt))
                       : attempt.reply(added.status());
          });
}

void VariableService::Try(Attempt attempt) {
  const auto command = CommandOf(attempt.request);
  if (!command.ok())
    return node_->Refuse(command.status(), std::move(attempt.reply));
  const Caller caller = attempt.caller;
  Propose(caller, *command,
          [this, attempt = std::move(attempt)](
              absl::StatusOr<VariableChange> change) mutable {
            if (change.ok() &&
                change->outcome.verdict() == fsm::VariableOutcome::OLD_KEY) {
              JACO_RARE("variables: a rotation overtakes a write");
              return TryAfterRead(std::move(attempt));
            }
            attempt.reply(std::move(change));
          });
}

absl::StatusOr<fsm::VariableCommand> VariableService::CommandOf(
    const VariableRequest& request) const {
  fsm::VariableCommand command;
  fsm::VariableWrite& write = WriteOf(request.verb, command);
  write.set_path(fsm::QualifiedPath(request.name_space, request.path));
  write.set_lock_id(request.lock_id);
  write.set_check_index(request.if_index.has_value());
  write.set_modify_index(request.if_index.value_or(0));
  if (request.verb == Verb::kAcquire) {
    write.mutable_acquire()->set_id(NewUuid(*node_->env().entropy));
    write.mutable_acquire()->set_ttl_ns(request.ttl.nanoseconds());
    write.mutable_acquire()->set_delay_ns(request.delay.nanoseconds());
  }
  if (!request.items) return command;
  auto sealed =
      cipher_.Seal(*state().newest_key(), write.path(), *request.items);
  if (!sealed.ok()) return sealed.status();
  write.set_key_id(state().newest_key()->id());
  write.set_sealed_items(*std::move(sealed));
  return command;
}

void VariableService::Propose(const Caller& caller,
                              const fsm::VariableCommand& command,
                              Reply<VariableChange> reply) {
  hold_.Run<VariableChange>(
      [this, caller,
       wrapped = WrapVariables(command)](Reply<VariableChange> done) {
        node_->Propose(
            caller, wrapped,
            [done = std::move(done)](const absl::StatusOr<std::string>& bytes,
                                     raft::LogIndex index) mutable {
              if (!bytes.ok()) return done(bytes.status());
              VariableChange change{.index = index.value()};
              if (change.outcome.ParseFromString(*bytes))
                return done(std::move(change));
              done(absl::InternalError(
                  "cannot parse the state machine's response"));
            });
      },
      std::move(reply));
}

void VariableService::Rotate(const Caller& caller,
                             Reply<fsm::VariableKey> reply) {
  auto key = cipher_.NewKey();
  if (!key.ok()) return node_->Refuse(key.status(), std::move(reply));
  key->set_create_unix_ms(absl::ToUnixMillis(node_->env().clock->WallNow()));
  fsm::VariableCommand command;
  *command.mutable_rotate() = *key;
  Propose(caller, command,
          [key = *std::move(key), reply = std::move(reply)](
              const absl::StatusOr<VariableChange>& change) mutable {
            if (!change.ok()) return reply(change.status());
            key.set_create_index(change->index);
            reply(std::move(key));
          });
}

void VariableService::SetIssuer(const Caller& caller, std::string issuer,
                                Reply<VariableChange> reply) {
  fsm::VariableCommand command;
  command.set_issuer(std::move(issuer));
  Propose(caller, command, std::move(reply));
}

void VariableService::EndWaits() {
  hold_.End();
  waiters_.End();
}

void VariableService::Collect(Metrics* metrics) {
  AddGauge("jaco_variables", "Variables.", state().variables().rows().size(),
           metrics);
  AddGauge("jaco_variables_max", "Maximum number of variables.",
           fsm::VariableState::kVariablesMax, metrics);
  AddGauge("jaco_variable_bytes", "Total size of all variables in bytes.",
           state().variables().bytes(), metrics);
  AddGauge("jaco_variable_bytes_max",
           "Maximum total size of all variables in bytes.",
           fsm::VariableState::kBytesMax, metrics);
  AddGauge("jaco_variable_locks", "Number of variable locks that are held.",
           state().locks().rows().size(), metrics);
  AddGauge(
      "jaco_variable_keys",
      "Number of encryption keys for variables; more than 1 during a rotation.",
      state().keys().size(), metrics);
  AddGauge("jaco_variable_waiters",
           "Number of blocking queries for variables that are waiting on this "
           "server.",
           waiters_.size(), metrics);
}

}  // namespace jaco::server
