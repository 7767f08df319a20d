#include "jaco/regions/region_sessions.h"

#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/error.h"

namespace jaco::regions {
namespace {

// The request is an fsm::SessionCopy.
constexpr char kCopySessionCall[] = "copy_session";
// The request is the hash of the session.
constexpr char kEndSessionCall[] = "end_session";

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

bool RegionSessions::IsGlobalToken(const std::string& hash) const {
  const fsm::Token* const token =
      node_->state().Get<fsm::TokenState>().FindByHash(hash);
  return token != nullptr && token->label().global();
}

void RegionSessions::Share(const server::Caller& caller,
                           const std::string& region,
                           RegionCalls::Reply reply) {
  if (calls_.region().empty() || region == calls_.region()) return reply("");
  if (const auto to = calls_.Find(region); !to.ok()) return reply(to.status());
  const fsm::BrowserSession* const session = FindSession(caller.token_hash);
  if (session == nullptr && IsGlobalToken(caller.token_hash)) return reply("");
  // Copies of copies could keep each other alive after a sign-out.
  if (session == nullptr || !session->home().empty() ||
      !IsGlobalToken(session->token_hash())) {
    return reply(MakeError(
        ErrorCode::kPermissionDenied,
        absl::StrCat("you are signed in as ", caller.identity,
                     ", which is local to region ", calls_.region(),
                     "; sign in with a global token to work in region ",
                     region)));
  }
  fsm::SessionCopy copy;
  copy.set_hash(session->hash());
  copy.set_token_hash(session->token_hash());
  copy.set_life_ms(session->expires_at_unix_ms() -
                   absl::ToUnixMillis(node_->env().clock->WallNow()));
  calls_.Call(region, kCopySessionCall, copy.SerializeAsString(),
              RegionCalls::kTimeout, std::move(reply));
}

// A region that misses the call drops its copy when that expires.
void RegionSessions::EndCopies(const fsm::BrowserSession& session) {
  if (!session.home().empty() || !IsGlobalToken(session.token_hash())) return;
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
    if (!IsGlobalToken(sent.token_hash())) {
      return reply(MakeError(
          ErrorCode::kPermissionDenied,
          absl::StrCat("region ", calls_.region(),
                       " does not have your global token; check that it has "
                       "the same authoritative region as ",
                       home)));
    }
    fsm::SessionChange change;
    fsm::SessionCopy& copy = *change.mutable_copy() = sent;
    copy.DiscardUnknownFields();
    copy.set_home(home);
    const auto& tokens = node_->state().Get<fsm::TokenState>();
    copy.set_identity(tokens.FindByHash(sent.token_hash())->identity());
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
