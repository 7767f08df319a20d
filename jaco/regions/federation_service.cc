#include "jaco/regions/federation_service.h"

#include <functional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/raft/raft.h"
#include "jaco/regions/propose.h"
#include "jaco/regions/region_key.h"
#include "jaco/regions/region_token.h"
#include "jaco/server/crypto/token.h"

namespace jaco::regions {
namespace {

constexpr char kJoinCall[] = "join";

// Returns a callback that passes either an error or `value` to `reply`.
FederationService::Done ReplyWith(std::string value,
                                  server::Reply<std::string> reply) {
  return [value = std::move(value),
          reply = std::move(reply)](const absl::Status& status) mutable {
    status.ok() ? reply(std::move(value)) : reply(status);
  };
}

RegionToken TokenFor(const Region& self, const std::string& secret) {
  RegionToken token;
  token.set_name(self.name());
  token.set_key(absl::HexStringToBytes(self.key()));
  token.set_secret(secret);
  for (const RegionServer& server : self.servers())
    token.add_addresses(server.address());
  return token;
}

// Returns the key of the member that `text` names, or of one that was removed.
absl::StatusOr<std::string> KeyToRemove(const FederationState& state,
                                        const std::string& text) {
  if (state.MemberWithKey(text) != nullptr) return text;
  if (const auto member = state.MemberNamed(text); member.ok())
    return (*member)->key();
  if (state.self() != nullptr && state.self()->name() == text) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("this is region ", text, "; use `jaco region leave`"));
  }
  for (const Region* member : state.Members()) {
    if (member->name() != text) continue;
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("two regions are named ", text,
                                  "; give the key of one, which `jaco region "
                                  "list -o json` shows"));
  }
  for (const auto& [key, region] : state.rows()) {
    if (state.self() != nullptr && region.removed() &&
        (key == text || region.name() == text))
      return key;
  }
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat("no region ", net::QuotedForMessage(text),
                                " has joined; see `jaco region list`"));
}

}  // namespace

RegionServer OwnServer(const server::NodeHandle& node) {
  RegionServer server;
  server.set_id(node.raft()->id().value());
  server.set_name(node.options().node_name);
  server.set_address(node.api_address());
  return server;
}

Regions SharedRows(const FederationState& state, bool only_removed) {
  Regions rows;
  for (const auto& [key, region] : state.rows()) {
    if (only_removed && !region.removed()) continue;
    Region& row = *rows.Add();
    row = region;
    row.clear_join_address();
  }
  return rows;
}

FederationService::FederationService(server::NodeHandle* node,
                                     RegionCalls* calls)
    : node_(node), calls_(*calls), retry_(node) {
  calls->HandleOpenly(kJoinCall,
                      std::bind_front(&FederationService::ServeJoin, this));
}

FederationChange FederationService::NewChange() const {
  FederationChange change;
  change.set_own_key(calls_.own_key());
  return change;
}

void FederationService::Propose(const server::Caller& caller,
                                const FederationChange& change, Done done) {
  ProposeAndRead(node_, &retry_, caller, FederationState::CommandOf(change),
                 std::move(done));
}

void FederationService::EnsureKey(const server::Caller& caller, Done done) {
  retry_.Read(
      [this, caller, done = std::move(done)](const absl::Status& read) mutable {
        if (!read.ok() || state().self() != nullptr) return done(read);
        CreateKey(caller, [this, done = std::move(done)](
                              const absl::Status& status) mutable {
          if (!status.ok() || state().self() != nullptr) return done(status);
          done(MakeError(ErrorCode::kConflict,
                         "this region has left its federation meanwhile"));
        });
      });
}

void FederationService::CreateKey(const server::Caller& caller, Done done) {
  if (calls_.region().empty()) {
    return done(MakeError(ErrorCode::kConfigMismatch,
                          "this cluster is not a region; set `region` on all "
                          "its servers and restart them"));
  }
  if (node_->keyring() == nullptr) {
    return done(MakeError(ErrorCode::kConflict,
                          "this server has no keyring yet; try another one"));
  }
  const RegionIdentity identity =
      NewIdentity(*node_->keyring(), *node_->env().entropy);
  FederationChange change;
  change.mutable_create()->set_sealed_seed(identity.sealed_seed());
  Region& self = *change.mutable_create()->mutable_self();
  self.set_key(identity.key());
  self.set_name(calls_.region());
  self.set_cluster_id(node_->state().cluster()->id());
  *self.add_servers() = OwnServer(*node_);
  Propose(caller, change, std::move(done));
}

void FederationService::IssueToken(const server::Caller& caller, Duration life,
                                   server::Reply<std::string> reply) {
  EnsureKey(caller, [this, caller, life, reply = std::move(reply)](
                        const absl::Status& status) mutable {
    if (!status.ok()) return reply(status);
    const std::string secret =
        absl::HexStringToBytes(server::NewToken(*node_->env().entropy));
    FederationChange change = NewChange();
    change.mutable_invite()->set_hash(server::HashToken(secret));
    change.mutable_invite()->set_life_ms(life.milliseconds());
    Propose(caller, change,
            ReplyWith(EncodeRegionToken(TokenFor(*state().self(), secret)),
                      std::move(reply)));
  });
}

void FederationService::Join(const server::Caller& caller,
                             absl::string_view token, std::string address,
                             server::Reply<std::string> reply) {
  const auto decoded = DecodeRegionToken(token);
  if (!decoded.ok()) return node_->Refuse(decoded.status(), std::move(reply));
  EnsureKey(caller,
            [this, caller, token = *decoded, address = std::move(address),
             done = ReplyWith(decoded->name(), std::move(reply))](
                const absl::Status& status) mutable {
              if (!status.ok()) return done(status);
              CallJoin(caller, token, address, std::move(done));
            });
}

absl::Status FederationService::CheckMayJoin(
    const server::RegionAddress& to) const {
  if (to.name == calls_.region()) {
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("the token is from a region named ", to.name,
                                  ", like this one; use it in another region"));
  }
  if (state().Members().empty() || state().MemberWithKey(to.key) != nullptr)
    return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("this region is already federated with ",
                   state().Members().front()->name(), "; to add ", to.name,
                   ", create the token here and use it there, or first run "
                   "`jaco region leave` here"));
}

void FederationService::CallJoin(const server::Caller& caller,
                                 const RegionToken& token,
                                 const std::string& address, Done done) {
  server::RegionAddress to = {
      token.name(),
      absl::BytesToHexString(token.key()),
      {token.addresses().begin(), token.addresses().end()}};
  if (!address.empty()) to.servers.insert(to.servers.begin(), address);
  if (absl::Status status = CheckMayJoin(to); !status.ok())
    return done(std::move(status));
  JoinCall call;
  call.set_secret(token.secret());
  *call.mutable_region() = *state().self();
  *call.mutable_removed() = SharedRows(state(), /*only_removed=*/true);
  FederationChange change = NewChange();
  change.mutable_merge()->set_from(to.key);
  change.mutable_merge()->set_joins(true);
  change.mutable_merge()->set_join_address(address);
  calls_.Call(to, kJoinCall, call.SerializeAsString(), RegionCalls::kTimeout,
              [this, caller, change, done = std::move(done)](
                  const absl::StatusOr<std::string>& response) mutable {
                RegionList list;
                const absl::Status status = response.ok()
                                                ? ParsePayload(*response, &list)
                                                : response.status();
                if (!status.ok()) return done(status);
                *change.mutable_merge()->mutable_regions() =
                    state().NewsIn(list.regions());
                Propose(caller, change, std::move(done));
              });
}

void FederationService::ServeJoin(const std::string& key,
                                  absl::string_view payload,
                                  RegionCalls::Reply reply) {
  JoinCall call;
  if (absl::Status status = ParsePayload(payload, &call); !status.ok())
    return reply(status);
  call.DiscardUnknownFields();
  call.mutable_region()->set_key(key);
  FederationChange change = NewChange();
  FederationChange::Admit& admit = *change.mutable_admit();
  admit.set_hash(server::HashToken(call.secret()));
  *admit.mutable_region() = call.region();
  *admit.mutable_removed() = state().NewsIn(call.removed());
  Done done = [this,
               reply = std::move(reply)](const absl::Status& status) mutable {
    if (!status.ok()) return reply(status);
    RegionList list;
    *list.mutable_regions() = SharedRows(state());
    reply(list.SerializeAsString());
  };
  // Callers without a token must not be able to fill the log.
  retry_.Read([this, change = std::move(change),
               done = std::move(done)](absl::Status status) mutable {
    if (status.ok()) status = state().CheckToken(change.admit());
    if (!status.ok()) return done(status);
    Propose({.identity = "system"}, change, std::move(done));
  });
}

void FederationService::Remove(const server::Caller& caller, std::string member,
                               Done done) {
  retry_.Read([this, caller, member = std::move(member),
               done = std::move(done)](const absl::Status& read) mutable {
    if (!read.ok()) return done(read);
    const auto key = KeyToRemove(state(), member);
    if (!key.ok()) return done(key.status());
    FederationChange change = NewChange();
    change.set_remove(*key);
    Propose(caller, change, std::move(done));
  });
}

void FederationService::Leave(const server::Caller& caller, Done done) {
  retry_.Read(
      [this, caller, done = std::move(done)](const absl::Status& read) mutable {
        if (!read.ok() || state().self() == nullptr) return done(read);
        FederationChange change = NewChange();
        change.set_remove(change.own_key());
        Propose(caller, change, std::move(done));
      });
}

}  // namespace jaco::regions
