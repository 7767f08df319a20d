#include "jaco/regions/region_sessions.h"

#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/session/global_secret.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/error.h"
#include "jaco/server/crypto/token.h"

namespace jaco::regions {
namespace {

// The request is an fsm::SessionCopy.
constexpr char kCopySessionCall[] = "copy_session";
// The request is the hash of the session.
constexpr char kEndSessionCall[] = "end_session";
constexpr size_t kSealedTokenBytesMax = 256;

void ShareSession(net::RouteCall call) {
  auto* const sessions = call.services().Find<RegionSessions>();
  if (sessions == nullptr) return call.answer.Fail(net::NoService());
  sessions->Share(
      call.caller, call.argument,
      std::move(call.answer).Then<std::string>([](const std::string&) {
        return net::HttpResponse{.body = "{}"};
      }));
}

constexpr net::Route kRegionSessionRoutes[] = {
    {"POST",
     "/v1/federation/session/{region}",
     net::Access::kAnyToken,
     net::ReadFrom::kNothing,
     ShareSession,
     {.handler_checks_read_only = true, .ignores_region = true}},
};

}  // namespace

RegionSessions::RegionSessions(server::NodeHandle* node, RegionCalls* calls,
                               server::SessionService* sessions)
    : node_(node), calls_(*calls) {
  calls->Handle(kCopySessionCall,
                std::bind_front(&RegionSessions::ServeCopy, this));
  calls->Handle(kEndSessionCall,
                std::bind_front(&RegionSessions::ServeEnd, this));
  sessions->OnSignOut(std::bind_front(&RegionSessions::EndCopies, this));
}

const fsm::BrowserSession* RegionSessions::FindSession(
    const std::string& hash) const {
  return node_->state().Get<fsm::SessionState>().Find(hash);
}

void RegionSessions::Share(const server::Caller& caller,
                           const std::string& region,
                           RegionCalls::Reply reply) {
  if (calls_.region().empty() || region == calls_.region()) return reply("");
  if (const auto to = calls_.Find(region); !to.ok()) return reply(to.status());
  const fsm::BrowserSession* const session = FindSession(caller.token_hash);
  std::string token = server::GlobalTokenOf(node_->state(), caller);
  if (session == nullptr && !token.empty()) return reply("");
  if (token.empty() && !caller.global_secret.empty()) {
    return reply(MakeError(ErrorCode::kPermissionDenied,
                           "this session is older than the region; sign in "
                           "again to work in other regions"));
  }
  // Copies of copies could keep each other alive after a sign-out.
  if (session == nullptr || !session->home().empty() || token.empty()) {
    return reply(MakeError(
        ErrorCode::kPermissionDenied,
        absl::StrCat("you are signed in as ", caller.identity,
                     ", which is local to region ", calls_.region(),
                     "; sign in with a global token to work in region ",
                     region)));
  }
  fsm::SessionCopy copy;
  copy.set_hash(session->hash());
  copy.set_token(std::move(token));
  copy.set_sealed_token(session->sealed_token());
  copy.set_life_ms(session->expires_at_unix_ms() -
                   absl::ToUnixMillis(node_->env().clock->WallNow()));
  calls_.Call(region, kCopySessionCall, copy.SerializeAsString(),
              RegionCalls::kTimeout, std::move(reply));
}

// A region that misses the call drops its copy when that expires.
void RegionSessions::EndCopies(const fsm::BrowserSession& session) {
  if (!session.home().empty() || session.sealed_token().empty()) return;
  for (const Region* member : calls_.state().Members()) {
    calls_.Call(AddressOf(*member), kEndSessionCall, session.hash(),
                RegionCalls::kTimeout, [](const auto&) {});
  }
}

void RegionSessions::ServeCopy(const Region& from, absl::string_view payload,
                               RegionCalls::Reply reply) {
  fsm::SessionCopy sent;
  if (absl::Status status = ParsePayload(payload, &sent); !status.ok())
    return reply(status);
  node_->Read([this, sent = std::move(sent), home = from.name(),
               reply = std::move(reply)](const absl::Status& read) mutable {
    if (!read.ok()) return reply(read);
    const std::string hash = server::HashToken(sent.token());
    if (!server::IsGlobalToken(node_->state(), hash)) {
      return reply(MakeError(
          ErrorCode::kPermissionDenied,
          absl::StrCat("region ", calls_.region(),
                       " does not have your global token; check that it has "
                       "the same authoritative region as ",
                       home)));
    }
    fsm::SessionChange change;
    fsm::SessionCopy& copy = *change.mutable_copy();
    copy.set_hash(sent.hash());
    copy.set_life_ms(sent.life_ms());
    copy.set_sealed_token(sent.sealed_token().substr(0, kSealedTokenBytesMax));
    copy.set_token_hash(hash);
    copy.set_home(home);
    const auto& tokens = node_->state().Get<fsm::TokenState>();
    copy.set_identity(tokens.FindByHash(hash)->identity());
    Propose(copy.identity(), change, std::move(reply));
  });
}

void RegionSessions::ServeEnd(const Region& from, absl::string_view hash,
                              RegionCalls::Reply reply) {
  node_->Read([this, hash = std::string(hash), home = from.name(),
               reply = std::move(reply)](const absl::Status& read) mutable {
    if (!read.ok()) return reply(read);
    const fsm::BrowserSession* const session = FindSession(hash);
    if (session == nullptr || session->home() != home) return reply("");
    fsm::SessionChange change;
    change.set_remove(hash);
    Propose(session->identity(), change, std::move(reply));
  });
}

void RegionSessions::Propose(const std::string& identity,
                             const fsm::SessionChange& change,
                             RegionCalls::Reply reply) {
  node_->Propose(
      {.identity = identity}, fsm::SessionState::CommandOf(change),
      [reply = std::move(reply)](const absl::StatusOr<std::string>& done,
                                 raft::LogIndex) mutable {
        done.ok() ? reply("") : reply(done.status());
      });
}

net::RouteList RegionSessionRoutes() {
  return {&net::kJacoPaths, kRegionSessionRoutes};
}

}  // namespace jaco::regions
