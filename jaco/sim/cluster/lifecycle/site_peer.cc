#include "jaco/sim/cluster/lifecycle/site_peer.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/server_app.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/time.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {

// One request and its response. It may outlive both servers, so only the
// sender's timeout owns the reply.
class SitePeer::Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  using Reply = server::Reply<std::string>;

  Exchange(DrillSite& site, NodeNumber from, NodeNumber to, Request request,
           Duration delay)
      : site_(site),
        from_(from),
        to_(to),
        request_(std::move(request)),
        delay_(delay) {}

  void Send(Reply reply) {
    auto owned = std::make_shared<Reply>(std::move(reply));
    reply_ = owned;
    LoopOf(from_).After(Seconds(2), [self = shared_from_this(), owned] {
      self->Finish(MakeError(ErrorCode::kPeerUnreachable, "timed out"));
    });
    if (to_ == kWorld) return;
    if (!site_.at(to_).listening()) {
      return Respond(
          MakeError(ErrorCode::kPeerUnreachable, "connection refused"));
    }
    if (site_.at(to_).setup().group != site_.at(from_).setup().group) {
      return Respond(
          MakeError(ErrorCode::kPeerUntrusted, "the handshake failed"));
    }
    LoopOf(to_).After(delay_, [self = shared_from_this()] { self->Arrive(); });
  }

 private:
  env::EventLoop& LoopOf(NodeNumber node) {
    return site_.at(node).computer().hardware().loop;
  }

  bool IsConnected() {
    return from_ == to_ || site_.fabric().IsOpen(from_, to_);
  }

  void Arrive() {
    if (!IsConnected()) return;
    if (request_.token.empty()) return Handle(request_.caller);
    site_.at(to_).app().Authenticate(
        request_.token, /*stale=*/false,
        [self =
             shared_from_this()](const absl::StatusOr<server::Caller>& caller) {
          if (!caller.ok()) return self->Respond(caller.status());
          self->Handle(*caller);
        });
  }

  void Handle(server::Caller caller) {
    caller.address = site_.at(from_).host();
    site_.at(to_).app().Handle(
        {.method = "POST",
         .target = request_.path,
         .body = request_.body,
         .wants_json = true},
        caller, [self = shared_from_this()](const net::HttpResponse& response) {
          if (response.status == 200) return self->Respond(response.body);
          self->Respond(ErrorOfResponse(response.body));
        });
  }

  void Respond(const absl::StatusOr<std::string>& result) {
    if (reply_.expired() || !IsConnected()) return;
    LoopOf(from_).After(
        delay_, [self = shared_from_this(), result] { self->Finish(result); });
  }

  void Finish(const absl::StatusOr<std::string>& result) {
    if (const auto reply = std::exchange(reply_, {}).lock()) (*reply)(result);
  }

  DrillSite& site_;
  const NodeNumber from_;
  const NodeNumber to_;
  const Request request_;
  const Duration delay_;
  std::weak_ptr<Reply> reply_;
};

SitePeer::SitePeer(DrillSite& site, NodeNumber self)
    : site_(site),
      self_(self),
      prng_(MakeStream(site.seed(), Stream::kJoin, self,
                       site.at(self).computer().starts())) {}

void SitePeer::Post(const std::string& address, Request request,
                    server::Reply<std::string> reply) {
  const Duration delay = Milliseconds(1) + prng_.Tail(Milliseconds(5));
  std::make_shared<Exchange>(site_, self_, site_.NodeAt(address),
                             std::move(request), delay)
      ->Send(std::move(reply));
}

void SitePeer::Hello(const std::string& address, server::HelloRequest request,
                     server::Reply<server::HelloResponse> reply) {
  Post(address,
       {"/v1/server/hello",
        request.SerializeAsString(),
        {.bootstrap_peer = true}},
       [reply =
            std::move(reply)](const absl::StatusOr<std::string>& body) mutable {
         if (!body.ok()) return reply(body.status());
         server::HelloResponse response;
         JACO_CHECK(response.ParseFromString(*body));
         reply(std::move(response));
       });
}

void SitePeer::LookUp(const std::string& address,
                      server::Reply<std::vector<std::string>> reply) {
  site_.at(self_).computer().hardware().loop.After(
      Milliseconds(1), [this, address, reply = std::move(reply)]() mutable {
        if (address != SiteServer::kGroupAddress) {
          return reply(MakeError(ErrorCode::kPeerUnreachable, "no such host"));
        }
        std::vector<std::string> found;
        for (NodeNumber node = 1; node <= kNodesMax; ++node) {
          if (site_.at(node).setup().group != site_.at(self_).setup().group)
            continue;
          found.push_back(site_.at(node).api_address());
        }
        reply(std::move(found));
      });
}

void SitePeer::Admit(const std::string& peer,
                     const std::string& /*authority_fingerprint*/,
                     const std::string& join_token,
                     server::AdmitRequest request,
                     server::Reply<server::AdmitResponse> reply) {
  Post(peer,
       {.path = "/v1/node/admit",
        .body = net::EncodeAdmitRequest(request),
        .token = join_token},
       [reply =
            std::move(reply)](const absl::StatusOr<std::string>& body) mutable {
         if (!body.ok()) return reply(body.status());
         reply(net::DecodeAdmitResponse(*body));
       });
}

void SitePeer::Converse(
    const std::string& peer,
    std::shared_ptr<server::PasswordConversation> conversation,
    absl::AnyInvocable<void(absl::Status)> done) {
  const server::Caller caller{.identity = "anonymous",
                              .anonymous = true,
                              .channel_binding = absl::StrCat(prng_.Next())};
  Post(peer,
       {"/v1/server/challenge", conversation->Begin(caller.channel_binding),
        caller},
       [this, peer, caller, conversation, done = std::move(done)](
           const absl::StatusOr<std::string>& challenge) mutable {
         if (!challenge.ok()) return done(challenge.status());
         const absl::StatusOr<std::string> proof =
             conversation->Answer(*challenge);
         if (!proof.ok()) return done(proof.status());
         Post(peer, {"/v1/server/prove", *proof, caller},
              [conversation, done = std::move(done)](
                  const absl::StatusOr<std::string>& body) mutable {
                done(body.ok() ? conversation->Finish(*body) : body.status());
              });
       });
}

}  // namespace jaco::sim
