#include "jaco/resources/token/route_streams.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "jaco/net/sansio/body_stream.h"
#include "jaco/resources/token/tokens.h"

namespace jaco::net {
namespace {

// Ends a stream before the first piece that its caller may no longer see.
class JudgedStream final : public BodyStream {
 public:
  // `tokens` are borrowed.
  JudgedStream(const server::Tokens* tokens, server::Caller caller,
               Access access, std::unique_ptr<BodyStream> inner)
      : tokens_(tokens),
        caller_(std::move(caller)),
        access_(access),
        inner_(std::move(inner)) {}

  std::optional<std::string> Next(Ready ready) override {
    const auto now = tokens_->JudgeAgain(caller_);
    if (!now.ok() || !CheckAccess(access_, *now).ok()) return std::nullopt;
    return inner_->Next(std::move(ready));
  }
  std::string Heartbeat() override { return inner_->Heartbeat(); }

 private:
  const server::Tokens* const tokens_;
  const server::Caller caller_;
  const Access access_;
  const std::unique_ptr<BodyStream> inner_;
};

}  // namespace

HttpReply JudgingStreams(server::Api& api, const server::Caller& caller,
                         const Route* route, HttpReply reply) {
  const auto* const tokens = api.Find<server::Tokens>();
  if (tokens == nullptr || route == nullptr ||
      route->from == ReadFrom::kNothing)
    return reply;
  return [tokens, caller, access = route->access,
          reply = std::move(reply)](HttpResponse response) mutable {
    if (response.stream != nullptr) {
      response.stream = std::make_unique<JudgedStream>(
          tokens, caller, access, std::move(response.stream));
    }
    reply(std::move(response));
  };
}

}  // namespace jaco::net
